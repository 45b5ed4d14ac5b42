# Three replicas of an application serve, and one of them is the leader. The application asks for holds over HTTP; see
# docs/containers.md. The services a, b and c are the nodes, and each has a runner and a replica in its network.
# Fill in the value marked REPLACE, check the port and path of your application, then run as root:
#
#   mkdir secret
#   docker run --rm --user 0 --volume "$PWD/secret:/new:z" duckduckgoose secret /new/secret
#   chown 65532 secret/secret
#   docker compose up --detach

x-node: &node
  image: duckduckgoose
  restart: always
  stop_grace_period: 10s
  environment: {DUCK_JOIN: "a:4001,b:4001,c:4001", DUCK_EXPECT: "3"}

# Asks for the service `mail`. The leader hands over if --health fails, and a replica can become the leader only while
# --ready passes.
x-runner: &runner
  image: duckduckgoose
  restart: always
  stop_grace_period: 10s
  healthcheck: {disable: true}  # The image's check is for a node.

x-application: &application
  image: "REPLACE: your image"
  restart: always
  stop_grace_period: 30s  # Must cover your longest call (WORK_MS) or whole batch, and the rest of the shutdown.

services:
  # Three named services instead of `replicas: 3`, because each node needs a stable name and its own volume.
  # `hostname` puts that name in /etc/hosts, so that the runner's checks do not depend on DNS.
  a: {<<: *node, hostname: a, ports: ["8081:8080"], volumes: ["data-a:/data", "./secret:/etc/duckduckgoose:ro,z"]}
  b: {<<: *node, hostname: b, ports: ["8082:8080"], volumes: ["data-b:/data", "./secret:/etc/duckduckgoose:ro,z"]}
  c: {<<: *node, hostname: c, ports: ["8083:8080"], volumes: ["data-c:/data", "./secret:/etc/duckduckgoose:ro,z"]}

  # A runner finds its node's socket in the node's volume. Keep the node's name in both checks: a restarted node gets a
  # new network, and 127.0.0.1 would still respond in the old one, where the replica cannot ask for holds.
  runner-a:
    <<: *runner
    network_mode: "service:a"
    volumes: ["data-a:/data"]
    command: run --name=mail --health=http://a:8080/healthz --ready=http://a:8080/healthz --health-interval=1s
  runner-b:
    <<: *runner
    network_mode: "service:b"
    volumes: ["data-b:/data"]
    command: run --name=mail --health=http://b:8080/healthz --ready=http://b:8080/healthz --health-interval=1s
  runner-c:
    <<: *runner
    network_mode: "service:c"
    volumes: ["data-c:/data"]
    command: run --name=mail --health=http://c:8080/healthz --ready=http://c:8080/healthz --health-interval=1s

  application-a: {<<: *application, network_mode: "service:a"}
  application-b: {<<: *application, network_mode: "service:b"}
  application-c: {<<: *application, network_mode: "service:c"}

# Keep these volumes. A node that loses its data comes back as a new node.
volumes: {data-a: {}, data-b: {}, data-c: {}}
