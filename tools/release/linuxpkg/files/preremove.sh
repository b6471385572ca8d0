#!/bin/sh
# Arguments: Debian passes "remove" or "upgrade"; rpm passes how many versions stay.
set -e

# As in postinstall.sh.
permitted() {
  [ -x /usr/sbin/policy-rc.d ] || return 0
  /usr/sbin/policy-rc.d "$1" "$2" || [ $? != 101 ]
}

stop() { # unit, pattern of its instances
  if permitted "$1" stop; then
    systemctl stop "$2"
  else
    echo "policy-rc.d forbids a stop, so $1 continues if it is running. Stop it: systemctl stop '$2'"
  fi
}

case "$1" in
remove | 0)
  if command -v systemctl >/dev/null; then
    if [ -d /run/systemd/system ]; then
      stop synod-server.service synod-server
      stop synod-keeper@.service 'synod-keeper@*'
      stop synod-seat@.service 'synod-seat@*'
    fi
    systemctl --quiet disable synod-server synod-keeper@.service synod-seat@.service
  fi
  ;;
esac
