# Three replicas of an application serve, and one of them is the leader. The application asks for holds over HTTP.
# Each container runs a node, a runner and one replica. Your image needs `sh`, the duckduckgoose binary and a /data that
# its user owns; see docs/containers.md. Fill in the two values marked REPLACE, check the port and path of your
# application, then run as root:
#
#   mkdir -m 755 secret
#   docker run --rm --user 0 --volume "$PWD/secret:/new:z" duckduckgoose secret /new/secret
#   chown "$(docker compose run --rm -T --entrypoint id a -u)" secret/secret
#   docker compose up --detach

x-replica: &replica
  image: "REPLACE: your image"
  # The script below replaces the image's ENTRYPOINT, so begin the command with that entry point, if there is one.
  command: "REPLACE: your command"
  environment: &environment
    DUCK_JOIN: a:4001,b:4001,c:4001
    DUCK_EXPECT: "3"
    DUCK_DATA: /data
  restart: always
  init: true
  stop_signal: SIGTERM  # The script would not forward an image's own STOPSIGNAL.
  stop_grace_period: 30s  # Must cover your longest call (WORK_MS) or whole batch, the rest of the shutdown, and 5 s.
  entrypoint:  # Compose turns each $$ into one dollar sign.
    - sh
    - -c
    - |
      start_node() { duckduckgoose & node=$$!; }
      # The runner asks for the service `mail`. The leader hands over if --health fails, and a replica can become the
      # leader only while --ready passes.
      start_runner() {
        url=http://127.0.0.1:8080/healthz
        duckduckgoose run --name=mail --health=$$url --ready=$$url --health-interval=1s $$priority & runner=$$!
      }
      is_running() { kill -0 $$1 2>/dev/null; }
      stop() { kill $$1 2>/dev/null; wait $$1; }
      # A node or runner that has exited is restarted, so that the application keeps serving. A configuration error,
      # such as an unreadable secret or a missing binary, stops the container instead.
      needs_restart() {
        is_running $$1 && return 1
        wait $$1; code=$$?
        case $$code in 2 | 74 | 77 | 78 | 126 | 127) error=$$code stopping=yes; return 1 ;; esac
      }

      # After a crash of the application, prefer the other replicas, or two broken ones could keep taking turns.
      crashed=$$DUCK_DATA/application-crashed priority=
      [ -s "$$crashed" ] && priority=--priority=50 && true >"$$crashed"

      application= error= stopping=
      trap stopping=yes TERM INT
      # Forward the signals that reload an application. They would otherwise kill this shell, and the container with it.
      for signal in HUP USR1 USR2; do trap "kill -s $$signal \$$application 2>/dev/null" $$signal; done
      start_node; start_runner
      "$$@" & application=$$!
      # sh cannot wait for the first of several processes, so poll. A node must be back before the lease expires.
      while sleep 0.25; [ -z "$$stopping" ] && is_running $$application; do
        needs_restart $$node && start_node
        needs_restart $$runner && start_runner
      done

      [ -n "$$stopping" ] || echo yes >"$$crashed"

      # The application needs the runner and the node to finish its batch, and the runner needs the node to hand over.
      trap '' TERM INT HUP USR1 USR2
      stop $$application; code=$$?
      stop $$runner
      sleep 1  # The node can hand over only after the last hold has expired. Otherwise, the lease must expire.
      stop $$node
      exit $${error:-$$code}
    - sh

# Three named services instead of `replicas: 3`, because each node needs a stable name and its own volume.
services:
  a: {<<: *replica, hostname: a, ports: ["8081:8080"], volumes: ["data-a:/data", "./secret:/etc/duckduckgoose:ro,z"]}
  b: {<<: *replica, hostname: b, ports: ["8082:8080"], volumes: ["data-b:/data", "./secret:/etc/duckduckgoose:ro,z"]}
  c: {<<: *replica, hostname: c, ports: ["8083:8080"], volumes: ["data-c:/data", "./secret:/etc/duckduckgoose:ro,z"]}

# Keep these volumes. A node that loses its data comes back as a new node.
volumes: {data-a: {}, data-b: {}, data-c: {}}
