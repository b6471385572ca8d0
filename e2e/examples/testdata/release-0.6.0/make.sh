#!/usr/bin/env bash
# make.sh SYNOD: makes the JSON files of this directory with the binary synod of a release. Each has
# what one of the release's templates stored, and how it then responded. Needs npm ci in examples.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

for name in notes four-eyes shared-risk registry invoices; do
  "$1" app init "$work/$name" --template "${name#notes}" > /dev/null
  ln -s "$here/../../../../examples/node_modules" "$work/$name/"
  find "$work/$name/src" -name '*.test.ts' -delete
  cp "$here/../recording.ts" "$here/$name.test.ts" "$work/$name/src/"
  "$1" app test "$work/$name" 2>&1 | sed -n 's/.*RECORD //p' > "$here/$name.json"
done
