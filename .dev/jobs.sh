#!/usr/bin/env bash
# jobs.sh [ROOT]: prints how many compilers may run at once: one for each core, as far as the memory
# of the machine and of this control group allows. Tests put other /proc and /sys below ROOT.
set -euo pipefail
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

# A large batch needs about 2.5 GiB.
jobs=$((bytes / (2560 << 20)))
cores=$(nproc)
echo $((jobs < 1 ? 1 : jobs < cores ? jobs : cores))
