# One host: Weir collects every container's log and the host's metrics, Loki and Prometheus keep them, Grafana shows them.
#   ./init.sh && docker compose up --build
# Logs, errors and alerts: http://127.0.0.1:12345/. Dashboards: http://127.0.0.1:3000, in the folder Weir.
# init.sh prints Weir's token and Grafana's password, which it keeps in .env.
services:
  weir:
    build: ../../..
    image: weir
    # The label instance of its metrics.
    hostname: weir
    # Who may read the socket: its group has another id on each host.
    group_add: ["${DOCKER_GROUP:?run ./init.sh first}"]
    read_only: true
    tmpfs: [/tmp]
    # Beyond loopback all but probes needs the token.
    command:
      - run
      - /etc/weir/config.alloy
      - --storage.path=/var/lib/weir
      - --server.http.listen-addr=0.0.0.0:12345
      # Keeps a copy of the lines for Loki in the embedded store, for the Logs screen and `weir errors`.
      - --store.copy=3d
    environment:
      WEIR_TOKEN: "${WEIR_TOKEN:-}"
      # To be notified, set these in .env (docs/alerts.md).
      WEIR_NOTIFY_URL: "${WEIR_NOTIFY_URL:-}"
      WEIR_NOTIFY_TYPE: "${WEIR_NOTIFY_TYPE:-}"
      WEIR_NOTIFY_ON: "${WEIR_NOTIFY_ON:-}"
    ports: ["127.0.0.1:12345:12345"]
    volumes:
      - ./config.alloy:/etc/weir/config.alloy:ro
      - /var/run/docker.sock:/var/run/docker.sock:ro
      # Of the host, for its metrics: files, processes and, below /sys, the cgroups of containers.
      - /:/rootfs:ro
      - /sys:/sys:ro
      - weir:/var/lib/weir
    restart: unless-stopped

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
  weir:
  loki:
  prometheus:
  tempo:
