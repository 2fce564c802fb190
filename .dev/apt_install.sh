#!/usr/bin/env bash
# apt_install.sh 'SERVICE...' PACKAGE...: installs Debian's packages without starting any service,
# and disables the named services, so that the next boot does not start them either. Needs root.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
read -ra services <<<"$1"
readonly policy=/usr/sbin/policy-rc.d original=/usr/sbin/policy-rc.d.before-anchor

restore_policy() {
  ! grep -qs ANCHOR_INSTALLS "$policy" || rm "$policy"
  [[ ! -e $original && ! -L $original ]] || mv "$original" "$policy"
}

finish() {
  local service
  restore_policy
  for service in "${services[@]}"; do
    [[ ! -x /etc/init.d/$service ]] || update-rc.d "$service" disable
    rm -f "/etc/systemd/system/multi-user.target.wants/$service.service"
  done
}

# Only one installation at a time replaces the policy.
exec {lock}</usr/sbin
flock "$lock"
restore_policy
trap finish EXIT

# Debian's packages ask this program before they start a service. It refuses only for this
# installation, and so does no harm if it stays behind after a crash.
[[ ! -e $policy && ! -L $policy ]] || mv "$policy" "$original"
install --mode 755 /dev/stdin "$policy" <<END
#!/bin/sh
[ -z "\$ANCHOR_INSTALLS" ] || exit 101
[ ! -x $original ] || exec $original "\$@"
END

apt-get update -qq
ANCHOR_INSTALLS=1 DEBIAN_FRONTEND=noninteractive \
  apt-get install -y -qq --no-install-recommends "${@:2}"
