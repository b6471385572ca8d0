#!/usr/bin/env bash
# Starts three nodes on Google's machines with Intel TDX. See ../README.md.
here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
. "$here/../common.sh"
if [ -n "${PARTIES:-}" ]; then
  . "$here/../seats.sh"
  . "$here/seat.sh"
  run_seats "$@"
  exit
fi
need PROJECT ZONE IMAGE CLIENTS -- terraform mke2fs
launch=$IMAGE/launch.json
stay_in "the project $PROJECT in $ZONE"

# apply COUNT has Terraform create what all nodes share, and the first COUNT nodes.
apply() {
  jq -n --arg name "$NAME" --arg project "$PROJECT" --arg zone "$ZONE" --arg clients "$CLIENTS" --argjson nodes "$1" \
    '$ARGS.named' >"$work/terraform.tfvars.json"
  terraform -chdir="$work" apply -input=false -auto-approve
}

create() {
  local node
  for node; do write_disks "$node" google .tar.gz; done
  apply $((node + 1))
}

write_policy tdx
cp "$here/main.tf" "$work"
terraform -chdir="$work" init -input=false
[ -e "$work/boot.tar.gz" ] || apply 0 # the disks need the addresses
outputs=$(terraform -chdir="$work" output -json)
read -ra outside <<<"$(jq -r '.outside.value | join(" ")' <<<"$outputs")"
read -ra inside <<<"$(jq -r '.inside.value | join(" ")' <<<"$outputs")"
start_service
