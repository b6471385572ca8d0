#!/bin/sh
# Arguments: Debian passes "remove" or "purge"; rpm passes how many versions stay.
set -e
case "$1" in
remove | purge | 0)
  [ ! -d /run/systemd/system ] || systemctl daemon-reload
  if [ -d /var/lib/synod ]; then
    cat <<TEXT
Synod's ledgers and keys stay in /var/lib/synod. To delete them for good: rm -r /var/lib/synod
TEXT
  fi
  if [ -n "$(ls -A /var/lib/synod-keeper 2>/dev/null)" ]; then
    echo "The keepers' keys stay in /var/lib/synod-keeper. To end a delegation: synod keeper revoke"
  fi
  if [ -n "$(ls -A /var/lib/synod-seat 2>/dev/null)" ]; then
    echo "The seats' keys and ledgers stay in /var/lib/synod-seat. Each service lacks a node until its seat runs again, or members remove it."
  fi
  nodes=$(find /proc -maxdepth 1 -name '[1-9]*' -user synod 2>/dev/null | wc -l)
  if [ "$nodes" -gt 0 ]; then
    cat <<TEXT
Nodes are still running ($nodes processes of the user synod). A stopped node cannot return to its service. To stop them: pkill -u synod
TEXT
  fi
  ;;
esac
