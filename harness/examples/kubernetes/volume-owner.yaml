# Gives the volume to the pods' user. `fsGroup` cannot do that, because by default it skips ReadWriteMany volumes.
# This Job runs once, as root, so it is not part of kustomization.yaml.
apiVersion: batch/v1
kind: Job
metadata:
  name: netsplit-volume-owner
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      nodeSelector: { kubernetes.io/os: linux }
      securityContext:
        runAsUser: 0
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: chown
          image: debian:trixie-slim
          command: [chown, "1000:1000", /results]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL], add: [CHOWN] }
          volumeMounts:
            - { name: results, mountPath: /results }
      volumes:
        - name: results
          persistentVolumeClaim: { claimName: netsplit-results }
