# Keeps the watcher's membership. Otherwise each of its pods would join the fleet as a new host.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: weir-workloads
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
