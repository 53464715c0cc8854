# Chaos tests with netsplit. Every pipeline runs the regression tests. In a scheduled pipeline, four shards run new seeds,
# and their merged results are compared with those of the previous night. .ci/netsplit has the commands.

.netsplit:
  image: rust:1
  timeout: 2h
  cache:
    - &netsplit-tools
      # The script replaces the cached binary only if it has another revision.
      key: netsplit-tools
      paths: [.netsplit/tools]
      when: always
  before_script:
    - sh .ci/netsplit install

netsplit-regressions:
  extends: .netsplit
  rules:
    - if: $CI_PIPELINE_SOURCE != "merge_request_event"
  script:
    - sh .ci/netsplit regressions
  artifacts:
    when: always
    paths: [netsplit-out/regressions]
    reports:
      junit: netsplit-out/regressions/junit.xml

# GitLab starts no pipeline for jobs of the stage .post alone, so this job only joins the merge request pipelines that your
# project already has. A pipeline with only this job would decide alone whether a merge is allowed.
netsplit-regressions-merge-request:
  extends: netsplit-regressions
  stage: .post
  needs: []
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"

netsplit-shard:
  extends: .netsplit
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  parallel: 4
  script:
    - sh .ci/netsplit shard "$CI_NODE_INDEX" "$CI_NODE_TOTAL" "$CI_PIPELINE_IID"
  artifacts:
    when: always
    # Each shard has its own directory here, because files with the same path would overwrite each other.
    paths: [netsplit-out/shards]

netsplit-merge:
  extends: .netsplit
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
      when: always
  needs: [netsplit-shard]
  variables:
    GIT_DEPTH: "100"
  cache:
    - *netsplit-tools
    # The latest artifacts of a branch come only from successful pipelines, so a cache carries the earlier nights.
    # With several runners, this needs a distributed cache.
    - key: netsplit-previous-$CI_COMMIT_REF_SLUG
      paths: [netsplit-out/previous]
      when: always
  script:
    - sh .ci/netsplit merge "$CI_PIPELINE_IID"
  artifacts:
    when: always
    paths: [netsplit-out/nightly]
    reports:
      junit: netsplit-out/nightly/junit.xml
