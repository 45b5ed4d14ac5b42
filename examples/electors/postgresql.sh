#!/bin/sh
# Stores the lease record of `duckduckgoose run --elector script:FILE` in PostgreSQL. Set PGHOST,
# PGUSER, PGPASSFILE and similar variables in the environment. PGHOST can be a comma-separated list
# of servers. Any standby must be synchronous. Run this statement once to create the table:
table='CREATE TABLE duckduckgoose (name text PRIMARY KEY, record text NOT NULL)'

case $1 in
read) sql="SELECT record FROM duckduckgoose WHERE name = :'name'" ;;
swap)
  sql="UPDATE duckduckgoose SET record = :'new' WHERE name = :'name' AND record = :'old'"
  [ -n "$2" ] || sql="INSERT INTO duckduckgoose VALUES (:'name', :'new')
    ON CONFLICT (name) DO UPDATE SET record = :'new' WHERE duckduckgoose.record = ''"
  ;;
*) exit 0 ;;
esac
old=$2 new=$3
limit=$((${DUCK_TIMEOUT_MS:-6000} * 9 / 10)) # Leave this script time to report an error.

# While the standby is down, one write waits for it and keeps the row locked. That write must never
# be cancelled, because it would become visible and then be lost in a failover, so psql never gets
# SIGINT. All later calls give up after lock_timeout, because the server does not notice that their
# psql was killed.
# Joining the statements with \; sends them as one message and one transaction. A machine that dies
# between them therefore holds no lock, and a connection pool retains none of these settings.
sql="SET LOCAL lock_timeout = $((limit / 3)) \\; SET LOCAL synchronous_commit = on \\; $sql"
# This timeout applies to each address of a host, and to each host in a service file. The minimum in
# libpq is 2 s.
export PGCONNECT_TIMEOUT="${PGCONNECT_TIMEOUT:-$(((limit + 1999) / 2000))}"
export PGAPPNAME="${PGAPPNAME:-duckduckgoose}"

# ask MILLISECONDS: runs the query and exits the script, unless this server is unreachable.
ask() {
  { error=$(printf '%s\n' "$sql" | timeout "$(($1 / 1000)).$(printf %03d $(($1 % 1000)))" \
    psql -XqAtw -v ON_ERROR_STOP=1 -v VERBOSITY=terse -v name="$DUCK_NAME" -v old="$old" \
    -v new="$new" 2>&1 >&3); } 3>&1 && exit
  code=$?
  standby='the synchronous standby might be down; see pg_stat_replication'
  case $code:$error in
  124:*) error="no response from ${PGHOST:-${PGHOSTADDR:-the server}} in $1 ms${new:+: $standby}" ;;
  3:*'lock timeout'*) error="the lease record is locked by another session: $standby" ;;
  3:*'"duckduckgoose" does not exist'*) error="table not found in this database; run: $table" ;;
  esac
  printf '%s\n' "$(printf %s "$error" | tr -s '\n\t' '  ')" >&2
  [ "$code" != 3 ] || exit 3
}

# Give each listed server a share of the time, even if a short --lease leaves less than 2 s.
hosts=$PGHOST addresses=$PGHOSTADDR ports=$PGPORT
others=$(($(printf %s "${hosts:-$addresses}" | tr -cd , | wc -c)))
[ "$others" = 0 ] || export PGTARGETSESSIONATTRS="${PGTARGETSESSIONATTRS:-read-write}"
part=$((limit / (others + 1)))
while [ "$others" -gt 0 ]; do
  export PGHOST="${hosts%%,*}" PGHOSTADDR="${addresses%%,*}" PGPORT="${ports%%,*}"
  ask "$part"
  hosts=${hosts#*,} addresses=${addresses#*,} ports=${ports#*,} others=$((others - 1))
  export PGHOST="$hosts" PGHOSTADDR="$addresses" PGPORT="$ports"
done
ask "$limit"
exit "$code"
