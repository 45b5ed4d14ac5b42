# shellcheck shell=bash
# Functions shared by the scripts in this directory. Source this file first: it enables strict mode
# and changes to the repository root.

set -euo pipefail
shopt -s inherit_errexit
unset CDPATH                           # If it is set, `cd` prints the directory.
unset CFLAGS CPPFLAGS CXXFLAGS LDFLAGS # CMake would apply these to the build.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"

say() { printf '%s\n' "$*" >&2; }

die() {
  say "${0##*/}: $*"
  exit 1
}

# An earlier command run with sudo might have left files that this user cannot modify. The manifest
# written by `sudo cmake --install` is harmless.
foreign=$(find build -maxdepth 2 ! -writable ! -name install_manifest.txt -print -quit \
  2>/dev/null) || true
if [[ $foreign ]]; then
  die "$foreign belongs to $(stat -c %U "$foreign"); run: sudo chown -R $(id -un) '$root/build'"
fi

# Prints the number of parallel build jobs: one per core, but at most one per 1.5 GiB of free
# memory, because the largest file needs 1 GiB to compile.
jobs_that_fit() {
  local cores kib_free by_memory
  cores=$(nproc)
  kib_free=$(awk '/^MemAvailable:/ {print $2}' /proc/meminfo)
  by_memory=$((kib_free / 1572864))
  if ((by_memory < 1)); then by_memory=1; fi
  echo $((cores < by_memory ? cores : by_memory))
}

generator() { if command -v ninja >/dev/null; then echo Ninja; else echo 'Unix Makefiles'; fi; }

# Prints the cost and name of each object that Ninja still has to compile. The cost is the size of
# the sources, plus an allowance for the headers: pending_objects PRESET TARGET...
pending_objects() (
  cd "build/$1" || exit
  shift
  # Including the manifest from another file stops Ninja from regenerating it, which would end the
  # dry run.
  ninja -n -f <(echo 'include build.ninja') "$@" 2>/dev/null |
    sed -n 's/^.* Building CXX object //p' | while read -r object; do
    bytes=$(sed -n 's/^#include "\(.*\)"$/\1/p' "${object%.o}" 2>/dev/null |
      xargs -r -d '\n' cat | wc -c) || true
    echo "$((bytes + 20000)) $object"
  done
)

# Reads the build output and reports progress every 10%: show_progress PRESET TARGET...
# Counting steps would be misleading, because some take a hundred times as long as others.
show_progress() {
  local line cost object began total=0 built=0 percent=0 shown=0 left
  local -A costs
  while IFS= read -r line; do
    if [[ $line == \[* && -z ${began-} ]]; then
      began=$SECONDS
      while read -r cost object; do
        costs[$object]=$cost
        total=$((total + cost))
      done < <(pending_objects "$@")
    fi
    if [[ $line =~ ^\[\ *([0-9]+)%\] ]]; then # from Make
      percent=${BASH_REMATCH[1]}
    elif [[ $line == *' Building CXX object '* ]] && ((total > 0)); then
      built=$((built + ${costs[${line##* }]-0}))
      percent=$((100 * built / total))
    fi
    if ((percent / 10 > shown / 10 && percent < 100)); then
      left=$(((SECONDS - began) * (100 - percent) / percent))
      say "  $percent % built after $SECONDS s, about $((left / 10 * 10 + 10)) s left"
      shown=$percent
    fi
  done
}

# Changes whenever build/PRESET is configured by anything else, such as by hand or by an editor, and
# when the directory is moved.
fingerprint() { { pwd -P && cat CMakePresets.json "build/$1/CMakeCache.txt"; } 2>&1 | sha256sum; }

# Succeeds if build/PRESET was last configured by `configure`, without errors.
is_configured() { [[ $(tail -n 1 "build/$1/configured" 2>/dev/null) == "$(fingerprint "$1")" ]]; }

# Deletes objects that were built with other compiler or library versions. Ninja does not notice an
# upgrade, because Debian's files still have older timestamps than our objects.
forget_other_versions() {
  local build=build/$1 versions
  versions=$(dpkg-query --show 'g++*' 'clang-*' 'lib*-dev' 2>/dev/null | sha256sum) || true
  if [[ -e $build/versions && $(<"$build/versions") != "$versions" ]]; then
    find "$build" -type f ! -path "$build/sysroot/*" \
      \( -name '*.o' -o -name '*.a' -o -name '*.gch' -o -name '*.pch' \) -delete
  fi
  mkdir -p "$build"
  echo "$versions" >"$build/versions"
}

# configure PRESET [-DNAME=VALUE...]: CMake remembers variables from earlier runs, so this starts
# with an empty cache unless it created the current cache itself, with the same settings.
configure() {
  local mark=build/$1/configured fresh=(--fresh)
  if is_configured "$1" && [[ $(head -n 1 "$mark") == "$*" ]]; then fresh=(); fi
  rm -f "$mark"
  forget_other_versions "$1"
  cmake --preset "$@" -G "$(generator)" "${fresh[@]}" || return
  printf '%s\n' "$*" "$(fingerprint "$1")" >"$mark"
}

# Concurrent builds in one directory would corrupt each other, so the second waits for the first.
# Call this in a subshell: the lock is released when the subshell exits.
lock() {
  mkdir -p build
  exec {lock}>"build/$1.lock"
  if flock --nonblock "$lock"; then return; fi
  say "waiting for another build in build/$1 ..."
  flock "$lock"
}

# Configures and builds one preset: build_preset PRESET [-DNAME=VALUE | TARGET...]
build_preset() (
  preset=$1 settings=() targets=()
  shift
  for it in "$@"; do
    if [[ $it == -D* ]]; then settings+=("$it"); else targets+=(--target "$it"); fi
  done
  lock "$preset" || exit
  configure "$preset" "${settings[@]}" || exit
  cmake --build --preset "$preset" --parallel "$(jobs_that_fit)" "${targets[@]}"
)

# A warning from a user's compiler must not fail their build.
for_users=(-DDDG_WERROR=OFF -DDDG_ALL_TESTS=OFF)

# build_programs PRESET TARGET...: builds the shipped binaries, without requiring the test
# dependencies. If tests are already configured they stay enabled, because scripts/test in another
# terminal might be about to run them.
build_programs() {
  local preset=$1 log=build/logs/programs.log
  shift
  mkdir -p build/logs
  say 'building duckduckgoose (the first build takes a few minutes) ...'
  if ! (
    lock "$preset" || exit
    forget_other_versions "$preset"
    is_configured "$preset" || configure "$preset" "${for_users[@]}" -DDDG_TESTS=OFF || exit
    cmake --build --preset "$preset" --parallel "$(jobs_that_fit)" --target "$@"
  ) 2>&1 | tee "$log" | show_progress "$preset" "$@"; then
    tail -n 40 "$log" >&2
    die "the build failed; see $log for the full output"
  fi
}
