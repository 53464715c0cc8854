# Runs a campaign on four pods. Each pod runs one shard and writes its results to a shared volume. When all pods have finished, run this
# command in the project. Use an empty volume for each commit, because a shard resumes only with the same code.
#   netsplit merge /results/0 /results/1 /results/2 /results/3 --out /results/whole
apiVersion: batch/v1
kind: Job
metadata:
  name: netsplit
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # A rescheduled pod resumes its shard. A finding does not fail the pod, because `netsplit merge` reports it.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      - action: FailIndex
        onExitCodes: { operator: In, values: [64, 70] }
  template:
    spec:
      restartPolicy: Never
      # Gives a canceled campaign time to write its partial results.
      terminationGracePeriodSeconds: 60
      containers:
        - name: campaign
          image: example/netsplit # replace with an image that contains netsplit, your project and its servers
          workingDir: /project # the directory of netsplit.toml
          command: ["sh", "-c"]
          args:
            - |
              netsplit campaign netsplit.toml --name nightly --seeds 0..2000 --resume \
                --out "/results/$JOB_COMPLETION_INDEX" &
              # Kubernetes sends SIGTERM only to this shell.
              trap 'kill -TERM $!; wait $!; exit 130' TERM
              wait $!
              code=$?
              if [ $code -le 3 ]; then exit 0; else exit $code; fi
          env:
            # Kubernetes sets JOB_COMPLETION_INDEX, but not the number of pods.
            - { name: JOB_COMPLETIONS, value: "4" }
          volumeMounts:
            - { name: results, mountPath: /results }
      volumes:
        - name: results
          persistentVolumeClaim: { claimName: netsplit-results } # must allow writes from several pods
