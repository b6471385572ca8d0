# shellcheck shell=bash disable=SC2154,SC2034 # ../seats.sh shares variables with this file
# One seat at Google; see ../seats.sh. Each seat has its own directory for Terraform.
need PROJECT ZONES IMAGE CLIENTS -- terraform mke2fs
read_zones '^[a-z]+-[a-z]+[0-9]+-[a-z]$' "europe-west4-a europe-west4-b europe-west4-c"
stay_in "seats in the project $PROJECT in ${zones[*]}"
need_section tdx

# apply COUNT has Terraform create the seat's resources, with 0 or 1 machines.
apply() {
  jq -n --arg name "$resources" --arg project "$PROJECT" --arg zone "$zone" --arg clients "$CLIENTS" --argjson nodes "$1" \
    --argjson seat true --argjson peers "$peers" --argjson generation "$generation" '$ARGS.named' >"$dir/terraform.tfvars.json"
  cp "$here/main.tf" "$dir"
  terraform -chdir="$dir" init -input=false
  terraform -chdir="$dir" apply -input=false -auto-approve
}

allocate_address() {
  apply 0
  address=$(terraform -chdir="$dir" output -json | jq -er '.outside.value[0]')
}

# Terraform only has to forget the old disk, which it refuses to delete. It replaces the machine, whose image changes.
remove_machine() {
  local known
  known=$(terraform -chdir="$dir" state list)
  [[ $known != *google_compute_disk.data* ]] || terraform -chdir="$dir" state rm google_compute_disk.data
}

create_machine() {
  write_seat_disks google .tar.gz
  apply 1
}

update_firewall() { apply 1; }
