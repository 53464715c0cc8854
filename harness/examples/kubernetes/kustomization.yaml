# The settings of the nightly campaign. Apply this directory with `kubectl apply --kustomize`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - results.yaml
  - shards.yaml
  - merge.yaml
images:
  - name: project
    newName: my-project # replace with the image that you built from the Dockerfile
    newTag: nightly
configMapGenerator:
  - name: netsplit-settings
    literals:
      - CAMPAIGN_FILE=netsplit.toml
      - SEED_COUNT=200
  - name: netsplit-scripts
    files:
      - scripts/shard.sh
      - scripts/merge.sh
      - scripts/signals.sh
