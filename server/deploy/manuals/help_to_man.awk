# Turns the output of --help into the man page `page`, and prints the verbs that it lists.
# Also takes the variables `name`, `version` and `date`.

function emit(line) { print line > page }

function escaped(text) {
  gsub(/\\/, "\\e", text)
  gsub(/-/, "\\-", text)
  gsub(/'/, "\\(aq", text)
  gsub(/~/, "\\(ti", text)
  return (text ~ /^\./ ? "\\&" : "") text
}

function enter(title) {
  if (title != section) emit(".SH " title)
  section = title
}

function tag(term,    flags) {
  if (section == "VERBS") {
    print term
    return "\\fB" escaped(name "-" term) "\\fR(1)"
  }
  if (section == "ARGUMENTS") return "\\fI" escaped(term) "\\fR"
  if (section == "EXAMPLES") return "\\fB" escaped(term) "\\fR"
  match(term, /^[^ ]+/)
  flags = substr(term, 1, RLENGTH)
  gsub(/,/, ", ", flags)
  return "\\fB" escaped(flags) "\\fI" escaped(substr(term, RLENGTH + 1)) "\\fR"
}

# Returns the column at which the description of this row begins. Only one space precedes it if
# the term fills its column. A long example may have a space there too, but is followed by an
# argument instead of three words.
function description_column(    column) {
  if (match($0, /[^ ]  +/)) return RSTART + RLENGTH
  column = section == "EXAMPLES" ? 46 : 31
  if (substr($0, column - 1) ~ /^ [a-z][a-z:;,']* [a-z][^ ]* [a-z]/) return column
  return length($0) + 1
}

NR == 1 {
  sub("^" name ": ", "")
  emit(".TH " escaped(toupper(name)) " 1 " date " \"" version "\" \"anchor manual\"\n.nh\n.ad l")
  enter("NAME")
  emit(escaped(name " - " $0))
  next
}

sub(/^Usage: /, "") {
  enter("SYNOPSIS")
  match($0, /^[a-z -]+/)
  emit("\\fB" escaped(substr($0, 1, RLENGTH)) "\\fR" escaped(substr($0, RLENGTH + 1)))
  next
}

/^$/ { next }
/^Positionals:$/ { enter("ARGUMENTS"); next }
/^Options:$/ { enter("OPTIONS"); next }
/^Examples:$/ { enter("EXAMPLES"); next }
/^[A-Z].* options:$/ { enter("OPTIONS"); emit(".SS " substr($0, 1, length($0) - 1)); next }

/^[A-Z].*:$/ {
  enter("VERBS")
  # Only the program's own page has several groups of verbs.
  if (name == "anchorctl") emit(".SS " substr($0, 1, length($0) - 1))
  next
}

sub(/^   +/, "") { emit(escaped($0)); next }

/^  / {
  start = description_column()
  term = substr($0, 3, start - 3)
  sub(/ +$/, "", term)
  emit(".TP\n" tag(term))
  if (start <= length($0)) emit(escaped(substr($0, start)))
  next
}

sub(/^Exit codes:/, "") || exit_codes ~ /;$/ { exit_codes = exit_codes $0; next }

{
  if (section == "NOTES") emit(".PP")
  enter("NOTES")
  emit(escaped($0))
}

END {
  sub(/\.$/, "", exit_codes)
  count = split(exit_codes, codes, ";")
  for (i = 1; i <= count; ++i) {
    enter("EXIT STATUS")
    match(codes[i], /[0-9]+ /)
    emit(".TP\n.B " (codes[i] + 0) "\n" escaped(substr(codes[i], RSTART + RLENGTH)))
  }
  if (name == "anchor") exit
  enter("SEE ALSO")
  parent = name
  if (!sub(/-[a-z]+$/, "", parent)) parent = "anchor"
  emit(".BR " escaped(parent) " (1)")
}
