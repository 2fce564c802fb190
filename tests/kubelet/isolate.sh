#!/usr/bin/env bash
# isolate.sh COMMAND...: runs the command for at most an hour as root of a new user namespace. It
# has no privilege outside, so a kubelet cannot change the machine's settings. Its network has no
# route out, and all its processes and mounts end with it.
#
# The pods need several users, and only root may map more than one.
set -euo pipefail
readonly first_id=1900000000

skip() {
  echo "skipped: $1" >&2
  exit 77
}

((EUID == 0)) || skip "mapping the users of the test's namespace needs root"
unshare --user true || skip "this machine allows no user namespaces"

# This process keeps the namespace alive until the script ends and closes its input.
coproc holder { exec unshare --user sh -c 'echo $$; read -r _'; }
read -r pid <&"${holder[0]}"
for map in uid_map gid_map; do
  echo "0 $first_id 65536" >"/proc/$pid/$map" || skip "cannot map 65536 ids from $first_id on"
done

# unshare ignores the usual signals while it waits, and passes SIGKILL on.
nsenter --user --target "$pid" --setuid 0 --setgid 0 env -i HOME=/run PATH=/usr/sbin:/usr/bin:/bin \
  setpriv --pdeathsig KILL timeout --foreground --signal KILL 1h setpriv --pdeathsig KILL \
  unshare --net --mount --ipc --uts --pid --mount-proc --kill-child "$@" &
trap 'kill -KILL $! 2>/dev/null; exit 130' INT TERM HUP
wait $!
