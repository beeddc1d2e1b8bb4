image:
  # Build it with `docker build .`, and push it to your registry.
  repository: weir
  # For both images. The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

loki:
  # Required, for example http://loki-gateway.loki.svc/loki/api/v1/push
  url: ""
  # A key of an existing Secret. With a username it is the password for basic authentication, otherwise a bearer token.
  # Example: {username: weir, secretName: loki, secretKey: password}
  auth: {}
  # The label whose value is the tenant of a line, for example namespace.
  tenantLabel: ""
  # The tenant of all other lines.
  tenantId: ""
  # Credentials by tenant id, in the format of auth.
  tenants: {}
  # For tenants without credentials: send (with auth) or hold. The default is hold if tenants is set.
  otherTenants: ""
  # Labels for every line.
  externalLabels: {}
  # More arguments and blocks for the endpoint, in Alloy syntax.
  extraEndpointConfig: ""

# The DaemonSet that collects pod logs.
agents:
  # Set this where Docker is the kubelet's runtime (cri-dockerd): Docker's data root, usually /var/lib/docker.
  # The agents then mount its folder "containers", and parse logs with stage.docker instead of stage.cri.
  dockerRoot: ""
  # Adds stage.detect, which sends a stack trace as one entry and extracts "level" for extraStages.
  detect: false
  # Stages that run after these, in Alloy syntax.
  extraStages: ""
  # The folder on each node for read positions and the backlog. The default is /var/lib/weir-helm/NAMESPACE/RELEASE.
  hostPath: ""
  # The settings from here on also exist for events and writers.
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
  # More components, in Alloy syntax. They can forward to loki.write.default.receiver.
  extraConfig: ""
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # ClusterRole rules for the components of extraConfig.
  extraRules: []
  podAnnotations: {}
  podLabels: {}
  # Each field replaces the chart's default for the pod or its containers. null removes a default.
  podSecurityContext: {}
  securityContext: {}
  nodeSelector: {kubernetes.io/os: linux}
  affinity: {}
  tolerations: [{operator: Exists}]
  priorityClassName: ""

# One pod that collects Kubernetes events.
events:
  enabled: true
  persistence:
    # Without a volume, a new pod resends the events that the API server still has.
    enabled: false
    size: 2Gi
    storageClass: ""
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  nodeSelector: {kubernetes.io/os: linux}

# The StatefulSet that pushes for all other pods.
writers:
  # With 0, each pod pushes to Loki itself.
  replicas: 0
  image:
    # Build it with `docker build --target writer .`
    repository: weir-writer
  # How long your cluster caches DNS answers. A new writer pod waits this long before it starts.
  dnsCacheSeconds: 30
  # Notifications of problems and of matching lines: docs/alerts.md.
  alerting:
    # A Secret with the receiver's URL. Example: {name: slack, key: url}
    urlSecret: {}
    # alertmanager, webhook, slack, discord or ntfy. The public addresses of the last three need none.
    type: ""
    # What to send without further rules: any of problems, errors and host. Empty: problems.
    notifyOn: []
    # Rule groups in the format of Loki's ruler.
    ruleGroups: []
    # More of the alerting block, such as external_url, rules and receivers.
    extraConfig: ""
  persistence:
    size: 2Gi
    storageClass: ""
  podDisruptionBudget:
    enabled: true
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  nodeSelector: {kubernetes.io/os: linux}

# These apply when writers.replicas is above 0.
fleet:
  # Your own Secrets with the files of `weir cluster prepare`, instead of generated ones.
  # Example: {writers: weir-writer-tokens, hosts: weir-host-token}
  existingSecrets: {}
  # A node that is removed without a backlog is not reported as missing. Applies to generated Secrets.
  ephemeral: true
  # Pods push to Loki themselves although the writers still run. Set it before you remove the writers.
  bypass: false

# The next two need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
alerts:
  enabled: false
  labels: {}
  # WeirNodeSilent would fire for every replaced pod.
  disabled: [WeirNodeSilent]

networkPolicy:
  # Restricts ingress. Egress stays open.
  enabled: false
  # The peers that may reach port 12345, for metrics and the web UI.
  httpFrom: [{namespaceSelector: {}}]
  # More rules, for example for the listeners of extraConfig.
  extraIngress: []
