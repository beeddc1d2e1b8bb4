# Weir alone: the logs, errors and state of this host's containers, at http://127.0.0.1:12345/. See docs/compose.md.
#   ./init.sh && docker compose up --build -d
name: weir
services:
  weir:
    # Without a target, the legacy builder would also compile the image for a fleet's writers.
    build: {context: ../../.., target: weir, args: ["IMAGE_KIND=${IMAGE_KIND:-native}", MEMORY_CHECK]}
    image: weir
    hostname: ${HOST_NAME:?run ./init.sh first}
    env_file: .env # the token, and settings such as WEIR_NOTIFY_URL
    command:
      - run
      - --storage.path=/var/lib/weir
      - --server.http.listen-addr=0.0.0.0:12345
      - --store.enabled
      - --store.copy=${HISTORY:-7d}
      - --store.max-bytes=${HISTORY_SIZE:-1GiB}
    group_add: ["${DOCKER_GROUP:?run ./init.sh first}", "4"] # 4 is adm, which may read /var/log
    ports: ["127.0.0.1:12345:12345"]
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - /var/log:/var/log:ro
      - /:/rootfs:ro # for the checks of the host's disks
      - data:/var/lib/weir
    restart: unless-stopped
volumes:
  data:
