# shellcheck shell=bash disable=SC2154 # the script of each cloud sets inside and outside
# What the scripts of all clouds share. Each defines `create NODE...`, which starts these nodes,
# and the arrays `outside` and `inside`: each node's host for clients, and for other nodes.
set -euo pipefail

client_port=8000
node_port=8001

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

need NAME MEMBERS CONSTITUTION POLICY -- synod jq curl
[[ $NAME =~ ^[a-z][a-z0-9]{2,19}$ ]] || fail "NAME is \"$NAME\": use 3 to 20 lower-case letters and digits, and begin with a letter"
members=("$MEMBERS"/*_enc_pubk.pem)
[ -f "${members[0]}" ] || fail "$MEMBERS has no member: make each with synod member keygen --enc-key"
scripts=(actions.js validate.js resolve.js apply.js)
work=$PWD/$NAME
mkdir -p "$work"

# write_policy SECTION [FLAG...] writes the policy with which the first node is verified: the user's, but
# without virtual code, and with the constitution and the values of these flags.
write_policy() {
  local section=$1 script flags=()
  shift
  jq -e --arg s "$section" '.[$s]' "$POLICY" >/dev/null || fail "$POLICY has no section $section"
  for script in "${scripts[@]}"; do flags+=(--constitution "$CONSTITUTION/$script"); done
  synod attest policy "${flags[@]}" "$@" >"$work/computed.json"
  jq --slurpfile ours "$work/computed.json" '
    del(.virtual) | .constitution = $ours[0].constitution
    | if $ours[0].snp then .snp.host_data = $ours[0].snp.host_data else . end' "$POLICY" >"$work/policy.json"
}

# write_values NODE PREFIX writes a node's values and the files that they name to the directory nodeNODE.
# PREFIX is the place of these files for the node. All of them are public.
write_values() {
  local dir=$work/node$1 command script key i=0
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

# write_disks NODE FORMAT SUFFIX makes the disk dataNODE, and with the first node the disk boot.
write_disks() {
  if [ "$1" = 0 ]; then
    rm -f "$work/boot$3"
    synod image disk boot "$IMAGE" --format "$2" --out "$work/boot$3"
  fi
  write_values "$1" ""
  rm -f "$work/data$1$3"
  synod image disk data --launch "$IMAGE/launch.json" --values "$work/node$1/values.json" --size "${DISK_GIB:-16}" --format "$2" --out "$work/data$1$3"
}

# get NODE PATH FLAG... waits until a node responds.
get() {
  curl --silent --show-error --fail --max-time 10 --retry 90 --retry-delay 10 --retry-all-errors "${@:3}" "https://${outside[$1]}:$client_port$2"
}

# start_service starts the first node, verifies it, and lets the others join. Run again, it continues.
start_service() {
  if [ ! -e "$work/first-created" ]; then
    create 0
    touch "$work/first-created"
  fi
  # Nothing authenticates this response. The certificate counts only once the evidence vouches for it.
  get 0 /node/network --insecure | jq -je .service_certificate >"$work/unverified.pem"
  synod identity verify "https://${outside[0]}:$client_port" --service-cert "$work/unverified.pem" --policy "$work/policy.json" ||
    fail "the first node is not verified, so no other has started. If you trust the values above, add them to $POLICY and run this again"
  mv "$work/unverified.pem" "$work/service_cert.pem"
  if [ ! -e "$work/others-created" ]; then
    create 1 2
    touch "$work/others-created"
  fi
  for node in 1 2; do
    get "$node" /node/ready/gov --cacert "$work/service_cert.pem"
    synod identity verify "https://${outside[$node]}:$client_port" --service-cert "$work/service_cert.pem" --policy "$work/policy.json"
  done
  echo "Three nodes run. Members can now open the service at https://${outside[0]}:$client_port, with $work/service_cert.pem"
}
