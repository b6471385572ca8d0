#!/usr/bin/env bash
# A cloud on this machine, in a network namespace of its own: its nodes are real processes, and virtual.
# Without an argument, it does what a consortium does. With "up", it is the cloud's up.sh.
if [ "${1:-}" = up ]; then
  . "$(dirname "$0")/../common.sh"
  outside=(10.80.0.10 10.80.0.11 10.80.0.12)
  inside=("${outside[@]}")
  create() {
    for node; do
      write_values "$node" ""
      # HOST_EDIT is what the host does to the values.
      jq --arg at "${inside[$node]}" "if .command.start then ${HOST_EDIT:-.} else . end"' | .network.node_to_node_interface.bind_address = "\($at):8001"
        | .network.rpc_interfaces.main.bind_address = "\($at):8000"' "$work/node$node/values.json" >"$work/node$node/node.json"
      (cd "$work/node$node" && exec synod-node --config node.json --log-level info >node.log 2>&1) &
    done
  }
  stay_in "this machine"
  pause=1
  synod attest policy --release "$(command -v synod-node)" >"$work/virtual.json"
  write_policy snp
  jq -s '.[0] + {constitution: .[1].constitution}' "$work/virtual.json" "$work/policy.json" >"$work/both.json"
  mv "$work/both.json" "$work/policy.json"
  start_service
  exit
fi

set -eu
ip link set lo up
for node in 0 1 2; do
  ip address add "10.80.0.1$node/32" dev lo
  synod member keygen --name "member$node" --enc-key >/dev/null
done
echo '{"snp": {}}' >policy.json
bash "$0" up && code=0 || code=$?
echo "the first run ended with $code"
[ "$code" = 6 ] || exit 0

export SYNOD_URL=https://10.80.0.10:8000 SYNOD_SERVICE_CERT=$NAME/service_cert.pem
members=(--as member0 --as member1)
synod member activate "${members[@]}" --charter "$NAME/charter.json"
for id in $(cat "$NAME/pending"); do
  synod proposal create --action transition_node_to_trusted --arg "node_id=$id" \
    --arg "valid_from=$(date -u +%y%m%d%H%M%SZ)" --arg validity_period_days=90 "${members[@]}" --vote
done
bash "$0" up >said
synod proposal create --action transition_service_to_open --arg "next_service_identity=$(cat "$SYNOD_SERVICE_CERT")"$'\n' "${members[@]}" --vote
synod member activate --as member2 --charter "$NAME/charter.json" # a late founder
unset SYNOD_SERVICE_CERT
tail -n 1 said | bash # the command that the script has named
synod member list --policy trust.json
echo "the trust file works"
