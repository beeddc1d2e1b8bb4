# The writers. Their names differ from those in ../rabbitmq, so that both can run while a fleet moves over.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-cluster
automountServiceAccountToken: false
---
# Not a Deployment: hosts remember the writers by their names, and the volume has the paused lanes and the revoked hosts.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir-cluster
  labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: cluster}
spec:
  replicas: 2
  serviceName: weir-cluster
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: cluster}
  template:
    metadata:
      labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: cluster}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "12345", kubectl.kubernetes.io/default-container: weir}
    spec:
      serviceAccountName: weir-cluster
      # It finishes its pushes, and hands its work over.
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: cluster}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        # Otherwise the kubelet opens Weir's files to the group at every start.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A writer must not take over work while its name still resolves to the previous pod. CoreDNS caches for up to 30 s.
      initContainers:
        - name: wait-for-dns
          image: weir-writer
          command: [sleep, "30"]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 32Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      containers:
        - name: weir
          image: weir-writer
          args:
            - run
            - /etc/weir/config.alloy
            # A folder in the volume, for the volume itself is open to its group.
            - --storage.path=/var/lib/weir/node
            - --server.http.listen-addr=0.0.0.0:12345
            - --server.http.metrics-public
            - --cluster.token-file=/etc/weir-tokens/token
            - --cluster.advertise-addr=$(POD_NAME).weir-cluster.$(POD_NAMESPACE).svc
          envFrom: [{secretRef: {name: weir-notify, optional: true}}]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # For the admin endpoint, and for the commands of `kubectl exec`.
            - name: WEIR_TOKEN
              valueFrom: {secretKeyRef: {name: weir-cluster-tokens, key: operator-token}}
          ports:
            - {name: http, containerPort: 12345}
            - {name: hosts, containerPort: 12346}
            - {name: actors, containerPort: 12348}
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
            - {name: tokens, mountPath: /etc/weir-tokens, readOnly: true}
            - {name: state, mountPath: /var/lib/weir}
            # Not an emptyDir, with which kubectl drain would refuse the pod.
            - {name: state, mountPath: /tmp, subPath: tmp}
      volumes:
        - name: config
          configMap: {name: weir-cluster}
        - name: tokens
          secret: {secretName: weir-cluster-tokens, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
# Gives each writer its name.
apiVersion: v1
kind: Service
metadata:
  name: weir-cluster
spec:
  clusterIP: None
  # Writers find each other while they start and while they stop.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: weir, app.kubernetes.io/component: cluster}
  ports:
    - {name: http, port: 12345, targetPort: http}
    - {name: hosts, port: 12346, targetPort: hosts}
    - {name: actors, port: 12348, targetPort: actors}
---
# One is always there while nodes are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir-cluster
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: cluster}
