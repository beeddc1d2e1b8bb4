# Three tenants on two hosts and two writers. Two Lokis and a Prometheus are behind nginx, which checks each tenant's
# password. The guide is docs/tenants.md.
#   ./init.sh && docker compose up --build -d
#   docker compose exec writer-1 /usr/lib/weir/weir tenants --token-file /tokens/operator-token
x-node: &node
  read_only: true
  tmpfs: [/tmp]
  restart: unless-stopped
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

x-loki: &loki
  image: grafana/loki:3.6.7
  command: ["-config.file=/etc/loki/loki.yaml"]
  networks: [storage]
  restart: unless-stopped

services:
  # Creates the cluster's key once, and a join token for hosts at each start.
  tokens:
    <<: *writer-image
    command: [cluster, prepare, /var/lib/weir-tokens, --address=writer-1, --address=writer-2]
    network_mode: none
    healthcheck: {disable: true}
    volumes:
      - writer-tokens:/var/lib/weir-tokens/writers
      - host-tokens:/var/lib/weir-tokens/hosts

  # Writers mount a folder, because a container does not see a single mounted file being replaced.
  writer-1:
    <<: *writer
    hostname: writer-1
    environment: {WEIR_CLUSTER_ADVERTISE_ADDR: writer-1}
    ports: ["127.0.0.1:12345:12345"]
    volumes: ["./writer:/etc/weir:ro", "writer-tokens:/tokens:ro", "writer-1:/var/lib/weir"]

  writer-2:
    <<: *writer
    hostname: writer-2
    environment: {WEIR_CLUSTER_ADVERTISE_ADDR: writer-2}
    volumes: ["./writer:/etc/weir:ro", "writer-tokens:/tokens:ro", "writer-2:/var/lib/weir"]

  host-1:
    <<: *host
    hostname: host-1
    volumes:
      - ./host.alloy:/etc/weir/config.alloy:ro
      - host-tokens:/tokens:ro
      - logs-1:/var/log/apps:ro
      - host-1:/var/lib/weir

  host-2:
    <<: *host
    hostname: host-2
    volumes:
      - ./host.alloy:/etc/weir/config.alloy:ro
      - host-tokens:/tokens:ro
      - logs-2:/var/log/apps:ro
      - host-2:/var/lib/weir

  # Writes one line a second for each team on each host.
  apps:
    image: busybox:1.37
    init: true
    network_mode: none
    command:
      - sh
      - -c
      - |
        while sleep 1; do
          for team in shop payroll search; do
            echo "$$team at $$(date +%T)" | tee -a /host-1/$$team.log >> /host-2/$$team.log
          done
        done
    volumes: ["logs-1:/host-1", "logs-2:/host-2"]

  gateway:
    image: nginx:1.28
    command: [nginx, -c, /etc/gateway/nginx.conf]
    depends_on: [loki-eu, loki-us, prometheus]
    networks: [default, storage]
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["./gateway:/etc/gateway:ro"]
    restart: unless-stopped

  loki-eu:
    <<: *loki
    volumes: ["./loki.yaml:/etc/loki/loki.yaml:ro", "loki-eu:/loki"]

  loki-us:
    <<: *loki
    volumes: ["./loki.yaml:/etc/loki/loki.yaml:ro", "loki-us:/loki"]

  prometheus:
    image: prom/prometheus:v3.7.3
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --web.enable-remote-write-receiver
    networks: [storage]
    volumes: ["prometheus:/prometheus"]
    restart: unless-stopped

networks:
  storage: {internal: true}

volumes:
  writer-tokens:
  host-tokens:
  writer-1:
  writer-2:
  host-1:
  host-2:
  logs-1:
  logs-2:
  loki-eu:
  loki-us:
  prometheus:
