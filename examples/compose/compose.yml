# Three replicas of ../library/worker.py, each with its own node. One replica sends the mail. See README.md.
name: duckduckgoose-example

x-node: &node
  image: duckduckgoose-example-node
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 10s
  environment:
    DUCK_JOIN: a:4001,b:4001,c:4001
    DUCK_EXPECT: "3"
    DUCK_LOG_LEVEL: warn  # Keeps the mail easy to see. The default, info, also logs each election.
    DUCK_LOG_FORMAT: terminal
  depends_on: {secret: {condition: service_completed_successfully}}

# The library finds its node's socket in the node's volume, and must run as the node's user.
x-application: &application
  image: duckduckgoose-example-application
  pull_policy: never
  restart: unless-stopped
  user: "65532"
  stop_grace_period: 30s  # Must cover your longest piece of work.
  environment: {DUCK_DATA: /data}

services:
  a: {<<: *node, ports: ["127.0.0.1:4101:4001"], volumes: ["data-a:/data", "setup:/etc/duckduckgoose:ro"]}
  b: {<<: *node, ports: ["127.0.0.1:4102:4001"], volumes: ["data-b:/data", "setup:/etc/duckduckgoose:ro"]}
  c: {<<: *node, ports: ["127.0.0.1:4103:4001"], volumes: ["data-c:/data", "setup:/etc/duckduckgoose:ro"]}

  application-a: {<<: *application, depends_on: [a], volumes: ["data-a:/data"]}
  application-b: {<<: *application, depends_on: [b], volumes: ["data-b:/data"]}
  application-c: {<<: *application, depends_on: [c], volumes: ["data-c:/data"]}

  # These two services build the images, generate the shared secret unless it exists, and exit. The node's image has no
  # shell for that test, so the first service passes the binary to the second.
  binary:
    build: ../..
    image: duckduckgoose-example-node
    pull_policy: never
    command: copy-to /data
    volumes: ["setup:/data"]
  secret:
    build: {context: ../.., dockerfile: examples/compose/Dockerfile}
    image: duckduckgoose-example-application
    pull_policy: never
    user: "65532"
    entrypoint: [sh, -c, "test -e /data/secret || /data/duckduckgoose secret /data/secret >/dev/null"]
    volumes: ["setup:/data"]
    depends_on: {binary: {condition: service_completed_successfully}}

volumes: {data-a: {}, data-b: {}, data-c: {}, setup: {}}
