#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the objects of this folder with the code of a release, into the
# new folder OUT. Two tests that write them are laid over the checkout, which does not change.
set -euo pipefail
here=$(realpath "$(dirname "$0")") module=$(realpath "$1")/operator
mkdir "$2" && OUT=$(realpath "$2") && export OUT
cat > "$OUT/overlay.json" <<END
{"Replace": {"$module/internal/resources/make_test.go": "$here/objects.go.txt", "$module/cmd/synod-operator/make_test.go": "$here/member.go.txt"}}
END
go -C "$module" test -overlay "$OUT/overlay.json" -vet=off -count=1 -v -run '^TestMake$' ./internal/resources ./cmd/synod-operator
rm "$OUT/overlay.json"
test -s "$OUT/objects.json" # without Kubernetes, its test is skipped
