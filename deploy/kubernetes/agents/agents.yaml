# No role: Weir asks the API for nothing.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-agent
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: weir-agent
  labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: agent}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: agent}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 10%}
  template:
    metadata:
      labels: {app.kubernetes.io/name: weir, app.kubernetes.io/component: agent}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "12345"}
    spec:
      serviceAccountName: weir-agent
      # Also nodes that are reserved for others have logs.
      tolerations: [{operator: Exists}]
      # Virtual nodes cannot run the pods of a DaemonSet, and a pending pod would block every rollout.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
                  - {key: type, operator: NotIn, values: [virtual-kubelet]}
      priorityClassName: system-node-critical
      # It stores what it has read.
      terminationGracePeriodSeconds: 45
      containers:
        - name: weir
          image: weir
          args:
            - run
            - /etc/weir/config.alloy
            - --storage.path=/var/lib/weir
            - --server.http.listen-addr=0.0.0.0:12345
            - --server.http.metrics-public
            # The hostPath can contain the membership of an earlier fleet.
            - --cluster.standalone-without-token
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          ports: [{name: http, containerPort: 12345}]
          readinessProbe: {httpGet: {path: /-/ready, port: http}}
          livenessProbe: {httpGet: {path: /-/ready, port: http}, initialDelaySeconds: 30, failureThreshold: 6}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            # The logs belong to root and are closed to others.
            runAsUser: 0
            runAsGroup: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /etc/weir, readOnly: true}
            - {name: state, mountPath: /var/lib/weir}
            - {name: tmp, mountPath: /tmp}
            - {name: logs, mountPath: /var/log, readOnly: true}
      volumes:
        - name: config
          configMap: {name: weir-agent}
        - name: state
          hostPath: {path: /var/lib/weir, type: DirectoryOrCreate}
        - name: tmp
          emptyDir: {}
        - name: logs
          hostPath: {path: /var/log}
