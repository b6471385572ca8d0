#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the files of this directory with a built checkout of a release, into the
# new directory OUT. Uses ports 21004 and 21005 of 127.0.0.1.
set -euo pipefail
checkout=$(realpath "$1")
mkdir "$2" && cd "$2"
PATH=$checkout/bin:$PATH
export SYNOD_URL=https://127.0.0.1:21004 SYNOD_SERVICE_CERT=service_cert.pem SYNOD_USER=user0 XDG_STATE_HOME=$PWD/state

synod member keygen --name member0 --enc-key --valid-for 36500d
for who in user0 user1; do synod user keygen --name $who --valid-for 36500d; done
cat "$checkout"/constitutions/{default/actions.js,ledger/ledger.js,default/{validate,resolve,apply}.js} > constitution.js
cat > node.json << END
{
  "network": {"node_to_node_interface": {"bind_address": "127.0.0.1:21005"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:21004"}}},
  "command": {"type": "Start", "start": {
    "constitution_files": ["constitution.js"],
    "members": [{"certificate_file": "member0_cert.pem", "encryption_public_key_file": "member0_enc_pubk.pem"}],
    "initial_service_certificate_validity_days": 36500
  }},
  "node_certificate": {"initial_validity_days": 36500}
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
pass set_bound_shares --arg bound=true
call "/app/users/$(openssl x509 -in user1_cert.pem -noout -fingerprint -sha256 | cut -d= -f2)?api-version=2026-02-23" -X PATCH -d '{"assignedRole": "Reader"}'

synod entry append first --collection reports --tag q4 --receipt receipt.json --metadata
synod entry get --collection reports --receipt hidden.json --hide-contents
seq 2500 > large.txt
synod entry append --file large.txt --collection large
printf '{"event": %d}\n' 1 2 3 > events.jsonl
synod entry import events.jsonl --format raw --collection events
synod entry notarize large.txt --collection files --salt large.salt --receipt notarized.json
seq -f 'line %g' 100 > packed.log
synod entry import packed.log --format text --collection packed --overlap keep --packed
synod entry get --collection packed --receipt pack.json
synod entry export lines.jsonl --collection packed --lines
synod entry export export.jsonl --receipts
synod entry export complete.jsonl --complete --collection events
pass trigger_ledger_chunk # a checkpoint stands in for all complete files but the last
synod attest policy "$SYNOD_URL" --out policy.json
synod member activate --as member0 # saves the anchor
synod monitor --dir monitor --once
synod identity audit --record audit.json
call /node/root > root.json
kill $node
wait
synod ledger verify ledger --checkpoint checkpoint.json

mkdir parts
echo 'package main; import ("os"; "synod/internal/image/pack/packtest"); func main() { _ = packtest.Write(os.Args[1]) }' > parts.go
echo "{\"Replace\": {\"$checkout/parts/main.go\": \"$PWD/parts.go\"}}" > overlay.json
go -C "$checkout" run -overlay "$PWD/overlay.json" ./parts "$PWD/parts"
synod image build --parts parts --own-parts --node parts/synod-node --out image
synod image measure image --cpu-type EPYC-Genoa --cpus 2 -o json > measured.json
tar -czSf image.tar.gz image
find . -name '*.lock' -delete
rm -rf overlay.json parts.go parts image constitution.js node.log node.json ./*.pid nodecert.pem ccf_virtual_attestation.*
