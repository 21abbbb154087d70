# Five independent masters for development and tests, on 127.0.0.1:6401 to 6405.
#
#   docker compose up -d      or docker-compose up -d, or ./dev cluster up
#
# docs/compose-cluster.md explains the cluster and its tests. Every write is on disk before the server replies
# (appendfsync always), so a restarted server has forgotten nothing and votes again at once.
# REDLOCK_REDIS_IMAGE selects any Redis or Valkey image; both provide redis-server.
#
# There is no "version:" or "name:" because docker-compose 1.29 and Compose v2 both accept only this
# form. The project is named in .env instead.

x-node: &node
  image: ${REDLOCK_REDIS_IMAGE:-redis:8}
  # A new cluster cannot have forgotten a lease. A first key in each new volume tells clients so;
  # without it, the server would not vote until the longest lease is over. A server that loses its
  # volume later must wait for that time. So all servers share the volume "made", with a file for
  # each server that has had its first key. Do not copy this to where servers are made one by one, as
  # in Kubernetes. The key is in the file format of servers before version 7, which newer ones
  # convert. The image may have nothing but a shell.
  command:
    - sh
    - -c
    - |
      if (set -C && : >"/made/$$HOSTNAME") 2>/dev/null &&
        [ ! -e /data/appendonly.aof ] && [ ! -e /data/appendonlydir ]; then
        printf '*3\r\n$$3\r\nSET\r\n$$19\r\nredlock:incarnation\r\n$$8\r\nseed:1:1\r\n' >/data/appendonly.aof
        { chown "$$(stat -c %u:%g /data)" /data/appendonly.aof; } 2>/dev/null
      fi
      set -- redis-server --dir /data --appendonly yes --appendfsync always --save "" --protected-mode no ${REDLOCK_SERVER_OPTIONS:-}
      if command -v docker-entrypoint.sh >/dev/null; then
        set -- docker-entrypoint.sh "$$@"
      fi
      exec "$$@"
  restart: "no"
  stop_grace_period: 5s
  healthcheck:
    test: [CMD-SHELL, '[ "$$(redis-cli ping 2>/dev/null || valkey-cli ping)" = PONG ]']
    interval: 2s
    timeout: 5s
    retries: 15

services:
  node1:
    <<: *node
    container_name: libredlock-node1
    hostname: node1
    ports: ["127.0.0.1:6401:6379"]
    volumes: ["node1:/data", "made:/made"]
    networks: {libredlock-nodes: {ipv4_address: "${REDLOCK_SUBNET:-10.83.64}.11"}}
  node2:
    <<: *node
    container_name: libredlock-node2
    hostname: node2
    ports: ["127.0.0.1:6402:6379"]
    volumes: ["node2:/data", "made:/made"]
    networks: {libredlock-nodes: {ipv4_address: "${REDLOCK_SUBNET:-10.83.64}.12"}}
  node3:
    <<: *node
    container_name: libredlock-node3
    hostname: node3
    ports: ["127.0.0.1:6403:6379"]
    volumes: ["node3:/data", "made:/made"]
    networks: {libredlock-nodes: {ipv4_address: "${REDLOCK_SUBNET:-10.83.64}.13"}}
  node4:
    <<: *node
    container_name: libredlock-node4
    hostname: node4
    ports: ["127.0.0.1:6404:6379"]
    volumes: ["node4:/data", "made:/made"]
    networks: {libredlock-nodes: {ipv4_address: "${REDLOCK_SUBNET:-10.83.64}.14"}}
  node5:
    <<: *node
    container_name: libredlock-node5
    hostname: node5
    ports: ["127.0.0.1:6405:6379"]
    volumes: ["node5:/data", "made:/made"]
    networks: {libredlock-nodes: {ipv4_address: "${REDLOCK_SUBNET:-10.83.64}.15"}}

volumes:
  made:
  node1:
  node2:
  node3:
  node4:
  node5:

# The key equals the name because docker-compose 1.29 labels the network with its name, while Compose v2
# expects the key in that label.
networks:
  libredlock-nodes:
    name: libredlock-nodes
    driver: bridge
    ipam:
      config:
        - subnet: "${REDLOCK_SUBNET:-10.83.64}.0/24"
