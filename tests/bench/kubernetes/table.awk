# Prints the results of kubernetes.sh as a table in Markdown. Each line of the input has a
# column's title, the name of a figure, and its value. The ratios compare the first column with the
# others.

BEGIN { FS = "\t"; MiB = 1048576 }

$2 == "note" { notes = notes "\n- " $3; next }
$2 == "column" { titles[++columns] = $1; next }
{ figures[columns, $2] = $3 }

function row(what, name, format, unit, i, line) {
  for (i = 1; i <= columns; ++i) {
    line = line " " ((i, name) in figures ? sprintf(format, figures[i, name] / unit) : "") " |"
  }
  for (i = 2; i <= columns; ++i) {
    if ((1, name) in figures && (i, name) in figures && figures[i, name] > 0) {
      line = line sprintf(" %.2f", figures[1, name] / figures[i, name])
    }
    line = line " |"
  }
  print "| " what " |" line
}

END {
  for (i = 1; i <= columns; ++i) header = header " " titles[i] " |"
  for (i = 2; i <= columns; ++i) header = header " ratio to " titles[i] " |"
  for (i = 1; i < 2 * columns; ++i) rule = rule "--:|"
  print "| |" header "\n|---|" rule
  row("writes a second", "rate", "%.0f", 1)
  row("the servers' CPU time for a write", "servers_us", "%.0f µs", 1)
  row("peak resident memory", "resident_bytes", "%.0f MiB", MiB)
  row("peak anonymous memory", "anonymous_bytes", "%.0f MiB", MiB)
  row("peak disk space", "disk_bytes", "%.0f MiB", MiB)
  row("the file `reserve`", "reserve_bytes", "%.0f MiB", MiB)
  row("peak disk space without that file", "unreserved_bytes", "%.0f MiB", MiB)
  row("bytes that reach the device, for each byte and server", "amplification", "%.2f", 1)
  row("restart after `kill -9`", "seconds", "%.2f s", 1)
  row("listing everything", "list_seconds", "%.2f s", 1)
  row("keys and values at the end", "data_bytes", "%.0f MB", 1e6)
  row("the generator's CPU time for a write", "generator_us", "%.0f µs", 1)
  print notes
}
