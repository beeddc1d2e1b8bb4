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
store: {copy: 3d, maxBytes: 2Gi}
extraObjects:
  - {apiVersion: v1, kind: Secret, metadata: {name: "{{ .Release.Name }}-object"}}
  - "apiVersion: v1\nkind: Secret\nmetadata:\n  name: {{ .Release.Name }}-text"
agents:
  preset: promtail
  podLogs:
    extraRelabelConfigs: [{action: hashmod, source_labels: [pod], modulus: 4, target_label: shard}, {action: labeldrop, regex: 'a\.b"'}]
  extraPorts: [{name: syslog, port: 1514, protocol: UDP, hostPort: 514}]
  service: {type: NodePort, internalTrafficPolicy: Local, annotations: {team: logs}}
  updateStrategy: {type: OnDelete}
  serviceAccount: {name: collector, annotations: {team: logs}}
  envFrom: [{secretRef: {name: variables}}]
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
