#!/bin/bash
# make.sh BIN: saves receipts of one ledger entry in this directory, as the programs of 0.6.0 do. BIN has their binaries.
# The clients' files follow from these: see README.md.
set -euo pipefail
PATH=$1:$PATH
cd "$(dirname "$0")"
work=$(mktemp -d)
export XDG_STATE_HOME=$work XDG_CONFIG_HOME=$work
synod sandbox --kind ledger --members 1 --dir "$work/sb" --address 127.0.0.1:0 >"$work/log" 2>&1 &
trap 'kill $!; wait; rm -rf "$work"' EXIT
until [ -f "$work/sb/sandbox.json" ]; do sleep 0.1; done
cp "$work/sb/service_cert.pem" .
SYNOD_URL=$(jq -r .url "$work/sb/sandbox.json")
export SYNOD_URL SYNOD_SERVICE_CERT=service_cert.pem SYNOD_USER=$work/sb/user0
tx=$(synod entry append café --collection notes --tag a --receipt entry.json -o json | jq -r .transactionId)
synod entry get "$tx" --receipt entry-metadata.json --metadata
synod entry get "$tx" --receipt entry-hidden.json --hide-contents
synod receipt get "$tx" --out receipt.json
curl -fsS --cacert service_cert.pem "$SYNOD_URL/node/receipt/cose?transaction_id=$tx" -o receipt.cose
