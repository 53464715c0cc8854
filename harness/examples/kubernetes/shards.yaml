# Starts an Indexed Job every night. Each pod runs one shard of the campaign.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: netsplit-shards
spec:
  # Both deadlines and the grace period, added to this time, must end before the time in merge.yaml.
  schedule: "0 1 * * *"
  timeZone: Etc/UTC
  startingDeadlineSeconds: 1800
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 4
      parallelism: 4
      activeDeadlineSeconds: 7200
      # A shard that uses up its retries does not stop the other shards.
      backoffLimitPerIndex: 3
      # A replacement waits until the old pod has stopped writing to the shard's directory.
      podReplacementPolicy: Failed
      podFailurePolicy:
        rules:
          # An eviction or a preemption does not use up a retry.
          - action: Ignore
            onPodConditions: [{ type: DisruptionTarget }]
          # A retry cannot fix a usage error.
          - action: FailIndex
            onExitCodes: { operator: In, values: [64] }
      template:
        spec:
          restartPolicy: Never
          # Gives netsplit time to save its partial results.
          terminationGracePeriodSeconds: 60
          automountServiceAccountToken: false
          nodeSelector: { kubernetes.io/os: linux, kubernetes.io/arch: amd64 }
          securityContext:
            runAsNonRoot: true
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: shard
              image: project
              imagePullPolicy: Always
              command: [bash, /scripts/shard.sh, /results]
              envFrom:
                - configMapRef: { name: netsplit-settings }
              env:
                - name: JOB_NAME
                  valueFrom:
                    fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/job-name']" }
                - name: CPU_COUNT
                  valueFrom:
                    resourceFieldRef: { resource: requests.cpu }
                # Must equal `completions`. Kubernetes sets only JOB_COMPLETION_INDEX.
                - { name: JOB_COMPLETIONS, value: "4" }
              # Each CPU executes one run at a time, and a run may use 2 GiB by default.
              resources:
                requests: { cpu: 2, memory: 5Gi }
                limits: { memory: 5Gi }
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: results, mountPath: /results }
                - { name: scripts, mountPath: /scripts }
          volumes:
            - name: results
              persistentVolumeClaim: { claimName: netsplit-results }
            - name: scripts
              configMap: { name: netsplit-scripts }
