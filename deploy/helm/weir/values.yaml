# docs/reference/helm.md explains these values, with examples.

# Replace "weir" in the names of the objects, or their whole prefix. Set them only at the first install.
nameOverride: ""
fullnameOverride: ""

global:
  # The prefix of each image repository that does not name a registry.
  imageRegistry: ""
image:
  # Build it with `docker build .`, and push it to your registry.
  repository: weir
  # For both images. The default is the chart's appVersion.
  tag: ""
  # Pins the image, as sha256:…
  digest: ""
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

# A searchable copy of delivered lines, which each pod keeps for the lines that it collects.
store:
  # How long to keep it, for example 3d. Empty: no copy.
  copy: ""
  # The limit on each node, and for the events pod.
  maxBytes: 1GiB

validation:
  # A hook checks the configurations, and fails an install or upgrade before it changes anything.
  enabled: false

# The Jobs that validate the configurations and create a fleet's tokens.
hooks:
  # The sidecar of a service mesh can keep a Job from finishing. Example: {linkerd.io/inject: disabled}
  podAnnotations: {}

# The DaemonSet that collects pod logs.
agents:
  # promtail: use the labels of Promtail's chart, and continue at its positions.
  preset: ""
  # Promtail's positions file on each node, for the preset. Empty: do not import it.
  promtailPositions: /run/promtail/positions.yaml
  podLogs:
    # false removes the chart's source and its stages, so that extraConfig can have your own.
    enabled: true
    excludeNamespaces: []
    # Whether the label service_name is the pod's workload. Otherwise Loki takes the label app or the container's name.
    # If not set, it is the workload, except with the preset and for pods that get app or the like through "labels".
    workloadAsServiceName: null
    # With any of the next three, or with the preset, each agent watches the pods of its node in the API.
    # Pods with any of these annotations are not read. Example: {example.com/logs: "false"}
    excludeAnnotations: {}
    # Pod labels to copy, as LOKI_LABEL: POD_LABEL. Example: {app: app.kubernetes.io/name}
    labels: {}
    # Relabeling rules in the YAML format of Promtail and Prometheus. They run last.
    extraRelabelConfigs: []
  # Set this where Docker is the kubelet's runtime (cri-dockerd): Docker's data root, usually /var/lib/docker.
  # The agents then mount its folder "containers", and parse logs with stage.docker instead of stage.cri.
  dockerRoot: ""
  # Adds stage.detect, which sends a stack trace as one entry and extracts "level" for extraStages.
  detect: false
  # Stages that run after these, in Alloy syntax.
  extraStages: ""
  # The folder on each node for read positions and the backlog. The default is /var/lib/weir-helm/NAMESPACE/RELEASE.
  hostPath: ""
  # Ports of the listeners in extraConfig. They get a Service. Example: [{name: syslog, port: 1514, protocol: UDP}]
  extraPorts: []
  # Options of that Service: type, annotations, internalTrafficPolicy, externalTrafficPolicy, loadBalancerSourceRanges.
  service: {}
  # The default replaces a tenth of the agents at a time.
  updateStrategy: {}
  # The settings from here on also exist for events and writers.
  serviceAccount:
    # With false, the chart binds its ClusterRole to the existing account of that name.
    create: true
    name: ""
    annotations: {}
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
  # More components, in Alloy syntax. They can forward to loki.write.default.receiver.
  extraConfig: ""
  extraArgs: []
  extraEnv: []
  envFrom: []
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
  # For agents, the chart adds rules that exclude Fargate and other virtual nodes.
  affinity: {}
  tolerations: [{operator: Exists}]
  priorityClassName: ""

# One pod that collects Kubernetes events.
events:
  enabled: true
  workloads:
    # Reports crash loops, stuck rollouts and failed Jobs. It may list and watch pods, nodes and workloads.
    enabled: true
  # Notifications from this pod when there are no writers. It has the keys of writers.alerting.
  alerting: {}
  persistence:
    # Without a volume, a new pod asks Loki which events it has, and loses older ones that were undelivered.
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
    digest: ""
  # How long your cluster caches DNS answers. A new writer pod waits this long before it starts.
  dnsCacheSeconds: 30
  # Notifications of problems and of matching lines: docs/alerts.md.
  alerting:
    # A Secret with the receiver's URL. Example: {name: slack, key: url}
    urlSecret: {}
    # Such as alertmanager or webhook. The public addresses of Slack, Discord and ntfy need none.
    type: ""
    # What to send without further rules: any of problems, workloads, errors and host. Empty: problems.
    notifyOn: []
    # Rule groups in the format of Loki's ruler.
    ruleGroups: []
    # More of the alerting block, such as external_url, rules and receivers.
    extraConfig: ""
  persistence:
    size: 2Gi
    storageClass: ""
  updateStrategy: {}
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

# Publishes the writers' web UI, which still asks for a token.
ingress:
  enabled: false
  host: ""
  className: ""
  annotations: {}
  # The Secret with the certificate for host.
  tlsSecretName: ""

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
  # More rules. The ports of agents.extraPorts are open to all peers.
  extraIngress: []

# More manifests, as objects or strings. They are rendered as templates.
extraObjects: []
