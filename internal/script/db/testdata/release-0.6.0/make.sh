#!/usr/bin/env bash
# make.sh SYNOD: makes the JSON files of this directory with the binary synod of a release. A service stores 110 rows
# and a duplicate under before.js, and gets after.js. check.json has its maps after one step of each job, when the
# check has found the duplicate. rows.json has them during the rewrite, after a few more writes. cursors.json has
# cursors that callers have kept, and bundle.json is the application.
# Do not change or make these files again: that they stay readable is what is tested.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
synod=$(realpath "$1")
work=$(mktemp -d)
trap 'kill -INT $!; wait; rm -r "$work"' EXIT
cd "$work"
export XDG_STATE_HOME=$work/state SYNOD_SERVICE_CERT=sb/service_cert.pem SYNOD_URL
"$synod" sandbox --dir sb --members 1 --no-jobs --address 127.0.0.1:0 > sandbox.log &
until [ -e sb/sandbox.json ]; do sleep 0.1; done
SYNOD_URL=$(sed -n 's/^  "url": "\(.*\)",/\1/p' sb/sandbox.json)

mkdir -p app/src
echo '{"endpoints":{"/f":{"post":{"js_module":"app.js","js_function":"f","mode":"readwrite","authn_policies":[]}}}}' > app/app.json
deploy() {
  cat > app/src/app.js << END
import { table, job, endpoint } from "synod:db"; $(cat "$here/$1")
export const f = endpoint((request) => ({ body: JSON.stringify(new Function("t", "return " + request.body.text())(t)) }))
END
  "$synod" app deploy app --as sb/member0
}
post() { curl -sSf --cacert sb/service_cert.pem "$SYNOD_URL/app/$1" -d "${2:-}" -w '\n'; }
save() {
  post f '["orders", "orders#by.shop", "orders#by.id", "orders#sums.total", "orders#state", "orders#check", "#jobs"].flatMap((map) =>
    ccf.kv[map].range({ limit: 1000 }).map(([k, v]) => ({ map, key: new Uint8Array(k).toBase64(), value: new Uint8Array(v).toBase64() })))' |
    sed 's/},/},\n/g' > "$here/$1"
}

deploy before.js
post f 'Array.from({ length: 110 }, (_, id) => t.insert({ shop: "ab"[id % 2], id, price: id })).length'
post f 't.insert({ shop: "b", id: 0, price: 0 })'
deploy after.js
for job in table.orders once billing; do post synod/jobs/$job; done
save check.json

post f 't.delete(["b", 0])'
post synod/jobs/table.orders
post f '[t.delete(["b", 1]), t.insert({ shop: "b", id: 111, price: 7 })]'
post f 't.progress()' | grep rewrite
save rows.json

until post synod/jobs/table.orders | grep '"more":false'; do :; done
post f '({
  rows: t.list({ limit: 54 }).cursor,
  reverse: t.list({ prefix: ["b"], reverse: true, limit: 2 }).cursor,
  index: t.by.shop.list({ prefix: ["b"], limit: 3 }).cursor,
  unique: t.by.id.list({ limit: 108 }).cursor,
  sums: t.sums.total.list({ limit: 1 }).cursor,
})' > "$here/cursors.json"
"$synod" app build app --out "$here/bundle.json"
