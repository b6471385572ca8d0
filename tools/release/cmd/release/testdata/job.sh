#!/usr/bin/env bash
# The README's job, with the synod on PATH, and with the clients and the Go application that are installed in this directory.
#
# usage: job.sh POLICY [FLAGS OF THE SERVER]
set -euxo pipefail
export POLICY=$1
shift

synod server "$@" >server.log 2>&1 &
server=$!
# Nodes outlive their server, so a failure must delete the network too.
trap 'cat server.log; synod network delete audit --yes || true; kill $server' EXIT
until [ -f synod-server/server.json ]; do
  kill -0 $server
  sleep 0.2
done
synod network up audit --kind ledger | tee up.txt
eval "$(grep '^  export ' up.txt)"

synod entry append "invoice 42 is paid" --receipt receipt.json
node client.mjs append
venv/bin/python client.py append
notes/client append POST '/app/transactions?api-version=2022-05-13' '{"contents": "from Go"}'
synod entry list >entries.txt
grep 'from TypeScript' entries.txt
grep 'from Python' entries.txt
grep 'from Go' entries.txt

synod network delete audit --yes
trap - EXIT
kill $server
wait $server

# The service is gone, so the rest is offline.
synod entry verify receipt.json | grep 'invoice 42 is paid'
sed -i 's/invoice 42/invoice 43/' receipt.json
if synod entry verify receipt.json 2>refusal.txt; then exit 1; fi
grep 'the entry in applicationClaims was changed' refusal.txt
node client.mjs verify
venv/bin/python client.py verify
notes/client verify

# The same with a Go application, whose binary is the node.
synod sandbox --app notes/notes --dir sandbox --address 127.0.0.1:0 >sandbox.log 2>&1 &
sandbox=$!
trap 'cat sandbox.log; kill $sandbox' EXIT
until grep -q 'is open at' sandbox.log; do
  kill -0 $sandbox
  sleep 0.2
done
SYNOD_URL=$(node -p 'require("./sandbox/sandbox.json").url')
export SYNOD_URL SYNOD_SERVICE_CERT=sandbox/service_cert.pem SYNOD_USER=sandbox/user0 POLICY=notes-policy.json
synod attest policy --release notes/notes --out $POLICY
notes/client append PUT /app/notes/42 '{"text": "invoice 42 is paid"}'
trap - EXIT
kill $sandbox
wait $sandbox
notes/client verify
