# shellcheck shell=bash
# Runs and counts the steps of scripts/test and scripts/nightly. Source this file after lib.sh. Only
# the final result goes to stdout; all other output goes to stderr and build/logs/.

logs=build/logs
label=
mkdir -p "$logs"
started=$SECONDS
passed=0
failed=0
failed_steps=()
skips=() # One line for each skipped test: tests/support/skips.py explains how tests report them.

# Adds a step's results to the totals, and prints its output if it failed:
# count STEP PASSED FAILED SECONDS LOG
count() {
  passed=$((passed + $2))
  failed=$((failed + $3))
  say "$1: $2 passed, $3 failed, $4 s"
  if (($3 > 0)); then
    failed_steps+=("$1")
    grep -vE '^ *[0-9]+/[0-9]+ Test .* Passed |^ +Start ' "$5" | tail -n 400 >&2
    say "$1 failed; see $5 for the full output"
  fi
}

# Counts a step that passes, fails or is skipped as a whole: count_step NAME EXIT-CODE SECONDS
count_step() {
  local log=$logs/$1.log before=${#skips[@]} is_skipped
  mapfile -t -O "$before" skips < <(sed -n "s/^SKIPPED /$1 /p" "$log")
  is_skipped=$(($2 == 77 && ${#skips[@]} > before))
  count "$1" $(($2 == 0)) $(($2 != 0 && !is_skipped)) "$3" "$log"
  return "$2"
}

# Runs one command and counts it: step NAME COMMAND...
step() {
  local name=$1 begin=$SECONDS status=0
  shift
  say "$name ..."
  "$@" >"$logs/$name.log" 2>&1 || status=$?
  count_step "$name" "$status" $((SECONDS - begin))
}

# Runs steps sequentially in the background. Each is given as "NAME COMMAND ARGUMENT...", and
# finish() waits for it. These steps are CPU-bound while the tests running alongside mostly wait, so
# the steps get only idle CPU time.
begin_beside() {
  set -m # A separate process group lets us kill all the steps together.
  coproc steps {
    chrt --idle --pid 0 "$BASHPID" || renice -n 19 "$BASHPID" >/dev/null
    export DDG_SKIP_BOOTSTRAP=1 # sudo cannot prompt for a password in the background.
    local words step begin status
    for words in "$@"; do
      read -ra step <<<"$words"
      begin=$SECONDS
      status=0
      "${step[@]:1}" >"$logs/${step[0]}.log" 2>&1 </dev/null || status=$?
      echo "${step[0]} $status $((SECONDS - begin))"
    done
  }
  set +m
  # shellcheck disable=SC2064  # expand the process ID now
  trap "kill -- -$! 2>/dev/null || true" EXIT
  steps_group=$!
  exec {finished}<&"${steps[0]}" # bash closes the original when the coprocess exits.
}

# Waits for the next step of begin_beside(), which must be NAME, and counts it: finish NAME
finish() {
  local name status seconds process
  say "$1 ..."
  # The tests have finished, so restore normal priority: on a busy machine, idle-priority steps
  # would never finish. Only root can do this.
  for process in $(pgrep --pgroup "$steps_group"); do
    chrt --all-tasks --other --pid 0 "$process" 2>/dev/null || true
  done
  read -r -u "$finished" name status seconds
  [[ $name == "$1" ]] || die "expected step $1 to finish next, but got $name"
  count_step "$name" "$status" "$seconds"
}

# Runs the tests of one build and counts each: [label=LABEL] tests PRESET [CTEST-ARGUMENT...]
tests() {
  local preset=$1 name=tests-$1${label:+-$label} begin=$SECONDS status=0 good=0 bad=0
  local log=$logs/$name.log results=$PWD/$logs/$name.xml
  shift
  say "$name ..."
  rm -f "$results"
  # By default, run more tests than there are cores, because many of them mostly wait.
  ctest --preset "$preset" --parallel $((4 * $(nproc))) ${label:+--label-regex "$label"} \
    --no-tests=error --output-junit "$results" --test-output-size-passed 10000000 "$@" \
    >"$log" 2>&1 || status=$?
  if python3 -B scripts/tally.py "$results" >"$results.tally" 2>>"$log"; then
    { read -r good bad && mapfile -t -O "${#skips[@]}" skips; } <"$results.tally"
  else
    status=1
  fi
  # ctest also fails if it finds no tests or cannot start one. Count that as one failure.
  if ((status != 0 && bad == 0)); then bad=1; fi
  count "$name" "$good" "$bad" $((SECONDS - begin)) "$log"
}

# Prints the /proc links of processes whose executable or working directory is under build/.
in_build() { find /proc/[0-9]*/exe /proc/[0-9]*/cwd -lname "$(pwd -P)/build/*" 2>/dev/null; }
were_in_build=$(in_build) || true

# Fails if a test left a process running.
nothing_left_running() {
  local link process test left=0
  while read -r link; do
    if [[ $'\n'$were_in_build$'\n' == *$'\n'"$link"$'\n'* ]]; then continue; fi
    process=$(dirname "$link")
    test=$(sed -zn 's/^DDG_TEST=//p' "$process/environ" | tr -d '\0') || true
    echo "left behind by ${test:-a test in $(readlink "$process/cwd")}:" \
      "$link $(tr '\0' ' ' <"$process/cmdline")"
    left=1
  done < <(in_build)
  return "$left"
}

# Splits random simulator runs across the cores: worlds chaos|nodes SEEDS FROM [--names]
worlds() {
  local command=$1 seeds=$2 from=$3 workers worker share pids=() status=0
  workers=$(nproc)
  share=$(((seeds + workers - 1) / workers))
  for ((worker = 0; worker < workers; ++worker)); do
    build/release/duckduckgoose-sim "$command" --seeds "$share" --from $((from + worker * share)) \
      "${@:4}" &
    pids+=($!)
  done
  for worker in "${pids[@]}"; do wait "$worker" || status=1; done
  return "$status"
}

# Turns every skip that matches no pattern in FILE into a failure: forbid_skips_except FILE
forbid_skips_except() {
  local skip pattern patterns kept=()
  mapfile -t patterns < <(grep -vE '^(#|$)' "$1")
  for skip in "${skips[@]}"; do
    for pattern in "${patterns[@]}"; do
      # shellcheck disable=SC2053  # The pattern has wildcards.
      if [[ $skip == $pattern ]]; then
        kept+=("$skip")
        continue 2
      fi
    done
    say "unexpected skip (not listed in $1): $skip"
    failed=$((failed + 1))
    failed_steps+=("${skip%% *}")
  done
  skips=("${kept[@]}")
}

# Repeats the lines of a step's log that name a failure, because CI systems often show only the end
# of the output: recap_failure STEP
recap_failure() {
  local failure='^(FAIL|ERROR): |^[[:alnum:].]+(Error|Expired): |^\[  FAILED  \]'
  failure+='|\*\*\*(Failed|Timeout|Exception)'
  grep -asE --max-count 8 "$failure" "$logs/$1.log" | cut -c 1-300 | sed "s/^/$1: /" >&2 || true
}

# Lists the skips and failures, and prints the result as the last line. Fails if a test failed.
conclude() {
  local name result="$passed passed, $failed failed"
  say "finished in $((SECONDS - started)) s${failed_steps[*]:+; failed: ${failed_steps[*]}}"
  if ((${#skips[@]} > 0)); then
    printf 'skipped: %s\n' "${skips[@]}" | sort >&2
    say 'To run a skipped test, provide what it needs and run this command again: use sudo for' \
      "root, and \`scripts/bootstrap nightly\` to install the missing programs."
    result+=", ${#skips[@]} skipped"
  fi
  for name in "${failed_steps[@]}"; do recap_failure "$name"; done
  echo "$result"
  ((failed == 0))
}
