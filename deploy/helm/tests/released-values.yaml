# The defaults of 0.8.0, which `helm upgrade --reuse-values` uses instead of the current ones.
image: {repository: weir, tag: '', pullPolicy: IfNotPresent}
imagePullSecrets: []
loki:
  url: ''
  auth: {}
  tenantLabel: ''
  tenantId: ''
  tenants: {}
  otherTenants: ''
  externalLabels: {}
  extraEndpointConfig: ''
agents:
  dockerRoot: ''
  detect: false
  extraStages: ''
  hostPath: ''
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
  extraConfig: ''
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraRules: []
  podAnnotations: {}
  podLabels: {}
  podSecurityContext: {}
  securityContext: {}
  nodeSelector: {kubernetes.io/os: linux}
  affinity: {}
  tolerations:
  - {operator: Exists}
  priorityClassName: ''
events:
  enabled: true
  persistence: {enabled: false, size: 2Gi, storageClass: ''}
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  nodeSelector: {kubernetes.io/os: linux}
writers:
  replicas: 0
  image: {repository: weir-writer}
  dnsCacheSeconds: 30
  alerting:
    urlSecret: {}
    type: ''
    notifyOn: []
    ruleGroups: []
    extraConfig: ''
  persistence: {size: 2Gi, storageClass: ''}
  podDisruptionBudget: {enabled: true}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  nodeSelector: {kubernetes.io/os: linux}
fleet:
  existingSecrets: {}
  ephemeral: true
  bypass: false
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
alerts:
  enabled: false
  labels: {}
  disabled: [WeirNodeSilent]
networkPolicy:
  enabled: false
  httpFrom:
  - namespaceSelector: {}
  extraIngress: []
