# GitHub hosts these runners, but the list in actionlint 1.7.12 lacks them.
self-hosted-runner:
  labels: [ubuntu-26.04, ubuntu-26.04-arm]
