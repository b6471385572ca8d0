#!/bin/sh
# Makes the users that own the files. It also works in a root without a running systemd.
set -e

add_user() { # name, comment
  id -u "$1" >/dev/null 2>&1 && return
  group=--user-group
  if getent group "$1" >/dev/null; then
    group="--gid $1"
  fi
  # shellcheck disable=SC2086 # two words
  useradd --system $group --no-create-home --home-dir "/var/lib/$1" --shell /usr/sbin/nologin --comment "$2" "$1"
}

add_user synod "Synod services"
add_user synod-keeper "Synod keepers"
add_user synod-seat "Synod seats"

# The server opens /dev/kvm. SupplementaryGroups in its unit would not hold for synod server doctor,
# and would fail the unit where udev has not made the group.
if getent group kvm >/dev/null; then
  usermod --append --groups kvm synod || echo "Nodes in virtual machines need the user synod in the group kvm. Add it yourself." >&2
fi
