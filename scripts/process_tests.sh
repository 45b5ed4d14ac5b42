# shellcheck shell=bash
# Selects tests from tests/process_tests.txt. Source this file after lib.sh. scripts/nightly also
# defines $scale, $day and $all_faults for that list, and scripts/release defines $rounds.

# shellcheck disable=SC2034  # The list uses these variables.
declare program=build/release/duckduckgoose packages=build/release/package \
  worker=build/release/tests/faults/worker \
  wire_frames_tool=build/release/tests/unit/wire/wire_frames_tool

# Calls `FUNCTION NAME TAGS COMMAND...` for each test with this tag: for_each_test TAG FUNCTION
for_each_test() {
  local lines line name tags text words prefix
  mapfile -t lines < <(sed -z 's/#[^\n]*//g; s/\\\n//g' tests/process_tests.txt)
  for line in "${lines[@]}"; do
    read -r name tags text <<<"$line"
    [[ ,$tags, == *,$1,* ]] || continue
    eval "words=($text)"
    prefix=()
    if [[ ${words[0]} == *=* ]]; then prefix=(env "${words[0]}") words=("${words[@]:1}"); fi
    "$2" "$name" "$tags" "${prefix[@]}" python3 -B -m "tests.${words[0]}" "${words[@]:1}"
  done
}
