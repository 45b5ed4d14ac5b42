#!/bin/sh
# Stores the lease record of `duckduckgoose run --elector script:FILE` in etcd 3.4 or later. Set
# ETCDCTL_ENDPOINTS, ETCDCTL_CACERT and similar variables in the environment.
#
# etcd keeps every old revision until it is compacted, and rejects all writes once its quota is
# full. Start etcd with --auto-compaction-retention=1h, unless something else compacts it.
key=/duckduckgoose/$DUCK_NAME new=$3
limit=$((${DUCK_TIMEOUT_MS:-6000} * 9 / 10)) # Leave etcdctl time to report an error.
# etcdctl rejects an option whose variable is also set. The other two would change its output.
unset ETCDCTL_COMMAND_TIMEOUT ETCDCTL_WRITE_OUT ETCDCTL_HEX
export ETCDCTL_API=3

# etcdctl's last line only says "context deadline exceeded". The cause is in the JSON before it.
call() {
  { error=$(etcdctl --command-timeout="${limit}ms" "$@" 2>&1 >&3); } 3>&1 && return
  cause=$(printf '%s\n' "$error" | sed -n 's/\\"//g; s/.*"error":"\([^"]*\)".*/\1/p' | tail -n 1)
  cause=$(printf %s "${cause:-$error}" | tr '\n' ' ' | sed 's/.* desc = //')
  case $cause in
  *TransientFailure) cause='cannot connect; check the address, port and certificates' ;;
  esac
  printf 'etcd at %s (ETCDCTL_ENDPOINTS): %s\n' "${ETCDCTL_ENDPOINTS:-127.0.0.1:2379}" "$cause" >&2
  return 1
}
put_if() { printf '%s\n\nput %s %s\n\n\n' "$1" "$key" "$new" | call txn; }

case $1 in
read) call get --print-value-only "$key" ;;
swap)
  # The old value can be arbitrary text, and etcdctl needs it quoted. The dot preserves a trailing
  # newline.
  old=$(printf %s. "$2" | sed -e ':a' -e '$!{N;ba' -e '}' -e 's/[\\"]/\\&/g' -e 's/\n/\\n/g')
  [ -n "$2" ] || put_if "create(\"$key\") = \"0\"" || exit
  put_if "value(\"$key\") = \"${old%.}\""
  ;;
watch) exec etcdctl watch "$key" ;;
esac
