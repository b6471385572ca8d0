#!/usr/bin/env bash
# Starts three nodes on Azure's confidential VMs. See ../README.md.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common.sh"
need GROUP IMAGE CLIENTS -- az qemu-img mke2fs truncate

# deploy NODE... creates what all nodes share, and these nodes. It prints the template's outputs.
deploy() {
  az deployment group create --resource-group "$GROUP" --name "$NAME" --template-file "$here/template.json" \
    --parameters "name=$NAME" "clients=$CLIENTS" "nodes=$(jq -cn '$ARGS.positional' --jsonargs "$@")" --query properties.outputs --output json
}

# upload NAME uploads the file disk.raw in the only format that Azure takes.
upload() {
  qemu-img convert -f raw -O vpc -o subformat=fixed,force_size "$work/disk.raw" "$work/disk.vhd"
  az storage blob upload --account-name "$(jq -r .storage.value "$work/outputs.json")" --auth-mode key --container-name disks \
    --type page --name "$1.vhd" --file "$work/disk.vhd" --overwrite --output none
  rm "$work/disk.raw" "$work/disk.vhd"
}

create() {
  local node
  for node; do
    if [ "$node" = 0 ]; then
      write_boot_disk "$work/disk.raw"
      upload boot
    fi
    write_disk "$node" "$work/disk.raw"
    upload "data$node"
  done
  deploy "$@" >/dev/null
}

write_policy azure_cvm
deploy >"$work/outputs.json" # the disks need the addresses
read -ra outside <<<"$(jq -r '.outside.value | join(" ")' "$work/outputs.json")"
read -ra inside <<<"$(jq -r '.inside.value | join(" ")' "$work/outputs.json")"
start_service
