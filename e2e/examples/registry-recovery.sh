# shellcheck shell=bash
# Continues examples/registry/README.md, with its functions and files. The service is recovered from a
# copy of the ledger that lacks the last entry.
mkdir -p new/snapshots
cp -r sb/ledger new/
cp sb/service_cert.pem previous_cert.pem
sign lost && submit lost
ask -d '' $SYNOD_URL/checkpoints -o lost.json
kill "${sandbox:?}"
wait $sandbox || true

cat > recover.json <<END
{
  "network": {
    "node_to_node_interface": {"bind_address": "127.0.0.1:0"},
    "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:0"}}
  },
  "command": {
    "type": "Recover",
    "service_certificate_file": "new_cert.pem",
    "recover": {"previous_service_identity_file": "previous_cert.pem"}
  },
  "ledger": {"directory": "new/ledger"},
  "snapshots": {"directory": "new/snapshots"},
  "output_files": {"rpc_addresses_file": "addresses.json"}
}
END
synod-node --config recover.json > node.log 2>&1 &
node=$!
await() { until "$@"; do kill -0 $node || { cat node.log; exit 1; }; sleep 0.1; done; }
await grep -qs 127 addresses.json
address=$(grep -o '127[0-9.:]*' addresses.json)
export SYNOD_URL=https://$address SYNOD_SERVICE_CERT=new_cert.pem
await curl -sfo /dev/null --cacert new_cert.pem $SYNOD_URL/node/ready/gov
synod recovery open --previous-identity previous_cert.pem --as sb/member0 --as sb/member1
synod recovery share submit --as sb/member0
await curl -sfo /dev/null --cacert new_cert.pem $SYNOD_URL/node/ready/app

fails() { # fails REASON COMMAND…
  if "${@:2}" > failed.txt 2>&1 || ! grep "$1" failed.txt; then
    echo "did not fail with '$1': ${*:2}" && cat failed.txt && exit 1
  fi
}

# An old entry keeps its receipt. The new keys verify old and new receipts; the old keys only old ones.
mv 1.0.receipt.cose before.cose
submit 1.0
cmp before.cose 1.0.receipt.cose
sign 2.0 && submit 2.0
sign 2.1 && submit 2.1
mkdir new/trust
ask $SYNOD_URL/.well-known/scitt-keys -o new/trust/keys.cbor
scitt validate before.cose --service-trust-store new/trust --offline
scitt validate 2.0.receipt.cose --service-trust-store new/trust --offline
fails 'not found in the trust store' scitt validate 2.0.receipt.cose --service-trust-store trust --offline

# The register continues the checkpoint from before the loss, but not the one with the lost entry.
ask $SYNOD_URL/checkpoints/3 -o again.json
cmp friday.json again.json
ask -d '' $SYNOD_URL/checkpoints -o now.json
ask "$SYNOD_URL/proofs/consistency?from=3&to=5" -o proof.json
python3 registry/verify.py consistency --trust new/trust friday.json now.json proof.json
ask "$SYNOD_URL/proofs/consistency?from=4&to=5" -o proof.json
fails 'have changed' python3 registry/verify.py consistency --trust new/trust lost.json now.json proof.json
echo "The recovered register has passed."
