#!/bin/sh
# Keeps a cloud provider's floating IP routed to this machine. Run it as the command of a service,
# so that it runs only on the active machine. docs/virtual-ip.md has the recipe.
#
#   floating-ip.sh --id-from WHO WHERE ROUTE
#   floating-ip.sh ID WHERE ROUTE
#
# WHO, WHERE and ROUTE are shell commands. WHO prints the ID of this machine, WHERE prints the ID of
# the machine that the address is routed to, and ROUTE routes the address to this machine.
#
# Variables, in seconds: POLL_INTERVAL, CALL_TIMEOUT (for each command) and REPORT_AFTER.
here=$1 who=
if [ "$1" = --id-from ]; then
  here='' who=$2
  shift
fi
if [ $# != 3 ] || [ -z "$1" ] || [ -z "$2" ] || [ -z "$3" ] || [ -z "$DUCK_NAME" ]; then
  echo "usage: $0 {--id-from WHO | ID} WHERE ROUTE, as the command of a service" >&2
  exit 2
fi
where=$2 route=$3
interval=${POLL_INTERVAL:-5} limit=${CALL_TIMEOUT:-60} patience=${REPORT_AFTER:-60}
port=${DUCK_PORT:-4001}

# check NAME VALUE PATTERN EXPECTED
check() {
  printf '%s' "$2" | tr '\n' ' ' | grep -Eqx "$3" && return
  printf 'invalid %s "%s": expected %s\n' "$1" "$2" "$4" >&2
  exit 2
}
# sleep(1) and timeout(1) also accept a fraction and a unit.
duration='(0*[1-9][0-9]*(\.[0-9]*)?|0*\.0*[1-9][0-9]*)[smhd]?'
check POLL_INTERVAL "$interval" "$duration" "a positive number of seconds, such as 5"
check CALL_TIMEOUT "$limit" "$duration" "a positive number of seconds, such as 60"
check REPORT_AFTER "$patience" '[0-9]{1,9}' "a whole number of seconds without a unit, such as 60"
check DUCK_PORT "$port" '0*[1-9][0-9]{0,4}' "a port number, such as 4001"

now() { cut -d. -f1 /proc/uptime; }
# timeout(1) leads a process group, but the one from uutils, as in Ubuntu 26.04, kills only its own
# child. Any other process would keep the output pipe open, or change the route much later.
call() {
  timeout -s KILL "$limit" sh -c "$1" &
  wait $! && return
  kill -KILL "-$!" 2>/dev/null
  return 1
}

# Failing would stop or move the service, which does not help while the API is down. Instead, start
# a runner for a second service that is never ready, so that `status --all` and the alerts report it
# as not running. That runner must not inherit this service's settings. Unless it is root, it needs
# one of the directories below for its files.
report() {
  echo "$1" >&2
  [ $(($(now) - confirmed)) -ge "$patience" ] || return
  [ -n "$reporter" ] && kill -0 "$reporter" 2>/dev/null && return
  runtime=${XDG_RUNTIME_DIR:-${RUNTIME_DIRECTORY%%:*}}
  env -i PATH="$PATH" DUCK_PORT="$port" ${runtime:+"XDG_RUNTIME_DIR=$runtime"} \
    ${HOME:+"HOME=$HOME"} ${DUCK_DATA:+"DUCK_DATA=$DUCK_DATA"} \
    duckduckgoose run --name "$DUCK_NAME-route" --contain sweep --ready false -- true &
  reporter=$!
}

confirmed=$(now) reporter=
# Keep polling after a success, because the provider might still carry out an earlier call from the
# previous machine.
while :; do
  [ -n "$here" ] || here=$(call "$who") || here=
  if [ -z "$here" ]; then
    report "cannot look up the ID of this machine; retrying"
  elif ! target=$(call "$where"); then
    report "cannot look up the route of $DUCK_NAME; retrying"
  elif [ "$target" != "$here" ]; then
    report "changing the route of $DUCK_NAME from ${target:-nowhere} to $here"
    call "$route" || echo "cannot change the route of $DUCK_NAME; retrying" >&2
  else
    [ -z "$reporter" ] || kill "$reporter"
    confirmed=$(now) reporter=
  fi
  sleep "$interval"
done
