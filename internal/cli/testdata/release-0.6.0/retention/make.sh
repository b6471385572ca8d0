#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the files of this directory with a built checkout of a release, into the
# new directory OUT. Uses ports 21004 and 21005 of 127.0.0.1, and 300 MB of disk for a while.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
checkout=$(realpath "$1")
mkdir "$2" && cd "$2"
PATH=$checkout/bin:$PATH
export SYNOD_URL=https://127.0.0.1:21004 SYNOD_SERVICE_CERT=service_cert.pem SYNOD_USER=user0 XDG_STATE_HOME=$PWD/state

synod member keygen --name member0 --enc-key --valid-for 36500d
synod user keygen --name user0 --valid-for 36500d
cat "$checkout"/constitutions/{default/actions.js,ledger/ledger.js,default/{validate,resolve,apply}.js} > constitution.js
cat > node.json << END
{
  "network": {"node_to_node_interface": {"bind_address": "127.0.0.1:21005"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:21004"}}},
  "command": {"type": "Start", "start": {
    "constitution_files": ["constitution.js"],
    "members": [{"certificate_file": "member0_cert.pem", "encryption_public_key_file": "member0_enc_pubk.pem"}],
    "initial_service_certificate_validity_days": 36500
  }},
  "node_certificate": {"initial_validity_days": 36500},
  "ledger": {"chunk_size": "100MB"}
}
END
synod-ledger --config node.json > node.log &
node=$!
trap 'kill $node 2> /dev/null || true' EXIT
call() { curl -sf --cacert service_cert.pem --cert user0_cert.pem --key user0_privk.pem "$SYNOD_URL$1" "${@:2}"; }
pass() { synod proposal create --as member0 --vote --action "$@"; }
until call /node/ready/gov; do sleep 0.1; done
synod member activate --as member0
pass transition_service_to_open --arg next_service_identity=@service_cert.pem
pass set_ledger_type --arg type=Private
pass set_ledger_user --arg cert=@user0_cert.pem --arg roles='["Administrator"]'
dated=$(printf 'AB:%.0s' {1..31})AB
call "/app/users/$dated?api-version=2026-02-23&notBefore=2026-01-01T00:00:00Z&notAfter=2126-01-01T00:00:00Z" -X PATCH -d '{"assignedRole": "Reader"}'
synod entry append erased --collection reports --tag q4 --receipt erased.json

# The primary records a segment of each index after 16 MiB of writes, and merges 16 segments. Retention removes the filling.
fill() {
  head -c "$2" /dev/zero | tr '\0' x > filling
  for _ in $(seq "$1"); do call '/app/batches?collectionId=filling&format=text' --data-binary @filling > filled; done
}
rows() { cat ledger/* | grep -ac public:synod.internal.list_segments || true; }
for _ in $(seq 16); do
  before=$(rows)
  fill 17 1000000
  until [ "$(rows)" != "$before" ]; do sleep 0.2; done
done

# The next segment begins before the horizon, and ends after it. Its filling stays, so most of that comes first.
pass trigger_ledger_chunk
before=$(rows)
fill 16 1044000
horizon=$(sed 's/.*"lastTransactionId":"[0-9]*\.\([0-9]*\)".*/\1/' filled)
synod entry append first --collection reports --tag q4
synod entry append second --collection reports
synod entry append other --collection others --tag q4
test "$(rows)" = "$before"
until [ "$(rows)" != "$before" ]; do fill 1 8000 && sleep 1; done
synod entry append third --collection reports --tag q4 --receipt third.json

pass set_retention --arg up_to="$horizon" --arg period=36500d
until call /node/state | grep -q "\"erased\":$horizon"; do sleep 0.2; done
synod entry export complete.jsonl --complete --collection reports
pass trigger_ledger_chunk
synod trust write --out trust.json
synod entry append last --collection others # no comparison follows, so it stays in shown/
kill $node
wait

synod ledger verify ledger --checkpoint plain.json
synod ledger verify ledger --checkpoint governance.json --governance
env -u SYNOD_SERVICE_CERT synod ledger verify ledger --checkpoint trusted.json --policy trust.json
echo "{\"Replace\": {\"$checkout/unconfirmed/main.go\": \"$here/unconfirmed.go.txt\"}}" > overlay.json
go -C "$checkout" run -overlay "$PWD/overlay.json" ./unconfirmed "$PWD"
find . -name '*.lock' -delete
rm -rf state/synod/proposals filling filled overlay.json constitution.js node.log node.json ./*.pid nodecert.pem ccf_virtual_attestation.* member0_enc_pubk.pem
