# Three servers. Other services of this file reach them with CONSUL_HTTP_ADDR=consul-server-1:8500.
x-server: &server
  build: {context: ../.., dockerfile: packaging/docker/Dockerfile}
  restart: unless-stopped
  environment:
    CONSUL_LOCAL_CONFIG: >-
      {"server": true, "bootstrap_expect": 3, "client_addr": "0.0.0.0", "ports": {"grpc": 8502}, "ui_config": {"enabled": true},
      "retry_join": ["consul-server-1", "consul-server-2", "consul-server-3"], "retry_interval": "2s"}
  healthcheck: {test: [CMD, consul, operator, raft, list-peers], interval: 5s}

services:
  consul-server-1:
    <<: *server
    command: agent -node=consul-server-1
    volumes: ["consul-data-1:/consul/data"]
    # For this machine only: there is no access control.
    ports: ["127.0.0.1:8500:8500", "127.0.0.1:8502:8502", "127.0.0.1:8600:8600/tcp", "127.0.0.1:8600:8600/udp"]
  consul-server-2:
    <<: *server
    command: agent -node=consul-server-2
    volumes: ["consul-data-2:/consul/data"]
  consul-server-3:
    <<: *server
    command: agent -node=consul-server-3
    volumes: ["consul-data-3:/consul/data"]

volumes: {consul-data-1: {}, consul-data-2: {}, consul-data-3: {}}
