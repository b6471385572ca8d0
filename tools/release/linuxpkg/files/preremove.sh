#!/bin/sh
# Arguments: Debian passes "remove" or "upgrade"; rpm passes how many versions stay.
set -e
case "$1" in
remove | 0)
  if command -v systemctl >/dev/null; then
    [ ! -d /run/systemd/system ] || systemctl stop synod-server 'synod-keeper@*' 'synod-seat@*'
    systemctl --quiet disable synod-server synod-keeper@.service synod-seat@.service
  fi
  ;;
esac
