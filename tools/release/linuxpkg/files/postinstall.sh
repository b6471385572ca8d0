#!/bin/sh
# Arguments: Debian passes "configure" and the earlier version; rpm passes how many
# versions are installed now.
#
# After a failure, Debian runs the script again. So each step can be repeated.
set -e
data=/var/lib/synod/server
stopped=/run/synod-server.upgrade # exists while a server that ran before the upgrade is stopped

case "$1" in
configure | [1-9]*) ;;
*) exit 0 ;;
esac

# permitted UNIT ACTION asks policy-rc.d, with which an administrator on Debian forbids packages to start and stop
# services. deb-systemd-invoke asks it too, but would not start a disabled server again that this script has stopped.
permitted() {
  [ -x /usr/sbin/policy-rc.d ] || return 0
  /usr/sbin/policy-rc.d "$1" "$2" || [ $? != 101 ]
}

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  # Not the seats: hosts that upgrade at the same time would lose the quorum.
  if permitted synod-keeper@.service restart; then
    systemctl try-restart 'synod-keeper@*' || echo "A keeper did not start. Read its log: journalctl -u 'synod-keeper@*'" >&2
  else
    echo "policy-rc.d forbids a restart, so running keepers keep the earlier binary. Restart them: systemctl try-restart 'synod-keeper@*'"
  fi
  if [ -e /dev/sev-guest ] || [ -e /dev/sev ]; then # apply the new rules. Containers have no udev
    { udevadm control --reload && udevadm trigger --settle --sysname-match=sev-guest --sysname-match=sev; } || true
  fi
  case "$(systemctl show --property ActiveState --value synod-server)" in
  inactive | failed) ;;
  *)
    if permitted synod-server.service stop && permitted synod-server.service start; then
      : >$stopped
      systemctl stop synod-server
    else
      echo "policy-rc.d forbids a restart, so the server keeps the earlier binary. Restart it: systemctl restart synod-server"
    fi
    ;;
  esac
fi

fail() {
  cat >&2 <<TEXT
The server's files of release 0.2.0 cannot be copied to $copy.
If the server was running, it is stopped now. Solve the problem, for example a full disk.
Then repeat the installation: dpkg --configure synod, or dnf reinstall with the same file.
TEXT
  exit 1
}

# The server copies its store before it updates it. But it moves these files of 0.2.0 into the
# store without a copy, and a rollback needs them. They can also be from a package that was removed.
earlier=
for file in $data/alerts.json $data/notifications.json $data/votes.json; do
  [ ! -e "$file" ] || earlier="$earlier $file"
done

# The server's user must not choose what root reads or overwrites: only root can write to the
# directory of the copy, and links are not followed.
if [ -n "$earlier" ]; then
  copy=/var/lib/synod/before-upgrade-$(date -u +%Y%m%dT%H%M%SZ)
  mkdir -m 700 "$copy" || fail
  for file in $earlier; do
    cp -p --no-dereference "$file" "$copy" || { rm -rf "$copy"; fail; }
  done
  chown synod:synod "$copy"
  echo "The server's files of release 0.2.0, for a rollback: $copy"
fi

if [ -e $stopped ]; then
  if permitted synod-server.service start; then
    systemctl start synod-server || echo "The server did not start. Read its log: journalctl -u synod-server" >&2
  else
    echo "policy-rc.d forbids a start, so the server stays stopped. Start it: systemctl start synod-server"
  fi
  rm $stopped
fi

case "$1:$2" in
configure: | 1:)
  cat <<TEXT
Start the managed service:  systemctl enable --now synod-server
Then sign in to its portal:  synod portal --data $data
TEXT
  ;;
*)
  # The nodes continue with their binary.
  echo "Running nodes keep the earlier binary. Replace them: synod upgrade start --help"
  if [ -n "$(ls -A /var/lib/synod-seat)" ]; then
    echo "Seats are not restarted. One with virtual nodes moves to the new binary when members have allowed it."
  fi
  ;;
esac
