# Prints the results of objects.sh as a table in Markdown. Each line of the input has a system, a
# size in megabytes, a step, the name of a figure, and its value. A row is left out if its step has
# not run. The variables `sizes` and `fill_size` are the script's options.

BEGIN { FS = "\t"; MiB = 1048576 }

$3 == "note" { notes = notes "\n- " $5; next }
{ figures[$1, $2, $3 "." $4] = $5 }

# Returns a figure for the current size, or "" if it was not measured. The functions for arithmetic
# pass "" on.
function figure(side, name) {
  return (side, size, name) in figures ? figures[side, size, name] + 0 : ""
}
function anchor(name) { return figure("anchor", name) }
function etcd(name) { return figure("etcd", name) }
function over(a, b) { return a == "" || b == "" || b == 0 ? "" : a / b }
function plus(a, b) { return a == "" || b == "" ? "" : a + b }
function show(format, value) { return value == "" ? "" : sprintf(format, value) }
function mib(bytes) { return show("%.0f MiB", over(bytes, MiB)) }
function at_most(value, bound) {
  return value == "" || bound == "" ? "" : value <= bound ? "yes" : "**no**"
}
function at_least(value, bound) { return at_most(bound, value) }
function size_name(megabytes) { return megabytes % 1000 ? megabytes " MB" : megabytes / 1000 " GB" }

function row(what, ours, theirs, ratio, target, reached) {
  if (ours theirs == "") return
  printf "| %s | %s | %s | %s | %s | %s | %s |\n", what, size_name(size), ours, theirs,
         show("%.2f", ratio), target, reached
}

function ratio_of(name) { return over(anchor(name), etcd(name)) }

function compare(what, name, format, target, reached) {
  row(what, show(format, anchor(name)), show(format, etcd(name)), ratio_of(name), target, reached)
}

function errors(side, step) {
  return show("%d", figure(side, step ".refused")) show(" + %d", figure(side, step ".failed"))
}

function error_row(what, step, target) {
  row(what, errors("anchor", step), errors("etcd", step), "", target,
      target == "" ? "" : at_most(plus(anchor(step ".refused"), anchor(step ".failed")), 0))
}

function cpu_text(side) {
  return show("%.0f µs", figure(side, "update.servers_us")) \
         show(" (%.0f in the kernel)", figure(side, "update.kernel_us"))
}

function speed_rows() {
  compare("updates a second", "update.rate", "%.0f", "ratio at least 4",
          at_least(ratio_of("update.rate"), 4))
  compare("p99", "update.p99_ms", "%.1f ms", "ratio at most 0.25",
          at_most(ratio_of("update.p99_ms"), 0.25))
  compare("slowest update", "update.max_ms", "%.0f ms")
  error_row("refusals + other errors", "update", "none")
  error_row("refusals + other errors while the cluster was filled", "create")
  row("CPU time of the three servers for an update", cpu_text("anchor"), cpu_text("etcd"),
      ratio_of("update.servers_us"))
  compare("CPU time of the generator for an update", "update.generator_us", "%.0f µs")
  row("time measured", show("%.0f s", anchor("update.seconds")),
      show("%.0f s", etcd("update.seconds")))
  row("fewest snapshots of a server in that time", anchor("update.snapshots"), "", "",
      "at least 2", at_least(anchor("update.snapshots"), 2))
}

# Values that are overwritten during the longest save of a snapshot stay in memory until its end.
function memory_bound(state, overwritten) {
  if (state == "") return ""
  return 1.3 * state + 256 * MiB + (overwritten < state ? overwritten : state)
}

function bounded_row(what, name, bound) {
  row(what, mib(anchor(name)), mib(etcd(name)), ratio_of(name),
      bound == "" ? "" : "at most " mib(bound), at_most(anchor(name), bound))
}

function resource_rows(state, overwritten) {
  state = anchor("update.state_bytes")
  overwritten = anchor("update.snapshot_seconds") * anchor("update.rate") * 10240
  compare("bytes written by a server for each byte of an update", "update.amplification", "%.2f",
          "at most 2.6",
          anchor("update.snapshots") < 2 ? "" : at_most(anchor("update.amplification"), 2.6))
  row("peak of data and history", mib(state))
  row("longest log", mib(anchor("update.log_bytes")))
  row("longest save of a snapshot", show("%.1f s", anchor("update.snapshot_seconds")))
  bounded_row("peak anonymous memory", "update.memory_bytes", memory_bound(state, overwritten))
  bounded_row("peak disk space", "update.disk_bytes", state == "" ? "" : 4 * state + 1024 * MiB)
}

