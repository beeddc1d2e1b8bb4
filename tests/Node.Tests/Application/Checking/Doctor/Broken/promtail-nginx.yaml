server:
  http_listen_port: 9080

clients:
  - url: http://loki:3100
    basic_auth:
      username: me
      password: hunter2

scrape_configs:
  - job_name: nginx
    static_configs:
      - labels:
          job: nginx
          __path__: /var/log/nginx/*.log
    pipeline_stages:
      - regex:
          expression: '^(?P<remote_addr>\S+) .* (?P<status>\d+)$'
      - labels:
          remote_addr:
          status:
