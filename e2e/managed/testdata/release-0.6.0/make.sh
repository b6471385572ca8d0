#!/usr/bin/env bash
# make.sh BIN OUT: makes the data directory of this folder with a release's programs
# `synod` and `synod-node`, alone in the folder BIN, into the new folder OUT. Uses ports
# 21010 to 21059 of 127.0.0.1.
set -euo pipefail
bin=$(realpath "$1")
mkdir "$2" && cd "$2"
synod() { "$bin/synod" "$@"; }
export SYNOD_SERVER_DATA=$PWD/data XDG_STATE_HOME=$PWD/state

synod member keygen --name member0 --valid-for 36500d # outlives the tests
echo '{"endpoint": {"portsFrom": 21020, "portsTo": 21059}, "portal": true, "notifications": {"allow": ["127.0.0.1:21010"], "allowForMembers": ["127.0.0.1:21010"]}}' > server.json
"$bin/synod" server --data data --config server.json --listen 127.0.0.1:21010 > server.log 2>&1 &
server=$!
trap 'kill $server $(cat data/networks/*/nodes/*/node.pid) 2> /dev/null || true' EXIT
until [ -e data/server.json ]; do sleep 0.1; done

# Nobody brings a recovery key: the operator holds the only share.
synod network create bank --members '{certificate:member0_cert.pem,identifier:member0}' --node-count 1 --app-type sample --tags dept=finance --curve secp256r1
url=$(synod network show bank -o json | sed -n 's/.*"appUri": *"\([^"]*\)".*/\1/p')
synod identity history bank --out first_cert.pem
synod member activate --as member0 --url "$url" --service-cert first_cert.pem
synod server roles add cert:auditor reader

# An incident: the only node dies, and the server recovers the network.
kill -9 "$(cat data/networks/bank/nodes/0/node.pid)"
until synod network events bank -o json | grep -q writesResumedAt; do sleep 1; done
synod network wait bank --healthy

synod identity history bank --out identities.pem
awk '/BEGIN/ { last = "" } { last = last $0 "\n" } END { printf "%s", last }' identities.pem > service_cert.pem
export SYNOD_URL=$url SYNOD_SERVICE_CERT=service_cert.pem
synod proposal create --action set_user --arg cert=@member0_cert.pem --title "Add a user" --as member0 --vote
say() { curl -sSf --cacert service_cert.pem --cert member0_cert.pem --key member0_privk.pem -H content-type:application/json -H 'x-synod-wait: committed' -X "$1" "$url$2" -d "$3"; echo; }
say PUT /app/account/alice ''
say POST /app/deposit/alice '{"value": 7}'
synod backup create bank
synod backup list bank -o json | sed -n 's/.*"share": *"\([^"]*\)".*/\1/p' > backup.txt
say POST /app/deposit/alice '{"value": 5}'
say GET /app/account/alice ''

# People: an access token, an invitation and a session.
synod server tokens create backups --role operator --days 30 > access_token.txt
synod network invite bank Contoso -o json | sed -n 's/.*"link": *"\([^"]*\)".*/\1/p' > invitation.txt
portal() { curl -sSf --cacert data/ca.pem -b cookies -c cookies -H 'origin: https://127.0.0.1:21010' -H content-type:application/json -X "$1" "https://127.0.0.1:21010/portal/v1/$2" ${3:+-d "$3"}; echo; }
portal POST session "{\"token\": \"$(cat data/token)\"}"

# Notifications wait for a webhook that never takes them: its address is the server's own.
portal PUT alerts/mail '{"server": "127.0.0.1:21010", "from": "synod@example.com", "user": "synod", "password": "for tests"}'
portal PUT alerts/channels '{"name": "on call", "url": "https://127.0.0.1:21010/hook", "networks": ["bank"]}'
portal PUT alerts/rules '{"rule": "SynodDiskNearlyFull", "network": "bank", "above": 0.000001, "forSeconds": 0}'
portal POST alerts/silences "{\"rule\": \"SynodSlowRequests\", \"until\": \"$(date -u -d '30 days' +%FT%TZ)\"}"

# A proposal stays open.
synod proposal create --action set_recovery_threshold --arg recovery_threshold=1 --title "Keep the threshold" --as member0 || [ $? = 6 ]
until portal GET alerts | grep 'SynodDiskNearlyFull.*beganAt' | grep -q '"waiting":[2-9]'; do sleep 1; done
synod network notifications add bank --webhook https://127.0.0.1:21010/member --as member0
portal GET networks/bank/governance
date -u +%FT%TZ > time.txt