function restart_rows(worst, ratio, state) {
  worst = anchor("crash.during_snapshot")
  compare("restart after `kill -9`" (worst ? ", anchor at its worst moment" : ""),
          "restart.seconds", "%.2f s", "ratio below 1",
          worst ? at_most(ratio_of("restart.seconds"), 1) : "")
  if (anchor("restart.seconds") != "" && !worst) {
    notes = notes "\n- No server was seen saving a snapshot within the time limit, so the restart" \
            " was not at the worst moment."
  }
  row("log at the kill", mib(anchor("crash.log_bytes")))
  ratio = over(anchor("restart.seconds"), anchor("reload.seconds"))
  row("restart from a fresh snapshot; ratio: the restart above to this one",
      show("%.2f s", anchor("reload.seconds")), "", ratio, "ratio at most 3",
      worst ? at_most(ratio, 3) : "")
  row("log in that restart", mib(anchor("reload.log_bytes")))
  state = anchor("crash.state_bytes")
  if (anchor("update.state_bytes") > state) state = anchor("update.state_bytes")
  bounded_row("peak anonymous memory in the restart", "restart.memory_bytes",
              memory_bound(state, 0))
}

function join_rows(joined, ratio) {
  if (anchor("join.rate") == "") return
  joined = anchor("join.seconds") != ""
  row("a fourth member joins at " anchor("join.rate") " updates a second: time until it votes",
      joined ? show("%.1f s", anchor("join.seconds")) : "over the time limit", "", "", "it votes",
      at_least(joined, 1))
  row("snapshots sent to it", anchor("join.snapshots"), "", "", "at most 1",
      at_most(anchor("join.snapshots"), 1))
  error_row("refusals + other errors in the join", "join", "none")
  ratio = over(anchor("join.during_p99_ms"), anchor("join.before_p99_ms"))
  row("p99 before and during the join",
      show("%.1f ms", anchor("join.before_p99_ms")) show(", %.1f ms", anchor("join.during_p99_ms")),
      "", ratio, "ratio at most 2", at_most(ratio, 2))
}

function growth_row(small, large, ours, theirs) {
  size = small
  ours = anchor("update.rate")
  theirs = etcd("update.rate")
  size = large
  ours = over(anchor("update.rate"), ours)
  row("share of the rate at " size_name(small), show("%.2f", ours),
      show("%.2f", over(etcd("update.rate"), theirs)), "", "at least 0.8", at_least(ours, 0.8))
}

function fill_rows(ratio, tenth, rates) {
  size = fill_size
  if (anchor("fill.seconds") == "") return
  ratio = over(anchor("fill.rate_10"), anchor("fill.rate_1"))
  row("one server is filled: objects a second in the first and the last tenth",
      sprintf("%.0f, %.0f", anchor("fill.rate_1"), anchor("fill.rate_10")), "", ratio,
      "ratio at least 0.8", at_least(ratio, 0.8))
  row("time, and bytes written for each byte",
      sprintf("%.0f s, %.2f", anchor("fill.seconds"), anchor("fill.amplification")))
  row("peak anonymous memory and disk space",
      mib(anchor("fill.memory_bytes")) ", " mib(anchor("fill.disk_bytes")))
  row("CPU time of the server and of the generator for an object",
      sprintf("%.0f µs, %.0f µs", anchor("fill.servers_us"), anchor("fill.generator_us")))
  error_row("refusals + other errors", "fill")
  for (tenth = 1; tenth <= 10; ++tenth) rates = rates sprintf(" %.0f", anchor("fill.rate_" tenth))
  notes = notes "\n- Objects a second in each tenth of the fill:" rates "."
}

END {
  print "| | data | anchor | etcd | ratio | to reach | reached |"
  print "|---|--:|--:|--:|--:|---|---|"
  count = split(sizes, all_sizes, " ")
  for (i = 1; i <= count; ++i) {
    size = all_sizes[i]
    speed_rows()
    if (i > 1) growth_row(all_sizes[1], size)
    resource_rows()
    restart_rows()
    join_rows()
  }
  fill_rows()
  print notes
}
