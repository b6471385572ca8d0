# shellcheck shell=bash disable=SC2154 # the script of each cloud sets inside and outside
# What the scripts of all clouds share. Each calls `stay_in`, and defines `create NODE...`, which starts these nodes,
# and the arrays `outside` and `inside`: each node's host for clients, and for other nodes.
# That starts nodes without seats. With PARTIES, seats.sh takes over.
set -euo pipefail

client_port=8000
node_port=8001
tries=90
pause=10 # seconds
launch="" # the launch document, if the nodes are virtual machines
PATH=$PATH:/usr/sbin:/sbin # where synod finds mke2fs too
unset SYNOD_POLICY # it would be the trust file of another service

fail() {
  echo "up.sh: $*" >&2
  exit 1
}

# need VARIABLE... -- PROGRAM...
need() {
  while [ "$1" != -- ]; do
    [ -n "${!1:-}" ] || fail "$1 is not set: see deploy/README.md"
    shift
  done
  shift
  for program; do
    command -v "$program" >/dev/null || fail "$program is not installed"
  done
}

need NAME POLICY -- synod jq curl
[[ $NAME =~ ^[a-z][a-z0-9]{2,19}$ ]] || fail "NAME is \"$NAME\": use 3 to 20 lower-case letters and digits, and begin with a letter"
if [ -z "${PARTIES:-}" ]; then
  [[ ! ${1:-} =~ ^(replace|status)$ ]] || fail "$1 is for a service with seats: set PARTIES, as in deploy/README.md"
  [ -n "${MEMBERS:-}" ] || fail "neither PARTIES nor MEMBERS is set: see deploy/README.md"
  need CONSTITUTION --
  members=("$MEMBERS"/*_enc_pubk.pem)
  [ -f "${members[0]}" ] || fail "$MEMBERS has no member: make each with synod member keygen"
fi
scripts=(actions.js validate.js resolve.js apply.js)
work=$PWD/$NAME
mkdir -p "$work"

# stay_in PLACE refuses to continue what an earlier run has begun elsewhere.
stay_in() {
  place=$1
  [ ! -e "$work/place" ] || [ "$(cat "$work/place")" = "$place" ] ||
    fail "$work belongs to $(cat "$work/place"), not to $place: choose another NAME"
}

# read_zones PATTERN EXAMPLE sets the array zones from ZONES, which may be empty.
read_zones() {
  local zone seen=" "
  read -ra zones <<<"${ZONES:-}"
  for zone in "${zones[@]}"; do
    [[ $zone =~ $1 ]] || fail "ZONES has \"$zone\": want zones with spaces between them, as in \"$2\""
    [[ $seen != *" $zone "* ]] || fail "ZONES has $zone twice, so one failure could stop two nodes"
    seen+="$zone "
  done
}

# need_section SECTION
need_section() {
  jq -e --arg s "$1" '.[$s]' "$POLICY" >/dev/null || fail "$POLICY must be JSON in UTF-8, with the section $1"
}

# write_policy SECTION [FLAG...] writes the policy with which the first node is verified: the user's, but
# without virtual code and what a new service cannot have, and with the constitution and the values of these flags.
write_policy() {
  local script flags=()
  need_section "$1"
  shift
  for script in "${scripts[@]}"; do flags+=(--constitution "$CONSTITUTION/$script"); done
  synod attest policy "${flags[@]}" "$@" >"$work/computed.json"
  jq --slurpfile ours "$work/computed.json" '
    del(.virtual, .service_keys, .application) | .constitution = $ours[0].constitution
    | if $ours[0].snp then .snp.host_data = $ours[0].snp.host_data else . end' "$POLICY" >"$work/policy.json"
}

# write_values NODE PREFIX [DIRECTORY] writes a node's values and the files that they name, by default to nodeNODE.
# PREFIX is the place of these files for the node. All of them are public.
write_values() {
  local dir=${3:-$work/node$1} command script key i=0
  rm -rf "$dir"
  mkdir "$dir"
  if [ "$1" = 0 ]; then
    for script in "${scripts[@]}"; do cp "$CONSTITUTION/$script" "$dir"; done
    for key in "${members[@]}"; do
      cp "$key" "$dir/member${i}_enc_pubk.pem"
      cp "${key%_enc_pubk.pem}_cert.pem" "$dir/member${i}_cert.pem"
      i=$((i + 1))
    done
    command=$(jq -n --arg at "$2" --argjson n "$i" '{type: "Start", start: {
      constitution_files: [$at + $ARGS.positional[]],
      members: [range($n) | {certificate_file: "\($at)member\(.)_cert.pem", encryption_public_key_file: "\($at)member\(.)_enc_pubk.pem"}],
      service_configuration: {recovery_threshold: ($n / 2 | floor + 1)},
      initial_service_certificate_validity_days: 90}}' --args "${scripts[@]}")
  else
    cp "$work/service_cert.pem" "$dir"
    command=$(jq -n --arg at "$2" --arg target "${inside[0]}:$client_port" \
      '{type: "Join", service_certificate_file: "\($at)service_cert.pem", join: {target_rpc_address: $target}}')
  fi
  jq -n --argjson command "$command" --arg outside "${outside[$1]}" --arg inside "${inside[$1]}" \
    --arg clients "$client_port" --arg nodes "$node_port" '{
    command: $command,
    network: {
      node_to_node_interface: {published_address: "\($inside):\($nodes)"},
      rpc_interfaces: {main: {published_address: "\($outside):\($clients)"}}},
    node_certificate: {
      initial_validity_days: 90,
      subject_alt_names: [[$outside, $inside] | unique[] | (if test("^[0-9.]+$") then "iPAddress:" else "dNSName:" end) + .]}}' >"$dir/values.json"
}

# write_disk FILE ARGUMENT... makes a disk, unless an earlier run has. A second one would have other bytes,
# and Terraform would want to replace the disk that has the ledger.
write_disk() {
  [ ! -e "$work/$1" ] || return 0
  rm -f "$work/unfinished"
  synod image disk "${@:2}" --out "$work/unfinished"
  mv "$work/unfinished" "$work/$1"
}

# write_disks NODE FORMAT SUFFIX makes the disk dataNODE, and with the first node the disk boot.
write_disks() {
  [ "$1" != 0 ] || write_disk "boot$3" boot "$IMAGE" --format "$2"
  write_values "$1" ""
  write_disk "data$1$3" data --launch "$launch" --values "$work/node$1/values.json" --size "${DISK_GIB:-16}" --format "$2"
}

# get NODE PATH FLAG... waits until a node responds.
get() {
  curl --silent --show-error --fail --max-time 10 --retry "$tries" --retry-delay "$pause" --retry-all-errors "${@:3}" "https://${outside[$1]}:$client_port$2"
}

# verify NODE CERTIFICATE
verify() {
  synod identity verify "https://${outside[$1]}:$client_port" --service-cert "$2" --policy "$work/policy.json"
}

# write_charter says what the first node has to found. No evidence covers a node's values, so the host could add a
# member or a key of its own. The charter is made from the user's files alone, and in each run, because POLICY can change.
write_charter() {
  local flags=(--name "$NAME" --values "$work/founding/values.json" --policy "$work/policy.json")
  [ -z "$launch" ] || flags+=(--launch "$launch")
  write_values 0 "" "$work/founding"
  synod charter write "${flags[@]}" --out "$work/charter.json" >/dev/null
}

# await_joins writes the IDs of the nodes that members must still trust to the file pending.
await_joins() {
  local try
  for ((try = 0; try < tries; try++)); do
    get 0 /node/network/nodes --cacert "$work/service_cert.pem" |
      jq --arg one "${outside[1]}:$client_port" --arg two "${outside[2]}:$client_port" \
        '[.nodes[] | select(.status != "Retired") | .at = .rpc_interfaces.main.published_address | select(.at == $one or .at == $two)]' >"$work/joined.json"
    if jq -e 'unique_by(.at) | length == 2' "$work/joined.json" >/dev/null; then
      jq -r 'group_by(.at)[] | select(all(.status == "Pending"))[].node_id' "$work/joined.json" >"$work/pending"
      return
    fi
    sleep "$pause"
  done
  fail "the other nodes have not both asked to join: read their logs, and run this again"
}

# start_service starts the first node, verifies it, and lets the others join. Run again, it continues.
start_service() {
  local node
  echo "$place" >"$work/place"
  write_charter
  if [ ! -e "$work/first-created" ]; then
    create 0
    touch "$work/first-created"
  fi
  if [ -e "$work/service_cert.pem" ]; then
    verify 0 "$work/service_cert.pem"
  else
    # Nothing authenticates this response. The certificate counts only once the evidence vouches for it.
    get 0 /node/network --insecure | jq -je .service_certificate >"$work/unverified.pem"
    verify 0 "$work/unverified.pem" ||
      fail "the first node is not verified, so no other has started. If you trust the values above, add them to $POLICY and run this again"
    synod charter check "$work/charter.json" --url "https://${outside[0]}:$client_port" --service-cert "$work/unverified.pem" ||
      fail "the first node has not passed the comparison with the charter, so no other has started. If it differs, delete it, and start again with another NAME"
    mv "$work/unverified.pem" "$work/service_cert.pem"
  fi
  if [ ! -e "$work/others-created" ]; then
    create 1 2
    touch "$work/others-created"
  fi
  await_joins
  if [ -s "$work/pending" ]; then
    echo "The service is at https://${outside[0]}:$client_port, with $work/service_cert.pem. These nodes are Pending:"
    cat "$work/pending"
    echo "Give each member $work/charter.json, for: synod member activate --as MEMBER --charter charter.json"
    echo "Members compare each ID with the node's log, and vote for transition_node_to_trusted (see deploy/README.md). Then run this again."
    exit 6 # as synod does when votes are missing
  fi
  for node in 1 2; do
    get "$node" /node/ready/gov --cacert "$work/service_cert.pem"
    verify "$node" "$work/service_cert.pem"
  done
  echo "Three nodes run. Members can now open the service at https://${outside[0]}:$client_port, with $work/service_cert.pem"
  echo "When it is open, write the file with which clients trust it:"
  printf '  synod trust write --url %q --service-cert %q --policy %q --out trust.json\n' \
    "https://${outside[0]}:$client_port" "$work/service_cert.pem" "$work/policy.json"
}
