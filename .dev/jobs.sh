#!/usr/bin/env bash
# jobs.sh [--batch-files] [ROOT]: prints how many compilers may run at once: one for each core, as
# far as the memory of the machine and of this control group allows. With --batch-files, prints the
# most files that one compiler gets. Tests put other /proc and /sys below ROOT.
set -euo pipefail
printed='jobs'
[[ ${1:-} != --batch-files ]] || { printed=batch_files && shift; }
root=${1:-}

bytes=$((1024 * $(awk '/^MemTotal/ { print $2 }' "$root/proc/meminfo")))
while IFS=: read -r _ controllers group; do
  group+=/
  while [[ $group == */* ]]; do
    group=${group%/*}
    for file in "$root/sys/fs/cgroup/$controllers$group"/memory.{max,limit_in_bytes}; do
      [[ -r $file && $(<"$file") =~ ^[0-9]{1,18}$ ]] || continue
      ((bytes <= BASH_REMATCH[0])) || bytes=${BASH_REMATCH[0]}
    done
  done
done < <(cat "$root/proc/self/cgroup" 2>/dev/null)

# A batch of 80 files needs about 2.5 GiB, and one of 160 files twice as much.
jobs=$((bytes / (2560 << 20)))
cores=$(nproc)
jobs=$((jobs < 1 ? 1 : jobs < cores ? jobs : cores))

# Each batch repeats some work of the others, so there are only enough to keep the compilers busy.
batch_files=$((jobs > 16 ? 20 : 320 / jobs))
fitting=$((bytes / jobs < 5 << 30 ? 80 : 160))
((batch_files <= fitting)) || batch_files=$fitting
echo "${!printed}"
