#!/usr/bin/env bash
# Makes all files that are installed with the program: manual pages, completions, pages, examples
# and the unit for systemd.
#
#   texts.sh FOLDER PREFIX PROGRAM...
#
# FOLDER gets them as they will lie below PREFIX. PROGRAM may be several words, to run it by an
# emulator.
set -euo pipefail
shopt -s inherit_errexit

folder=$1 prefix=${2%/} program=("${@:3}")
doc=share/doc/duckduckgoose
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# put PATH: makes a file of standard input. The sources name the pages as they lie below /usr.
put() {
  local text
  text=$(cat)
  mkdir -p "$folder/${1%/*}"
  printf '%s\n' "${text//"/usr/$doc"/"$prefix/$doc"}" >"$folder/$1"
}

# put_unit PATH FILE: makes a file for systemd, which names the program, too.
put_unit() {
  local text path
  text=$(<"$2")
  # A blank would end the path, and % has a meaning.
  path=${prefix//%/%%}
  path=${path// /\\x20}
  put "$1" <<<"${text//"/usr/bin/duckduckgoose"/"$path/bin/duckduckgoose"}"
}

# manual_page NAME SUMMARY [COMMAND]
manual_page() {
  "${program[@]}" "${@:3}" --help | awk -v name="$1" -v summary="$2" -f packaging/manual.awk |
    put "share/man/man1/$1.1"
}

for file in README.md CHANGELOG.md SECURITY.md docs/*.md; do
  awk -v page="$file" -f packaging/page.awk "$file" | put "$doc/$file"
done
put "$doc/copyright" <LICENSE
for file in packaging/*.yml; do put "$doc/examples/${file##*/}" <"$file"; done
for file in run.conf vip.conf; do put_unit "$doc/examples/$file" "packaging/$file"; done
for file in duckduckgoose.service duckduckgoose@.service; do
  put_unit "lib/systemd/system/$file" "packaging/$file"
done

# systemd calls the program to read names.d: systemd.generator(7).
mkdir "$folder/lib/systemd/system-generators"
ln -s ../../../bin/duckduckgoose "$folder/lib/systemd/system-generators"

# Only the zsh of Debian's packages looks into the first folder, and only in /usr.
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
