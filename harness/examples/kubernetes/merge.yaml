# Merges the shards after their deadline, whether or not they succeeded. This Job's status is the verdict of the night.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: netsplit-merge
spec:
  schedule: "45 3 * * *"
  timeZone: Etc/UTC
  # A late merge must not overlap with the next night's shards.
  startingDeadlineSeconds: 43200
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 7
  jobTemplate:
    spec:
      activeDeadlineSeconds: 7200
      backoffLimit: 3
      podReplacementPolicy: Failed
      podFailurePolicy:
        rules:
          # An eviction or a preemption does not use up a retry.
          - action: Ignore
            onPodConditions: [{ type: DisruptionTarget }]
          # A retry would reach the same verdict.
          - action: FailJob
            onExitCodes: { operator: In, values: [1, 2, 3, 64, 70] }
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
            - name: merge
              image: project
              imagePullPolicy: Always
              command: [bash, /scripts/merge.sh, /results]
              envFrom:
                - configMapRef: { name: netsplit-settings }
              env:
                - name: JOB_NAME
                  valueFrom:
                    fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/job-name']" }
                - name: CPU_COUNT
                  valueFrom:
                    resourceFieldRef: { resource: requests.cpu }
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
