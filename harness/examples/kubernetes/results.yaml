# Holds the results of all nights. Set `storageClassName` unless the default class supports ReadWriteMany.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: netsplit-results
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 20Gi }
