# Structured JSON of every Compose service: labels service, container, level, logger, tenant_id, logstream, job.
server:
  http_listen_port: 9080
  grpc_listen_port: 0
  log_level: warn

positions:
  filename: /tmp/positions.yaml

clients:
  - url: http://loki:3100/loki/api/v1/push
    backoff_config:
      min_period: 500ms
      max_period: 5m
      max_retries: 10
    batchwait: 1s
    batchsize: 1048576

scrape_configs:
  - job_name: docker-containers
    docker_sd_configs:
      - host: unix:///var/run/docker.sock
        refresh_interval: 5s
        filters:
          - name: label
            values: ["com.docker.compose.project"]
    relabel_configs:
      - source_labels: [__meta_docker_container_name]
        regex: /(.*)
        target_label: container
      - source_labels: [__meta_docker_container_label_com_docker_compose_service]
        target_label: service
      - source_labels: [__meta_docker_container_log_stream]
        target_label: logstream
      - target_label: job
        replacement: docker-containers
    pipeline_stages:
      - json:
          expressions:
            level: level
            logger: logger
            tenant_id: tenant_id
            timestamp: timestamp
            request_id: request_id
      - template:
          source: level
          template: "{{ ToLower .Value }}"
      - labels:
          level:
          logger:
          tenant_id:
      - timestamp:
          source: timestamp
          format: RFC3339Nano
          fallback_formats: [RFC3339]
          action_on_failure: fudge
      - multiline:
          firstline: '^(\{|\d{4}-\d{2}-\d{2}T)'
          max_wait_time: 1s
          max_lines: 256
      - match:
          selector: '{service="api"} |~ "health\\.(live|ready)"'
          action: drop
          drop_counter_reason: health_check
