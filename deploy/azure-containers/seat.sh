# shellcheck shell=bash disable=SC2154,SC2034 # ../seats.sh shares variables with this file
# One seat in a container group; see ../seats.sh. Azure itself restarts the group, which keeps its name in DNS.
need ZONES -- sha256sum
read_zones '^[1-9]$' "1 2 3"
stay_in "seats in containers in the group $GROUP, in the zones ${zones[*]}"
need_section snp
CLIENTS=0.0.0.0/0 # a container group with a public address has no firewall
PEERS=0.0.0.0/0

# The security policy fixes this command, so nobody can add --virtual or change --node. It is the same for all seats,
# which therefore have one digest: each finds its address and its peers in the party files, by its key. With a trust
# file, --start has no effect. The paths are absolute, because the working directory is the host's.
command='["/usr/bin/synod", "seat", "run", "--node=/usr/bin/synod-node", "--dir=/var/lib/synod/seat", "--as=/etc/synod/host",
  "--policy=/etc/synod/trust.json", "--config=/etc/synod/settings.json", "--start", "/etc/synod"]'

# prepare_code writes the security policy for a new ARCHIVE or IMAGE.
prepare_code() {
  local release used
  release="$(sha256sum <"$ARCHIVE") $IMAGE"
  [ ! -e "$work/image" ] || [ "$(cat "$work/image")" != "$release" ] || return 0
  for used in "$work"/seat?/image; do
    [ -e "$used" ] || continue
    # Azure pulls the image again when it moves a group, whose policy would then refuse it.
    [[ $(cat "$used") = "$release" || $(cat "$used") != *" $IMAGE" ]] || fail "a seat runs $IMAGE from another archive than $ARCHIVE: give IMAGE a new tag"
  done
  rm -f "$work/image"
  write_security_policy
  synod attest policy --security-policy "$work/policy.rego" >"$work/code.json"
  echo "$release" >"$work/image"
  echo "Members must accept the security policy $work/policy.rego, whose host data is in $work/code.json (see deploy/README.md)."
}

# own_host_data prints that of the next container, and of those that run.
own_host_data() {
  local file
  for file in "$work/code.json" "$work"/seat?/code.json; do
    [ ! -e "$file" ] || jq '.snp.host_data[]' "$file"
  done
}

allocate_address() {
  local location
  location=$(az group show --name "$GROUP" --query location --output tsv)
  address=$resources-0.$location.azurecontainer.io
}

# The file share stays.
remove_machine() { az container delete --resource-group "$GROUP" --name "$resources-0" --yes --output none; }

create_machine() {
  local files=$dir/node0 i
  rm -rf "$files"
  mkdir "$files"
  cp "$dir"/values/host_{cert,privk}.pem "$files"
  [ -z "${TRUST:-}" ] || cp "$work/trust.json" "$files"
  for i in "${!party_files[@]}"; do cp "${party_files[$i]}" "$files/${i}_party.json"; done
  jq '{attestation: (.attestation | del(.require_hardware))}' "$here/node.json" >"$files/settings.json" # the seat sets the rest
  deploy "$resources" "$zone" "$generation" "$files"
  cp "$work/image" "$work/code.json" "$dir"
}

update_firewall() { :; }
