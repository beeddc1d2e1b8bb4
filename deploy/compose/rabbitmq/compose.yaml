# A fleet over RabbitMQ on one machine: three brokers, two writers, two agents, Loki, Prometheus, Grafana. ../fleet needs no broker.
#   ./init.sh && docker compose up --build
# Grafana: http://127.0.0.1:3000; the whole cluster, asked of one writer:
#   docker compose exec writer-1 /usr/lib/weir/weir status --token-file /etc/weir/token
# On further hosts run the agent service alone; brokers that are reached over a network belong behind TLS (amqps://).
x-weir: &weir
  # The services have no `image`: builds that share a tag can fail with containerd's image store. They share all layers.
  build: ../../..
  command:
    - run
    - /etc/weir/config.alloy
    - --storage.path=/var/lib/weir
    - --server.http.listen-addr=0.0.0.0:12345
    - --server.http.token-file=/etc/weir/token
  read_only: true
  tmpfs: [/tmp]
  restart: unless-stopped
  # A drain takes up to 30 s: it finishes what is in flight and hands its shards over.
  stop_grace_period: 35s

x-broker: &broker
  image: rabbitmq:4.1
  restart: unless-stopped

x-broker-environment: &broker-environment
  RABBITMQ_DEFAULT_USER: weir
  RABBITMQ_DEFAULT_PASS: ${WEIR_BROKER_PASSWORD:?run ./init.sh first}
  RABBITMQ_ERLANG_COOKIE: ${WEIR_ERLANG_COOKIE:?run ./init.sh first}

x-weir-environment: &weir-environment
  WEIR_CLUSTER_PASSWORD: ${WEIR_BROKER_PASSWORD:?run ./init.sh first}

services:
  broker-1:
    <<: *broker
    hostname: broker-1
    environment: *broker-environment
    volumes:
      - ./rabbitmq.conf:/etc/rabbitmq/conf.d/weir.conf:ro
      - broker-1:/var/lib/rabbitmq

  broker-2:
    <<: *broker
    hostname: broker-2
    environment: *broker-environment
    volumes:
      - ./rabbitmq.conf:/etc/rabbitmq/conf.d/weir.conf:ro
      - broker-2:/var/lib/rabbitmq

  broker-3:
    <<: *broker
    hostname: broker-3
    environment: *broker-environment
    volumes:
      - ./rabbitmq.conf:/etc/rabbitmq/conf.d/weir.conf:ro
      - broker-3:/var/lib/rabbitmq

  writer-1: &writer
    <<: *weir
    hostname: writer-1
    environment: *weir-environment
    ports: ["127.0.0.1:12345:12345"]
    volumes:
      - ./writer.alloy:/etc/weir/config.alloy:ro
      - ./token:/etc/weir/token:ro
      - writer-1:/var/lib/weir

  writer-2:
    <<: *writer
    hostname: writer-2
    ports: []
    volumes:
      - ./writer.alloy:/etc/weir/config.alloy:ro
      - ./token:/etc/weir/token:ro
      - writer-2:/var/lib/weir

  # Every container of this host: its log and its metrics.
  agent-1:
    <<: *weir
    hostname: agent-1
    environment: *weir-environment
    # Who may read the socket: its group has another id on each host.
    group_add: ["${DOCKER_GROUP:?run ./init.sh first}"]
    volumes:
      - ./agent-containers.alloy:/etc/weir/config.alloy:ro
      - ./token:/etc/weir/token:ro
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - /:/rootfs:ro
      - /sys:/sys:ro # with the cgroups of all containers
      - agent-1:/var/lib/weir

  # The log files and the metrics of this host.
  agent-2:
    <<: *weir
    hostname: agent-2
    environment: *weir-environment
    group_add: ["4"] # "adm" of Debian and Ubuntu: it may read their logs
    volumes:
      - ./agent-files.alloy:/etc/weir/config.alloy:ro
      - ./token:/etc/weir/token:ro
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
  broker-1:
  broker-2:
  broker-3:
  writer-1:
  writer-2:
  agent-1:
  agent-2:
  loki:
  prometheus:
  tempo:
