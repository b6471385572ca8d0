#!/usr/bin/env bash
# shellcheck disable=SC2154,SC2034 # ../seats.sh shares variables with this file
# A cloud with seats on this machine, in a network namespace of its own. A machine is synod seat run, with virtual nodes.
# Without an argument, it does what a consortium and the cloud do. With "up", it is the cloud's up.sh.

# boot NUMBER does with the disk of a seat what the image's init does.
boot() {
  (
    cd "$NAME/seat$1/disk" || exit
    mapfile -t flags < <(jq -r '"--address=" + .network.rpc_interfaces.main.published_address,
      "--node-address=" + .network.node_to_node_interface.published_address,
      (.seat | "--as=" + (.host_key_file | rtrimstr("_privk.pem")), "--policy=" + (.trust_file // "none"), "--url=https://" + .peers[],
        (.start // empty | "--start", .party_files[]))' values.json)
    exec synod seat run --virtual --bind "10.80.0.1$1" --offer-after 5s "${flags[@]}" >>log 2>&1
  ) &
  echo $! >"$NAME/seat$1/pid"
}

# power_off NUMBER. The node ends with its host.
power_off() { kill -KILL "$(cat "$NAME/seat$1/pid")" || true; }

if [ "${1:-}" = up ]; then
  . "$(dirname "$0")/../common.sh"
  . "$(dirname "$0")/../seats.sh"
  read_zones . "a b c"
  stay_in "this machine"
  pause=1
  accepted_code() { cat "$POLICY"; }
  allocate_address() { address=10.80.0.1$number; }
  remove_machine() {
    power_off "$number"
    mv "$dir/disk" "$dir/disk-before-$generation"
  }
  create_machine() {
    cp -r "$dir/values" "$dir/disk"
    boot "$number"
  }
  update_firewall() { :; }
  run_seats "${@:2}"
  exit
fi

set -eu
trap '[ $? = 0 ] || tail -n 30 "$NAME"/seat?/disk/log' EXIT
export PARTIES=parties ZONES="a b c" CLIENTS=10.80.0.0/24

# up CODE TEXT ARGUMENT... runs the script, and wants this exit code and text.
up() {
  local code=0
  bash "$0" up "${@:3}" >said 2>&1 || code=$?
  cat said
  [ "$code" = "$1" ] && grep -q "$2" said
}

# eventually COMMAND...
eventually() {
  for _ in {1..120}; do
    "$@" && return
    sleep 1
  done
  return 1
}

at() { synod "${@:2}" --url "https://10.80.0.1$1:8000" --policy trust.json; }

# is NUMBER STATE ASKED says whether a seat has a state, by the word of the seat ASKED.
is() { at "$3" seat list -o json | jq -se --arg state "$2" ".[0][$1].state == \$state"; }

ip link set lo up
for node in 0 1 2; do ip address add "10.80.0.1$node/32" dev lo; done
mkdir parties
for member in alice bob; do synod seat keygen --name $member; done
mv ./*_party.json parties
synod attest policy --release "$(command -v synod-node)" --out policy.json

up 6 "synod seat found"
synod seat found --as bob --virtual --policy policy.json --out bob.json parties/* &
synod seat found --as alice --virtual --policy policy.json parties/*
wait $!
export TRUST=trust.json
up 0 "bank-2 votes"
synod user keygen --name dana
at 0 user add dana_cert.pem --as alice --as bob

echo "== maintenance of the first machine, whose disk has no trust file"
power_off 0
eventually is 0 silent 1
up 1 "do not vote: bank-0" replace 1
boot 0
eventually is 0 voting 0

echo "== the first machine loses its disk"
power_off 0
eventually is 0 silent 1
up 0 "bank-0 votes" replace 0

echo "== all lose power"
# A host offers its ledger only once it has seen its node vote, which can be a round later than up.sh sees it.
eventually grep -q "votes in the seat bank-0" "$NAME/seat0/disk/log"
for node in 0 1 2; do power_off $node; done
up 1 "may have commits" replace 1
for node in 0 1 2; do boot $node; done
has_all_offers() { up 6 "recovery approve" status && [ "$(grep -c Recovering said)" = 3 ]; }
eventually has_all_offers
synod recovery approve --as alice --as bob --policy trust.json --url "$(awk '/longest/ {print $2; exit}' said)" --timeout 2m
eventually up 0 "bank-2 votes"

echo "== a machine that votes is replaced, with the trust file from before the recovery"
eventually up 0 "bank-2 votes" replace 2
up 0 voting status
[ "$(at 2 user list -o json | jq length)" = 1 ]
echo "the service has outlived all its machines"
