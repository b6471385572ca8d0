#!/usr/bin/env bash
# Starts three nodes on Azure's confidential container instances. See ../README.md.
here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
. "$here/../common.sh"
. "$here/group.sh"
need GROUP ARCHIVE IMAGE -- az docker
if [ -n "${PARTIES:-}" ]; then
  . "$here/../seats.sh"
  . "$here/seat.sh"
  run_seats "$@"
  exit
fi
read_zones '^[1-9]$' "1 2 3"
[[ ${#zones[@]} = [03] ]] || fail "ZONES is \"$ZONES\": name a zone for each of the three nodes, as in \"1 2 3\""
stay_in "containers in the group $GROUP${zones[*]:+, in the zones ${zones[*]}}"

location=$(az group show --name "$GROUP" --query location --output tsv)
outside=("$NAME-"{0,1,2}".$location.azurecontainer.io")
inside=("${outside[@]}")

create() {
  local node directories=()
  for node; do
    write_values "$node" /etc/synod/
    jq -s '.[0] * .[1]' "$here/node.json" "$work/node$node/values.json" >"$work/node$node/node.json"
    rm "$work/node$node/values.json"
    directories+=("$work/node$node")
  done
  deploy "$NAME" "${zones[*]}" 0 "${directories[@]}"
}

[ -e "$work/first-created" ] || write_security_policy # until then, ARCHIVE and IMAGE can be corrected
write_policy snp --security-policy "$work/policy.rego"
start_service
