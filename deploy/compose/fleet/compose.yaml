# A fleet on one machine: two writers, two hosts, Loki, Prometheus, Grafana. It makes its own keys and tokens.
#   ./init.sh && docker compose up --build
# Grafana: http://127.0.0.1:3000. The whole fleet, asked of one writer, and the token for its page at http://127.0.0.1:12345:
#   docker compose exec writer-1 /usr/lib/weir/weir status --token-file /tokens/operator-token
#   docker compose exec writer-1 cat /tokens/operator-token
# To configure the hosts from the cluster (docs/fleet-configuration.md):
#   echo MANAGED=true >> .env && docker compose up -d
#   cp agent-containers.alloy configs/role=containers.alloy && cp agent-files.alloy configs/role=files.alloy
#   docker compose exec writer-1 /usr/lib/weir/weir config plan /configs --token-file /tokens/operator-token
#   docker compose exec writer-1 /usr/lib/weir/weir config apply /configs --token-file /tokens/operator-token
x-node: &node
  read_only: true
  tmpfs: [/tmp]
  restart: unless-stopped
  # A stop takes up to 30 s: a node finishes what is in flight, and a writer hands over its work.
  stop_grace_period: 35s
  depends_on:
    tokens: {condition: service_completed_successfully}

# The services have no `image`: builds that share a tag can fail with containerd's image store. They share all layers.
x-writer-image: &writer-image
  build: {context: ../../.., target: writer}

x-writer: &writer
  <<: [*node, *writer-image]
  command:
    - run
    - /etc/weir/config.alloy
    - --storage.path=/var/lib/weir
    - --cluster.token-file=/tokens/token
    - --server.http.listen-addr=0.0.0.0:12345
    - --server.http.token-file=/tokens/operator-token

x-host: &host
  <<: *node
  build: ../../..
  command: [run, /etc/weir/config.alloy, --storage.path=/var/lib/weir, --cluster.token-file=/tokens/token]

services:
  # Makes the cluster's key once, and a new token for hosts at each start. Hosts get a volume without the key.
  tokens:
    <<: *writer-image
    command: [cluster, prepare, /var/lib/weir-tokens, --address=writer-1, --address=writer-2]
    network_mode: none
    healthcheck: {disable: true}
    volumes:
      - writer-tokens:/var/lib/weir-tokens/writers
      - host-tokens:/var/lib/weir-tokens/hosts

  writer-1:
    <<: *writer
    hostname: writer-1
    environment: {WEIR_CLUSTER_ADVERTISE_ADDR: writer-1}
    ports: ["127.0.0.1:12345:12345"]
    volumes:
      - ./writer.alloy:/etc/weir/config.alloy:ro
      - ./configs:/configs:ro
      - writer-tokens:/tokens:ro
      - writer-1:/var/lib/weir

  writer-2:
    <<: *writer
    hostname: writer-2
    environment: {WEIR_CLUSTER_ADVERTISE_ADDR: writer-2}
    volumes:
      - ./writer.alloy:/etc/weir/config.alloy:ro
      - writer-tokens:/tokens:ro
      - writer-2:/var/lib/weir

  # Every container of this host: its log and its metrics.
  agent-1:
    <<: *host
    hostname: agent-1
    environment: {WEIR_CLUSTER_MANAGED: "${MANAGED:-false}", WEIR_CLUSTER_ATTRIBUTE: role=containers}
    # Who may read the socket: its group has another id on each host.
    group_add: ["${DOCKER_GROUP:?run ./init.sh first}"]
    volumes:
      - ./agent-containers.alloy:/etc/weir/config.alloy:ro
      - host-tokens:/tokens:ro
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - /:/rootfs:ro
      - /sys:/sys:ro # with the cgroups of all containers
      - agent-1:/var/lib/weir

  # The log files and the metrics of this host.
  agent-2:
    <<: *host
    hostname: agent-2
    environment: {WEIR_CLUSTER_MANAGED: "${MANAGED:-false}", WEIR_CLUSTER_ATTRIBUTE: role=files}
    group_add: ["4"] # "adm" of Debian and Ubuntu: it may read their logs
    volumes:
      - ./agent-files.alloy:/etc/weir/config.alloy:ro
      - host-tokens:/tokens:ro
      - /var/log:/var/log:ro
      - /:/rootfs:ro
      - agent-2:/var/lib/weir

  loki:
    image: grafana/loki:3.6.7
    # The image names an Alertmanager on localhost. To be notified by Loki, put the address of yours here.
    command: ["-config.file=/etc/loki/local-config.yaml", "-ruler.alertmanager-url="]
    volumes:
      - ../../loki/rules.yaml:/loki/rules/fake/rules.yaml:ro # "fake" is Loki's tenant while it has no others
      - loki:/loki
    restart: unless-stopped

  prometheus:
    image: prom/prometheus:v3.7.3
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --web.enable-remote-write-receiver
    volumes:
      - ../../prometheus/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../prometheus/weir-alerts.yaml:/etc/prometheus/weir-alerts.yaml:ro
      - prometheus:/prometheus
    restart: unless-stopped

  grafana:
    image: grafana/grafana:12.3.0
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GRAFANA_PASSWORD: "${GRAFANA_PASSWORD:-}"
    # Until ./init.sh has made a password, admin has a random one instead of Grafana's default.
    entrypoint:
      - sh
      - -c
      - GF_SECURITY_ADMIN_PASSWORD=$${GRAFANA_PASSWORD:-$$(cat /proc/sys/kernel/random/uuid)} exec /run.sh
    volumes:
      - ../../grafana/datasources.yaml:/etc/grafana/provisioning/datasources/weir.yaml:ro
      - ../../grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/weir.yaml:ro
      - ../../grafana/dashboards:/var/lib/grafana/dashboards:ro
    restart: unless-stopped

  # For links from lines to traces: docker compose --profile traces up
  tempo:
    image: grafana/tempo:2.9.0
    profiles: [traces]
    command: ["-config.file=/etc/tempo/tempo.yaml"]
    volumes: ["../../tempo/tempo.yaml:/etc/tempo/tempo.yaml:ro", "tempo:/var/tempo"]
    restart: unless-stopped

volumes:
  writer-tokens:
  host-tokens:
  writer-1:
  writer-2:
  agent-1:
  agent-2:
  loki:
  prometheus:
  tempo:
