# shellcheck shell=bash
# The common functions of the scripts in this folder. Source it first: it sets strict mode and goes
# to the root of the repository.

set -euo pipefail
shopt -s inherit_errexit
unset CDPATH                           # With it `cd` prints a line.
unset CFLAGS CPPFLAGS CXXFLAGS LDFLAGS # CMake would take these into the program.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"

say() { printf '%s\n' "$*" >&2; }

die() {
  say "${0##*/}: $*"
  exit 1
}

# A command that ran with sudo before may have left files here that this user may not change. The
# list of `sudo cmake --install` is in nobody's way.
foreign=$(find build -maxdepth 2 ! -writable ! -name install_manifest.txt -print -quit \
  2>/dev/null) || true
if [[ $foreign ]]; then
  die "$foreign belongs to $(stat -c %U "$foreign"); type: sudo chown -R $(id -un) '$root/build'"
fi

# How many jobs can run at once: one for each core, but at most one for every 1.5 GiB of free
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
  # Under another name, the manifest is not regenerated first, which would end a dry run.
  ninja -n -f <(echo 'include build.ninja') "$@" 2>/dev/null |
    sed -n 's/^.* Building CXX object //p' | while read -r object; do
    bytes=$(sed -n 's/^#include "\(.*\)"$/\1/p' "${object%.o}" 2>/dev/null |
      xargs -r -d '\n' cat | wc -c) || true
    echo "$((bytes + 20000)) $object"
  done
)

# Reads the output of a build, and reports each tenth of it: show_progress PRESET TARGET...
# Counting steps would mislead, because some take a hundred times as long as others.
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

# Differs as soon as somebody else has configured build/PRESET: by hand, in an editor, or before the
# folder was moved.
fingerprint() { { pwd -P && cat CMakePresets.json "build/$1/CMakeCache.txt"; } 2>&1 | sha256sum; }

# Whether `configure` was the last to configure build/PRESET, and succeeded.
is_configured() { [[ $(tail -n 1 "build/$1/configured" 2>/dev/null) == "$(fingerprint "$1")" ]]; }

# Deletes what was compiled with other versions of the compilers and libraries. Debian's files are
# older than our objects even after an upgrade, so Ninja does not notice it.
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

# configure PRESET [-DNAME=VALUE...]: CMake keeps each variable that an earlier command has set. So
# this begins with an empty cache, unless it has filled the cache itself, with the same settings.
configure() {
  local mark=build/$1/configured fresh=(--fresh)
  if is_configured "$1" && [[ $(head -n 1 "$mark") == "$*" ]]; then fresh=(); fi
  rm -f "$mark"
  forget_other_versions "$1"
  cmake --preset "$@" -G "$(generator)" "${fresh[@]}" || return
  printf '%s\n' "$*" "$(fingerprint "$1")" >"$mark"
}

# Two builds in one folder would break each other, so the second one waits for the first. This is
# for a subshell, which unlocks the folder when it ends.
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

# A warning of the user's compiler must not stop the user's build.
for_users=(-DDDG_WERROR=OFF -DDDG_ALL_TESTS=OFF)

# build_programs PRESET TARGET...: builds programs for users, without the packages that the tests
# need. Tests that are configured stay so, because a scripts/test in another terminal may be about
# to run them.
build_programs() {
  local preset=$1 log=build/logs/programs.log
  shift
  mkdir -p build/logs
  say 'building the program (some minutes the first time) ...'
  if ! (
    lock "$preset" || exit
    forget_other_versions "$preset"
    is_configured "$preset" || configure "$preset" "${for_users[@]}" -DDDG_TESTS=OFF || exit
    cmake --build --preset "$preset" --parallel "$(jobs_that_fit)" --target "$@"
  ) 2>&1 | tee "$log" | show_progress "$preset" "$@"; then
    tail -n 40 "$log" >&2
    die "the build failed; all of its output lies in $log"
  fi
}
