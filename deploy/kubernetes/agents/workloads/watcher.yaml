apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-workloads
  labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: workloads}
spec:
  # Two pods would send every notification twice.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: workloads}
  template:
    metadata:
      labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: workloads}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "12345"}
    spec:
      serviceAccountName: weir-workloads
      enableServiceLinks: false
      nodeSelector: {kubernetes.io/os: linux}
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
            - --storage.path=/var/lib/weir/node
            - --server.http.listen-addr=0.0.0.0:12345
            - --server.http.metrics-public
            - --cluster.node-name=weir-workloads
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          envFrom: [{secretRef: {name: weir-notify, optional: true}}]
          ports: [{name: http, containerPort: 12345}]
          readinessProbe: {httpGet: {path: /-/ready, port: http}}
          livenessProbe: {httpGet: {path: /-/ready, port: http}, initialDelaySeconds: 30, failureThreshold: 6}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: state, mountPath: /var/lib/weir}
            - {name: config, mountPath: /etc/weir, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: state
          emptyDir: {}
        - name: config
          configMap: {name: weir-workloads}
        - name: tmp
          emptyDir: {}
