# Turns on every optional part of the chart, for check.sh.
imagePullSecrets: [{name: registry}]
loki:
  auth: {secretName: loki, secretKey: token}
  tenantLabel: namespace
  tenantId: "1"
  tenants:
    shop: {username: 'a "quoted" \name', secretName: tenants, secretKey: shared}
    search: {secretName: tenants, secretKey: shared}
    open: {}
  otherTenants: send
  externalLabels: {cluster: test}
  extraEndpointConfig: remote_timeout = "20s"
agents:
  dockerRoot: /var/lib/docker
  detect: true
  extraStages: stage.decolorize { }
  extraConfig: logging { level = "warn" }
  extraArgs: [--store.copy=1d]
  extraEnv: [{name: REGION, value: eu}]
  extraVolumes: [{name: extra, emptyDir: {}}]
  extraVolumeMounts: [{name: extra, mountPath: /extra}]
  extraRules: [{apiGroups: [""], resources: [pods], verbs: [list, watch]}]
  podAnnotations: {team: logs}
  podLabels: {team: logs}
  podSecurityContext: {seLinuxOptions: {type: spc_t}}
  securityContext: {capabilities: {drop: [ALL], add: [DAC_READ_SEARCH]}}
  priorityClassName: system-node-critical
events: {persistence: {enabled: true, storageClass: fast}}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
alerts: {enabled: true, labels: {release: prometheus}}
networkPolicy: {enabled: true, extraIngress: [{ports: [{port: 4317}]}]}