# The server ends, then the machine is switched off.
kill $server
wait $server || true
node=$(cat data/networks/bank/nodes/*/node.pid)
kill "$node"
while kill -0 "$node" 2> /dev/null; do sleep 0.1; done
rm -rf state cookies first_cert.pem identities.pem data/releases/*/synod-node server.log server.json data/networks/*/logs data/server.lock
find data -name 'ccf_virtual_attestation.*' -delete
gzip -9n data/metrics/*.history # nearly all of it is zeros

# A second server ends while an upgrade waits for the members, and a backup beside it waits for a stopped node.
mkdir beside second && cd second
unset SYNOD_URL SYNOD_SERVICE_CERT
export SYNOD_SERVER_DATA=$PWD/data XDG_STATE_HOME=$PWD/state
echo '{"endpoint": {"portsFrom": 21020, "portsTo": 21059}}' > server.json
"$bin/synod" server --data data --config server.json --listen 127.0.0.1:21010 > server.log 2>&1 &
server=$!
until [ -e data/server.json ]; do sleep 0.1; done
synod network create bank --members '{certificate:../member0_cert.pem,identifier:member0}' --node-count 1 --app-type sample
url=$(synod network show bank -o json | sed -n 's/.*"appUri": *"\([^"]*\)".*/\1/p')
synod identity history bank --out service_cert.pem
synod member activate --as ../member0 --url "$url" --service-cert service_cert.pem
synod server releases add next "$bin/synod" --arg node
synod upgrade start bank next --no-wait
until synod proposal list --url "$url" --service-cert service_cert.pem | grep Open; do sleep 1; done
node=$(cat data/networks/bank/nodes/0/node.pid)
kill -STOP "$node"
synod backup create bank --no-wait
kill $server
wait $server || true
kill -9 "$node"
until [ -e data/networks/bank/nodes/0/end ]; do sleep 0.1; done
trap - EXIT
cd ..
mv second/data/server.db second/data/server.db.key beside/
rm -r second

# On a third server, members vote for retention. Its backups have pruned files, and the continuous one has pieces.
mkdir pruned third && cd third
export SYNOD_SERVER_DATA=$PWD/data XDG_STATE_HOME=$PWD/state
synod member keygen --name member0 --enc-key --valid-for 36500d
echo '{"endpoint": {"portsFrom": 21020, "portsTo": 21059}}' > server.json
"$bin/synod" server --data data --config server.json --listen 127.0.0.1:21010 > server.log 2>&1 &
server=$!
trap 'kill $server $(cat data/networks/*/nodes/*/node.pid) 2> /dev/null || true' EXIT
until [ -e data/server.json ]; do sleep 0.1; done
synod network create bank --members '{certificate:member0_cert.pem,identifier:member0,encryption-key:member0_enc_pubk.pem}' --node-count 1 --app-type sample
url=$(synod network show bank -o json | sed -n 's/.*"appUri": *"\([^"]*\)".*/\1/p')
synod identity history bank --out service_cert.pem
export SYNOD_URL=$url SYNOD_SERVICE_CERT=service_cert.pem
synod member activate --as member0
synod proposal create --action set_user --arg cert=@member0_cert.pem --as member0 --vote
until curl -sfo /dev/null --cacert service_cert.pem "$url/node/ready/app"; do sleep 0.2; done
say PUT /app/account/alice ''
say POST /app/deposit/alice '{"value": 7}'
horizon=$(say GET /node/commit '' | sed 's/.*"transaction_id":"[0-9]*\.\([0-9]*\)".*/\1/')
synod proposal create --action set_retention --arg up_to="$horizon" --as member0 --vote
until say GET /node/state '' | grep -q "\"erased\":$horizon"; do sleep 0.2; done
synod backup create bank
synod backup schedule bank --continuous
pieces() { cat data/backups/*/manifest.json | grep -A100 '"continual": *true' | grep -c '"path": *"ledger/' || true; }
until [ "$(pieces)" != 0 ]; do sleep 1; done
for value in 5 3; do
  before=$(pieces)
  say POST /app/deposit/alice "{\"value\": $value}"
  until [ "$(pieces)" != "$before" ]; do sleep 1; done
done
kill $server
wait $server || true
kill "$(cat data/networks/bank/nodes/0/node.pid)"
until [ -e data/networks/bank/nodes/0/end ]; do sleep 0.1; done
trap - EXIT
cd ..
mv third/data/backups third/service_cert.pem third/member0_{cert,privk,enc_privk}.pem pruned/
rm -r third
