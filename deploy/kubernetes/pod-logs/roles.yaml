# For loki.source.kubernetes and loki.source.podlogs. It allows reading the logs of every pod in the cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: weir-pod-logs
rules:
  - apiGroups: [""]
    resources: [pods, pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, namespaces]
    verbs: [list, watch]
  - apiGroups: [monitoring.grafana.com]
    resources: [podlogs]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: weir-pod-logs
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: weir-pod-logs}
subjects:
  - {kind: ServiceAccount, name: weir-agent, namespace: weir}
