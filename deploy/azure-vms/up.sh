#!/usr/bin/env bash
# Starts three nodes on Azure's confidential VMs. See ../README.md.
here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
. "$here/../common.sh"

# The sizes of v5 have Milan, whose secrets a host can extract: see docs/security/threat-model.md.
# The size is remembered, or a later run without VM_SIZE would replace a machine by one that the region may lack.
size=Standard_DC2as_v6
[ ! -s "$work/size" ] || size=$(cat "$work/size")
size=${VM_SIZE:-$size}
[[ $size =~ ^Standard_[DE]C[0-9]+i?ad?s_v[0-9]+$ ]] || fail "VM_SIZE is \"$size\": want one with AMD SEV-SNP, such as Standard_DC2as_v6"
echo "$size" >"$work/size"

# without_overlaps reads a JSON array of addresses and CIDR ranges, and prints those that lie in no other entry.
# Azure refuses a firewall rule whose ranges overlap, such as an office's range and a keeper in that office.
without_overlaps() {
  jq -c '
    def bounds: capture("^(?<address>[0-9]+([.][0-9]+){3})(/(?<bits>[12]?[0-9]|3[0-2]))?$")
      | pow(2; 32 - (.bits // "32" | tonumber)) as $size
      | (reduce (.address | split(".")[] | tonumber) as $byte (0; . * 256 + $byte)) as $address
      | ($address / $size | floor) * $size
      | {from: ., to: (. + $size)};
    def covers($outer; $inner): $outer.text == $inner.text
      or ($outer.from and $inner.from and $outer.from <= $inner.from and $inner.to <= $outer.to);
    reduce (.[] | {text: .} + (bounds // {})) as $new ([];
      if any(covers(.; $new)) then . else map(select(covers($new; .) | not)) + [$new] end)
    | map(.text)'
}
clients=$(jq -cn --arg ranges "${CLIENTS:-}" '$ranges | split(",")' | without_overlaps | jq -r 'join(",")')

if [ -n "${PARTIES:-}" ]; then
  . "$here/../seats.sh"
  . "$here/seat.sh"
  run_seats "$@"
  exit
fi
need GROUP IMAGE CLIENTS -- az mke2fs
launch=$IMAGE/launch.json
stay_in "VMs in the group $GROUP"

# deploy NODE... creates what all nodes share, and these nodes. It prints the template's outputs.
deploy() {
  az deployment group create --resource-group "$GROUP" --name "$NAME" --template-file "$here/template.json" \
    --parameters "name=$NAME" "clients=$clients" "nodes=$(jq -cn '$ARGS.positional' --jsonargs "$@")" "size=$size" \
    --query properties.outputs --output json
}

upload() {
  az storage blob upload --account-name "$(jq -r .storage.value "$work/outputs.json")" --auth-mode key --container-name disks \
    --type page --name "$1" --file "$work/$1" --overwrite --output none
  rm "$work/$1"
}

create() {
  local node
  for node; do
    write_disks "$node" azure .vhd
    [ "$node" != 0 ] || upload boot.vhd
    upload "data$node.vhd"
  done
  deploy "$@" >/dev/null
}

write_policy azure_cvm
deploy >"$work/outputs.json" # the disks need the addresses
read -ra outside <<<"$(jq -r '.outside.value | join(" ")' "$work/outputs.json")"
read -ra inside <<<"$(jq -r '.inside.value | join(" ")' "$work/outputs.json")"
start_service
