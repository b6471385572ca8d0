#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the files of this directory with the code of a release, into the new directory OUT.
# The issuer is a mock of the tests, so a test is laid over the checkout, which does not change.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
checkout=$(realpath "$1")
mkdir "$2"
OUT=$(realpath "$2")
echo "{\"Replace\": {\"$checkout/internal/cli/managedcmd/make_test.go\": \"$here/make.go.txt\"}}" > "$OUT/overlay.json"
export OUT
go -C "$checkout" test -overlay "$OUT/overlay.json" -vet=off -count=1 -run '^TestMake$' ./internal/cli/managedcmd
rm "$OUT/overlay.json"
find "$OUT" -name '*.lock' -delete
