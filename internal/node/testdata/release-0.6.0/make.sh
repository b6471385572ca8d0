#!/usr/bin/env bash
# make.sh BIN OUT: makes the service of this folder with a release's programs
# `logging` and `synod` in the folder BIN, into the new folder OUT. Uses ports
# 21000 to 21003 of 127.0.0.1.
set -euo pipefail
bin=$(realpath "$1")
mkdir "$2" && cd "$2"
synod() { "$bin/synod" "$@"; }
export SYNOD_URL=https://127.0.0.1:21000 SYNOD_SERVICE_CERT=service_cert.pem XDG_STATE_HOME=$PWD/state

for i in 0 1 2; do synod member keygen --name member$i --enc-key --valid-for 36500d; done
synod user keygen --name user0 --valid-for 36500d

# A sealing key is made of the hash of the node's program. So that tests can make
# it too, the program is replaced by a short text once it runs and before it
# looks at itself: it waits for its configuration in between.
cp "$bin/logging" program
./program --config node.json --config-timeout 60s > node.log &
node=$!
trap 'kill $node ${reader:-} 2> /dev/null || true' EXIT
until [ "$(readlink /proc/$node/exe)" = "$PWD/program" ]; do sleep 0.1; done
echo "the program of release 0.6.0, as far as its sealing key is concerned" > program.new
mv program.new program

cat > node.json.new <<END
{
  "network": {
    "node_to_node_interface": {"bind_address": "127.0.0.1:21001"},
    "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:21000"}}
  },
  "command": {
    "type": "Start",
    "service_certificate_file": "service_cert.pem",
    "start": {
      "constitution_files": ["$CONSTITUTIONS/default/actions.js", "$CONSTITUTIONS/default/validate.js", "$CONSTITUTIONS/default/resolve.js", "$CONSTITUTIONS/default/apply.js"],
      "members": [
        {"certificate_file": "member0_cert.pem", "encryption_public_key_file": "member0_enc_pubk.pem"},
        {"certificate_file": "member1_cert.pem", "encryption_public_key_file": "member1_enc_pubk.pem"},
        {"certificate_file": "member2_cert.pem", "encryption_public_key_file": "member2_enc_pubk.pem"}
      ],
      "service_configuration": {"recovery_threshold": 2, "maximum_node_certificate_validity_days": 36500, "maximum_service_certificate_validity_days": 36500},
      "initial_service_certificate_validity_days": 36500
    }
  },
  "node_certificate": {"initial_validity_days": 36500},
  "ledger": {"chunk_size": "10KB"},
  "ledger_signatures": {"delay": "100ms"},
  "output_files": {"sealed_ledger_secret_location": "sealed"}
}
END
mv node.json.new node.json
ready() { until curl -sfo /dev/null --cacert service_cert.pem $SYNOD_URL/node/ready/$1; do sleep 0.1; done; }
ready gov
members="--as member0 --as member1 --as member2"
synod member activate $members
synod user add user0_cert.pem $members
synod proposal create --action transition_service_to_open --arg next_service_identity="$(cat service_cert.pem)" $members --vote
ready app
synod proposal create --action set_sealed_resume --arg allowed=true --title "Resume after a reboot" --comment Agreed $members --vote

# write KIND ID TEXT prints the transaction, once it is committed.
write() {
  curl -sSf --cacert service_cert.pem --cert user0_cert.pem --key user0_privk.pem -H content-type:application/json -H 'x-synod-wait: committed' \
    -H "Idempotency-Key: $(openssl rand -hex 16)" -o /dev/null -D - $SYNOD_URL/app/log/$1 -d "{\"id\": $2, \"msg\": \"$3\"}" | tr -d '\r' | sed -n 's/^x-ms-ccf-transaction-id: //Ip'
}
before=$(write private 1 "private, of the first ledger secret")
write public 1 "public, of the first ledger secret"
synod receipt get "$before" --out receipt_before_rekey.json
synod proposal create --action trigger_ledger_rekey $members --vote
write private 1 "private, of the second ledger secret"
write public 2 "public, after the rekey"

# A reader joins. It stays in the ledger as a node of the service.
synod proposal create --action add_virtual_host_data --arg host_data="$(sha256sum "$bin/logging" | cut -c1-64)" --arg metadata=reader $members --vote
mkdir reader
cat > reader/node.json <<END
{
  "network": {"node_to_node_interface": {"bind_address": "127.0.0.1:21003"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:21002"}}},
  "command": {"type": "Join", "service_certificate_file": "../service_cert.pem", "join": {"target_rpc_address": "127.0.0.1:21000", "reader": true}}
}
END
(cd reader && exec "$bin/logging" --config node.json > node.log) &
reader=$!
id=
until [ -n "$id" ]; do
  sleep 0.1
  id=$(curl -sSf --cacert service_cert.pem "$SYNOD_URL/node/network/nodes?status=Pending" | sed -n 's/.*"node_id":"\([0-9a-f]*\)".*/\1/p')
done
synod proposal create --action transition_node_to_trusted --arg node_id="$id" --arg valid_from="$(date -u +%y%m%d%H%M%SZ)" --arg validity_period_days=36500 $members --vote
SYNOD_URL=https://127.0.0.1:21002 ready app

# From here on, only the service signs.
synod proposal create --action set_ledger_signatures --arg cose_only=true $members --vote
count() { cat ledger/* | grep -ao "ccf.internal.$1" | wc -l; }
until [ "$(count cose_signatures)" -gt "$(count signatures)" ]; do write private 3 "until a signature is COSE only"; done
earlier=$(ls snapshots/*.committed 2> /dev/null || true)
synod proposal create --action trigger_snapshot $members --vote
until [ "$(ls snapshots/*.committed 2> /dev/null)" != "$earlier" ]; do write private 3 "until there is a snapshot"; done
after=$(write private 2 "private, after the snapshot")
synod receipt get "$after" --out receipt_after_snapshot.json
for i in 1 2 3; do write public 10$i "so that there are more chunks: $(printf '%02000d' $i)"; done
last=$(write private 4 "the last")
until [ "$(ls sealed | wc -l)" = 3 ]; do sleep 0.1; done # the service, and two ledger secrets
kill $node $reader
wait
printf '{"before_rekey": "%s", "after_snapshot": "%s", "last": "%s", "reader": "%s"}\n' "$before" "$after" "$last" "$id" > transactions.json
rm -rf state reader node.log node.json node.pid my_node.pid nodecert.pem ccf_virtual_attestation.* member*_enc_pubk.pem
