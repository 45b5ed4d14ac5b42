# Adapts a Markdown page for /usr/share/doc/duckduckgoose. Drops the comments meant for tests, and
# corrects links to files that are installed under a different path. Links to files that are not
# installed become plain text, and images are removed.
# Variable: page ("README.md", "docs/services.md", "docs/internals/safety.md").

# Returns a link's target relative to the installed page, or "" if the file is not installed.
function installed(link, path, up) {
  if (link ~ /^#|:\/\//) return link
  up = page
  sub(/[^\/]*$/, "", up)
  path = up link
  gsub(/[^\/]+/, "..", up)
  sub(/#.*/, "", path)
  # Resolves each "..", so that the path is relative to the root of the repository.
  while (sub(/[^\/.]+\/\.\.\//, "", path)) continue
  if (path ~ /^(docs\/.*|README|CHANGELOG|SECURITY)\.md$/) return link
  if (path == "LICENSE") return up "copyright"
  if (path ~ /^packaging\/[^\/]*\.(conf|yml)$/) return up "examples/" substr(path, 11)
  return ""
}

/^<!--.*-->$/ { next }
{ text = text $0 "\n" }

END {
  # A link can span two lines.
  while (match(text, /\[[^][]*\]\([^()]*\)/)) {
    link = substr(text, RSTART, RLENGTH)
    middle = index(link, "](")
    words = substr(link, 2, middle - 2)
    target = substr(link, middle + 2, length(link) - middle - 2)
    to = installed(target)
    gsub(/^(\.\.\/)*|#.*/, "", target)
    before = substr(text, 1, RSTART - 1)
    if (to != "") words = "[" words "](" to ")"
    else if (sub(/!$/, "", before)) words = ""  # an image
    else if (index(words, target) == 0) words = words " (`" target "` in the source tree)"
    printf "%s%s", before, words
    text = substr(text, RSTART + RLENGTH)
  }
  printf "%s", text
}
