# A demo cluster of three servers on one machine: docker compose -f deploy/compose.yaml up
# The servers have a private network, so they run without certificates. n1 creates the cluster.
# Before storing anything important, give it --join n2:7400,n3:7400, or it will create a second
# cluster if it loses its volume.
x-node: &node
  build: ..
  restart: on-failure
  stop_grace_period: 45s
services:
  n1:
    <<: *node
    command: [server, --data, /data, --name, n1, --listen, "0.0.0.0:7400", --advertise, n1, --insecure]
    volumes: ["n1:/data"]
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7402:7402"]
  n2:
    <<: *node
    command: [server, --data, /data, --name, n2, --listen, "0.0.0.0:7400", --advertise, n2, --insecure, --join, "n1:7400"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    command: [server, --data, /data, --name, n3, --listen, "0.0.0.0:7400", --advertise, n3, --insecure, --join, "n1:7400"]
    volumes: ["n3:/data"]
volumes:
  n1:
  n2:
  n3:
