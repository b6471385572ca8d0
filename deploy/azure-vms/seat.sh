# shellcheck shell=bash disable=SC2154,SC2034 # ../seats.sh shares variables with this file
# One seat at Azure; see ../seats.sh. Azure itself restarts a machine after a failure or maintenance of its host.
need GROUP ZONES IMAGE CLIENTS -- az mke2fs
read_zones '^[1-9]$' "1 2 3"
stay_in "seats on VMs in the group $GROUP, in the zones ${zones[*]}"
need_section azure_cvm

# deploy NODES creates the seat's resources: with the machine for [0]. For [], it leaves any machine as it is.
deploy() {
  az deployment group create --resource-group "$GROUP" --name "$resources" --template-file "$here/template.json" \
    --parameters "name=$resources" "clients=$clients" "nodes=$1" seat=true "zone=$zone" "peers=$(without_overlaps <<<"$peers")" "generation=$generation" "size=$size" \
    --query properties.outputs --output json
}

allocate_address() {
  deploy '[]' >"$dir/outputs.json"
  address=$(jq -er '.outside.value[0]' "$dir/outputs.json")
}

# The boot disk goes with the machine. The data disk, the interface and the address stay.
remove_machine() { az vm delete --resource-group "$GROUP" --name "$resources-0" --yes; }

create_machine() {
  local disk
  write_seat_disks azure .vhd
  for disk in {boot,data0}"-$generation.vhd"; do
    az storage blob upload --account-name "$(jq -r .storage.value "$dir/outputs.json")" --auth-mode key --container-name disks \
      --type page --name "$disk" --file "$dir/$disk" --overwrite --output none
    rm "$dir/$disk"
  done
  deploy '[0]' >/dev/null
}

update_firewall() { deploy '[]' >/dev/null; }
