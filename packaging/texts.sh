#!/usr/bin/env bash
# Generates the files that are installed with the binary: manual pages, shell completions,
# documentation, examples and systemd units.
#
#   texts.sh FOLDER PREFIX PROGRAM...
#
# The files are written to FOLDER in the layout that they will have under PREFIX. PROGRAM can be
# several words, so that it can run in an emulator.
set -euo pipefail
shopt -s inherit_errexit

folder=$1 prefix=${2%/} program=("${@:3}")
doc=share/doc/duckduckgoose
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# put PATH: writes standard input to a file, replacing /usr with PREFIX in documentation paths.
put() {
  local text
  text=$(cat)
  mkdir -p "$folder/${1%/*}"
  printf '%s\n' "${text//"/usr/$doc"/"$prefix/$doc"}" >"$folder/$1"
}

# put_unit PATH FILE: writes a systemd unit or drop-in, and also adjusts the path of the binary.
put_unit() {
  local text path
  text=$(<"$2")
  # systemd would split the path at a space, and treat % as a specifier.
  path=${prefix//%/%%}
  path=${path// /\\x20}
  put "$1" <<<"${text//"/usr/bin/duckduckgoose"/"$path/bin/duckduckgoose"}"
}

# manual_page NAME SUMMARY [COMMAND]
manual_page() {
  "${program[@]}" "${@:3}" --help | awk -v name="$1" -v summary="$2" -f packaging/manual.awk |
    put "share/man/man1/$1.1"
}

for file in README.md CHANGELOG.md SECURITY.md docs/*.md docs/*/*.md; do
  awk -v page="$file" -f packaging/page.awk "$file" | put "$doc/$file"
done
put "$doc/copyright" <LICENSE
for file in packaging/*.yml; do put "$doc/examples/${file##*/}" <"$file"; done
for file in run.conf vip.conf; do put_unit "$doc/examples/$file" "packaging/$file"; done
for file in duckduckgoose.service duckduckgoose@.service; do
  put_unit "lib/systemd/system/$file" "packaging/$file"
done

# systemd runs the binary as a generator to read names.d; see systemd.generator(7).
mkdir "$folder/lib/systemd/system-generators"
ln -s ../../../bin/duckduckgoose "$folder/lib/systemd/system-generators"

# Only Debian's zsh searches vendor-completions, and only under /usr.
if [[ $prefix == /usr ]]; then zsh=vendor-completions; else zsh=site-functions; fi
"${program[@]}" completion bash | put share/bash-completion/completions/duckduckgoose
"${program[@]}" completion zsh | put "share/zsh/$zsh/_duckduckgoose"
"${program[@]}" completion fish | put share/fish/vendor_completions.d/duckduckgoose.fish

# A group of commands extends to the next unindented line, so a blank line cannot end the list.
commands=$("${program[@]}" -h | awk -F '   *' '
  /^[^ ]/ { on = /^Commands|commands:$/ }
  on && /^  [a-z]/ { sub(/ .*/, "", $2); print $2 "\t" $3; ++found }
  END { if (!found) { print "texts.sh: the help lists no commands" >"/dev/stderr"; exit 1 } }')
manual_page duckduckgoose 'leader election and automatic failover for Linux'
while IFS=$'\t' read -r command summary; do
  manual_page "duckduckgoose-$command" "$summary" "$command"
done <<<"$commands"
gzip -9n "$folder"/share/man/man1/*.1
