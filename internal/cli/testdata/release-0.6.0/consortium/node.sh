#!/usr/bin/env bash
# Runs a node of the synod in PATH, whose virtual evidence has the digest of this file. So the join policy
# of the stored ledgers allows the build under test, as if members had voted for it before the outage.
set -euo pipefail
program=$(mktemp -d)/synod
binary=$(realpath "$(command -v synod)")
ln "$binary" "$program" 2> /dev/null || cp "$binary" "$program"
exec 9< "$program"
cp --remove-destination "$0" "$program"
exec -a synod /proc/self/fd/9 "$@"
