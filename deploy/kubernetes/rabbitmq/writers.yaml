apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-writer
automountServiceAccountToken: false
---
# Not a Deployment: what Loki refuses for good is kept on the writer's volume, which must outlive the pod.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir-writer
  labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: writer}
spec:
  replicas: 2
  serviceName: weir-writer
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: writer}
  template:
    metadata:
      labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: writer}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "12345"}
    spec:
      serviceAccountName: weir-writer
      # It hands its shards over.
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: writer}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        # Otherwise the kubelet opens Weir's files to the group at every start.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: weir
          image: weir
          args:
            - run
            - /etc/weir/config.alloy
            # A folder in the volume, for the volume itself is open to its group.
            - --storage.path=/var/lib/weir/node
            - --server.http.listen-addr=0.0.0.0:12345
            - --server.http.metrics-public
          env:
            - name: WEIR_CLUSTER_PASSWORD
              valueFrom: {secretKeyRef: {name: weir-broker, key: password}}
          ports: [{name: http, containerPort: 12345}]
          readinessProbe: {httpGet: {path: /-/ready, port: http}}
          livenessProbe: {httpGet: {path: /-/ready, port: http}, initialDelaySeconds: 30, failureThreshold: 6}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/weir, readOnly: true}
            - {name: state, mountPath: /var/lib/weir}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: weir-writer}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
# The addresses of the writers, for whoever asks them.
apiVersion: v1
kind: Service
metadata:
  name: weir-writer
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: weir, app.kubernetes.io/component: writer}
  ports: [{name: http, port: 12345, targetPort: http}]
---
# One is always there while nodes are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir-writer
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: writer}
