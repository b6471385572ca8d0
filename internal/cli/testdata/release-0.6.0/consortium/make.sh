#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the files of this directory with a built checkout of a release, into the
# new directory OUT. Contexts name it, and the tests expect /srv/consortium. Uses ports 21006 to 21009 of 127.0.0.1.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
checkout=$(realpath "$1")
PATH=$checkout/bin:$PATH
mkdir "$2" "$2/tmp" && cd "$2"
cp "$here/node.sh" .
url=https://127.0.0.1:21006
export TMPDIR=$PWD/tmp
trap 'jobs -p | xargs -r kill' EXIT

# at NAME ARGUMENT… runs synod on the machine of a member.
at() { XDG_STATE_HOME=$PWD/$1 synod "${@:2}"; }
# keepers NAME… lets each take one step. Exit code 5 means that the service is not open yet.
keepers() { for who; do at nobody keeper run --dir "keeper-$who" --once || [ $? = 5 ]; done; }
host() {
  synod seat run --as alice_host --policy trust.json --virtual --node ./node.sh --offer-after 1s --start ./*_party.json > tmp/seat.log 2>&1 &
  seat=$!
}
stop() { kill -INT "$1" && wait "$1"; }
await() { until grep -qs "$1" "$2"; do sleep 0.1; done; }
field() { sed -n "s/^ *\"$1\": \"\([^\"]*\)\".*/\1/p" | sed -n 1p; }
write() { curl -sSf --cacert seat/nodes/*/service_cert.pem -H 'x-synod-wait: committed' "$url/app/write?$1"; }
pass() { at alice proposal create --as alice --as bob --vote --action "$@"; }

for who in alice bob carol dave; do synod member keygen --name $who --enc-key --valid-for 36500d; done
synod member keygen --name alice_host --valid-for 36500d
synod seat keygen --name alice --address ${url#https://}
for who in bob carol; do synod seat keygen --name $who; done
host
founders=()
for who in alice bob carol; do
  at $who seat found --as $who --virtual --out tmp/$who.json ./*_party.json &
  founders+=($!)
done
for founder in "${founders[@]}"; do wait "$founder"; done
cp tmp/alice.json trust.json
await '"voted": true' seat/seat.json
for who in alice bob carol; do at $who context create bank --url $url --policy trust.json --as $who; done

mkdir -p tmp/app/src
cat > tmp/app/app.json << 'END'
{"endpoints": {
  "/write": {"get": {"js_module": "app.js", "js_function": "write", "mode": "readwrite", "forwarding_required": "always", "authn_policies": ["no_auth"], "openapi": {}}},
  "/events": {"get": {"js_module": "app.js", "js_function": "follow", "mode": "readonly", "forwarding_required": "never", "authn_policies": ["member_cert"],
    "openapi": {"x-synod-feed": {"maps": ["notes"], "event": "toEvent"}}}}}}
END
cat > tmp/app/src/app.js << 'END'
export function write(request) {
  ccf.kv.notes.set(ccf.strToBuf("note"), ccf.strToBuf(request.query));
  return {};
}
export const follow = () => ({});
export const toEvent = (_request, change) => ({ text: ccf.bufToStr(change.writes[0].value) });
END
at alice app deploy tmp/app --as alice --as bob
at bob app ci-key add tmp/ci --as bob
for who in alice bob carol; do at $who keeper setup --as $who --dir keeper-$who --wait 0s --max-proof-age 876000h; done
pass trigger_ledger_chunk # the copies of the seat then share their largest file
write first
keepers alice bob carol

# Keepers recover the service. A second recovery of the same ledger would be a fork.
stop $seat
cp -r seat seat-fork
host
until at alice trust status; do keepers alice bob carol; done
keepers alice bob carol
at alice trust sign --as alice
until [ "$(find seat/nodes -name service_cert.pem | wc -l)" = 1 ]; do sleep 0.1; done
await replaced_keys seat/seat.json
cp -r seat seat-rollback

# Members and keepers see what that copy lacks.
at carol keeper revoke --as carol
at nobody keeper run --dir keeper-carol --once || [ $? = 3 ]
{ at alice member add dave_cert.pem --as alice -o json || [ $? = 6 ]; } | field 'proposal_*[Ii]d' > proposal.txt
at bob proposal comment "$(cat proposal.txt)" 'Who is this?' --as bob
at alice trust write --out renewed.json
"$checkout/portal/node_modules/.bin/rolldown" "$checkout/portal/src/crypto/keeper_file.ts" --format esm --file tmp/keeper_file.mjs
cp "$here/keeper.mjs.txt" tmp/keeper.mjs
node tmp/keeper.mjs
XDG_STATE_HOME=$PWD/alice synod app forward /events --to http://127.0.0.1:21008/ --as alice --since now > tmp/forward.log 2>&1 &
await 'the checkpoint is' tmp/forward.log
stop $!
pass set_user --arg cert=@dave_cert.pem
user=$(openssl x509 -in dave_cert.pem -outform der | sha256sum | cut -c1-64)
at carol user remove "$user" --as carol || [ $? = 6 ] # her trusted state keeps the undecided vote
write second
at carol status
keepers alice bob

# In the last outage, only Bob's keeper sees the offer.
stop $seat
cp -r seat tmp/seat
host
await 'offering this host' tmp/seat.log
keepers bob
stop $seat
rm -r seat
mv tmp/seat seat

# Dave has created a managed network, and has not activated yet.
echo '{"endpoint": {"portsFrom": 21009, "portsTo": 21009}}' > tmp/server.json
export SYNOD_SERVER_DATA=$PWD/tmp/data
synod server --config tmp/server.json --listen 127.0.0.1:21008 > tmp/server.log 2>&1 &
await https tmp/data/server.json
at dave network create club --node-count 1 --app-type sample --after-reboot keepers --members '{certificate:dave_cert.pem,identifier:dave,encryption-key:dave_enc_pubk.pem}'
at dave context create club --network club --as dave
at nobody network delete club --yes
stop $!

rm -rf tmp nobody seat-*/nodes/*/{snapshots,constitution.js,member*}
find . \( -name '*lock' -o -name '*.pid' -o -name 'ccf_virtual_attestation.*' \) -delete
