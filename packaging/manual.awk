# Converts the output of `duckduckgoose COMMAND --help` to a manual page; see man(7).
# Variables: name ("duckduckgoose-status"), summary.

function plain(text) {
  gsub(/\\/, "\\e", text)
  gsub(/-/, "\\-", text)
  gsub(/'/, "\\(aq", text)
  gsub(/`/, "\\(ga", text)
  gsub(/~/, "\\(ti", text)
  gsub(/docs\/[a-z0-9.\/-]+\.md/, "/usr/share/doc/duckduckgoose/&", text)
  return (text ~ /^\./ ? "\\&" : "") text
}

function start_section(title) {
  if (title == section) return
  if (section == "EXAMPLES") print ".fi"
  section = title
  print ".SH " title
  if (section == "EXAMPLES") print ".nf"
}

BEGIN {
  print ".TH " plain(toupper(name)) " 1"
  print ".nh\n.ad l"  # Hyphenation would split options and paths.
  print ".SH NAME\n" plain(name " - " summary) "\n.SH SYNOPSIS"
}

/^Usage: |^       duckduckgoose/ { print ".B " plain(substr($0, 8)) "\n.br"; next }

# A blank line only separates two blocks. What it turns into depends on the line that follows it.
/^$/ {
  if (section == "") start_section("DESCRIPTION")
  else after_blank = 1
  next
}

# A group, such as "Status commands:", becomes a subsection of COMMANDS or OPTIONS.
after_blank && /^([A-Z][A-Za-z ]* (commands|options)|Options|Examples|Exit codes):$/ {
  sub(/:$/, "")
  is_group = / (commands|options)$/
  start_section(toupper(is_group ? $NF : $0))
  if (is_group) print ".SS " plain($0)
  after_blank = 0
  next
}

section == "EXAMPLES" {
  if (after_blank) print ".sp"
  print plain(substr($0, 3))
  after_blank = 0
  next
}

# "  status [NODE]  Show ...": a term, with its description on the same line or below it.
/^  [^ ]/ {
  end = match($0, /[^ ]   */) ? RSTART : length($0)
  print ".TP\n.B " plain(substr($0, 3, end - 2))
  $0 = substr($0, end + 1)
  after_blank = 0
}

after_blank { print ".PP"; after_blank = 0 }
/^ +(Default|Environment): / { print ".br" }
/[^ ]/ { sub(/^ +/, ""); print plain($0) }

END {
  start_section("SEE ALSO")
  print plain("/usr/share/doc/duckduckgoose/docs/README.md is the index of the manual.")
}
