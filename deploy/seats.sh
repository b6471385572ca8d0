# shellcheck shell=bash disable=SC2154,SC2034 # common.sh and the script of each cloud share variables with this file
# Keeps one seat in each of ZONES. Each seat has its own copy of the cloud's template, and nodes use only public
# addresses. So a change of one seat cannot touch another, and it does not matter in whose account the others are.
#
# The script of a cloud calls `read_zones`, `stay_in` and `need_section`, and defines these functions. They work on
# the seat that `select_seat` has chosen, and each can be repeated after a failure.
#
#   allocate_address  creates all but the machine and its disks, and sets `address`
#   remove_machine    makes room for the next machine, and leaves the last one's data disk as it is
#   create_machine    starts a machine with the values in $dir/values
#   update_firewall   applies CLIENTS and `peers`
#
# If the script itself makes a part of what the evidence covers, it also replaces `prepare_code` and `own_host_data`.
umask 077 # the disks have the hosts' keys

hosts_min=3 # with fewer, the restart of one machine costs the quorum
peers='[]'

prepare_code() { :; }
own_host_data() { :; }

# undecided LINE... ends as synod does when it waits for other people.
undecided() {
  printf '%s\n' "$@"
  exit 6
}

# select_seat NUMBER
select_seat() {
  number=$1
  seat=$NAME-$number
  zone=${zones[$number]}
  resources=${NAME}seat$number # Azure's galleries allow no hyphen
  dir=$work/seat$number
  party=$dir/${seat}_party.json
  generation=1
  [ ! -e "$dir/generation" ] || generation=$(cat "$dir/generation")
}

own_address() { jq -r .host.address "$party"; }

# write_party gives the seat an address and a host, and adds their party file to PARTIES.
write_party() {
  local copy=$PARTIES/${party##*/}
  if [ ! -e "$party" ]; then
    mkdir -p "$dir"
    allocate_address
    synod seat keygen --name "$seat" --no-member --address "$address:$client_port" --dir "$dir" >/dev/null
  fi
  [ -e "$copy" ] || install -m 644 "$party" "$copy"
  cmp -s "$party" "$copy" || fail "$copy is not the file of this seat: remove it, or choose another NAME if another party has this one"
}

# read_hosts sets `hosts` to the names and addresses of all parties with a host, sorted by name.
read_hosts() {
  party_files=("$PARTIES"/*_party.json)
  hosts=$(jq -sc 'map(select(.host) | {name, address: .host.address}) | sort_by(.name)' "${party_files[@]}") ||
    fail "the party files in $PARTIES must be JSON in UTF-8"
  mapfile -t addresses < <(jq -r '.[].address' <<<"$hosts")
  if [ -n "${PEERS:-}" ]; then
    peers=$(jq -cn --arg ranges "$PEERS" '$ranges | split(",")')
    return
  fi
  peers=$(jq -ec 'map(.address | sub(":[0-9]+$"; "")) | unique | select(all(test("^[0-9.]+$")))' <<<"$hosts") ||
    fail "the hosts are at ${addresses[*]}, but a firewall needs IPv4 addresses: set PEERS to the CIDR ranges of all hosts"
}

# accepted_code prints what POLICY says about code on hardware. Members compare the constitution, in synod seat found.
accepted_code() {
  own_host_data | jq --slurpfile own /dev/stdin 'del(.virtual, .service_keys, .consortium, .constitution, .application)
    | if $own == [] then . else .snp.host_data |= (. + $own | unique_by(.value)) end' "$POLICY"
}

# write_seat_policy takes only the service from TRUST. The code in that file is outdated by each new image.
write_seat_policy() {
  local trust
  accepted_code >"$work/policy.json"
  if [ -z "${TRUST:-}" ]; then
    [ ! -e "$work/trust.json" ] || fail "TRUST is not set, but the service is founded: set it to the trust file, or remove $work/trust.json if it is not"
    return
  fi
  trust=$(jq -e --slurpfile trust "$TRUST" '. + ($trust[0] | select(.consortium) | {service_keys, consortium})' "$work/policy.json") ||
    fail "$TRUST must be a trust file in UTF-8, as synod seat found writes it"
  printf '%s\n' "$trust" >"$work/trust.json"
}

# write_seat_values writes the machine's values, and the files that they name. Without TRUST, it founds the service.
write_seat_values() {
  local values=$dir/values source i
  rm -rf "$values"
  mkdir "$values"
  cp "$dir/${seat}_host_cert.pem" "$values/host_cert.pem"
  cp "$dir/${seat}_host_privk.pem" "$values/host_privk.pem"
  if [ -n "${TRUST:-}" ]; then
    cp "$work/trust.json" "$values"
    source='{"trust_file": "trust.json"}'
  else
    for i in "${!party_files[@]}"; do cp "${party_files[$i]}" "$values/party$i.json"; done
    source=$(jq -n --argjson n "${#party_files[@]}" '{start: {party_files: [range($n) | "party\(.).json"]}}')
  fi
  jq --argjson source "$source" --argjson hosts "$hosts" --arg nodes "$node_port" '
    .host.address as $own | ($own | sub(":[0-9]+$"; "")) as $ip | {
    seat: ({host_certificate_file: "host_cert.pem", host_key_file: "host_privk.pem", peers: ($hosts | map(.address) - [$own])} + $source),
    network: {
      node_to_node_interface: {published_address: "\($ip):\($nodes)"},
      rpc_interfaces: {main: {published_address: $own}}},
    node_certificate: {subject_alt_names: ["iPAddress:\($ip)"]}}' "$party" >"$values/values.json"
}

# write_seat_disks FORMAT SUFFIX makes the disks boot-GENERATION and data0-GENERATION.
write_seat_disks() {
  write_disk "seat$number/boot-$generation$2" boot "$IMAGE" --format "$1"
  write_disk "seat$number/data0-$generation$2" data --launch "$IMAGE/launch.json" --values "$dir/values/values.json" \
    --size "${DISK_GIB:-16}" --format "$1"
}

# apply_seat takes the steps that the seat still lacks. A machine that exists is left alone.
apply_seat() {
  local firewall="$CLIENTS $peers"
  if [ "$generation" -gt 1 ] && [ ! -e "$dir/removed-before-$generation" ]; then
    remove_machine
    touch "$dir/removed-before-$generation"
  fi
  if [ ! -e "$dir/created-$generation" ]; then
    write_seat_values
    create_machine
    echo "$firewall" >"$dir/firewall"
    touch "$dir/created-$generation"
  fi
  if [ "$(cat "$dir/firewall")" != "$firewall" ]; then
    update_firewall
    echo "$firewall" >"$dir/firewall"
  fi
}

# ask ADDRESS COMMAND... runs a command of synod, which accepts only the trusted service and code.
ask() { synod "${@:2}" --url "https://$1" --policy "$work/trust.json"; }

# find_quorum sets `serving` to the address of a node that has a quorum, or to nothing.
find_quorum() {
  for serving in "${addresses[@]}"; do
    echo "$serving:"
    ask "$serving" status --timeout 10s && return
  done >"$work/status.log" 2>&1
  serving=""
}

# need_quorum CONSEQUENCE
need_quorum() {
  find_quorum
  [ -z "$serving" ] || return 0
  cat "$work/status.log" >&2
  fail "no node with the service of $TRUST and the code of $POLICY has a quorum, $1. Check these files, and run up.sh status"
}

# await_vote asks the seat's own machine. Another node could still count the vote of the machine before it.
await_vote() {
  local try own
  own=$(own_address)
  for ((try = 0; try < tries; try++)); do
    if ask "$own" seat list -o json 2>"$dir/wait.log" | jq -se --arg seat "$seat" 'any(.[][]; .name == $seat and .state == "voting")' >/dev/null; then
      synod identity verify "https://$own" --policy "$work/trust.json"
      echo "The seat $seat votes, at https://$own"
      return
    fi
    sleep "$pause"
  done
  cat "$dir/wait.log" >&2
  fail "the seat $seat does not vote: read its machine's log. Members must have allowed its code, and $POLICY must list it"
}

# found starts the first machine, if it is one of these. All parties choose the same one, or there would be two services.
found() {
  local first own i
  first=$(jq -r '.[0].name' <<<"$hosts")
  for i in "${!zones[@]}"; do
    select_seat "$i"
    [ "$seat" = "$first" ] || continue
    apply_seat
    own=$(own_address)
    # Nothing authenticates this response. It serves only to show wrong code before members spend time on it.
    curl --silent --show-error --fail --max-time 10 --retry "$tries" --retry-delay "$pause" --retry-all-errors --insecure "https://$own/node/network" |
      jq -je .service_certificate >"$work/unverified.pem"
    synod identity verify "https://$own" --service-cert "$work/unverified.pem" --policy "$work/policy.json" ||
      fail "the first node is not verified, so no other has started. If you trust the values above, add them to $POLICY and run this again"
    undecided "The first node runs at https://$own. Send each member the files in $PARTIES, for:" \
      "  synod seat found --as MEMBER --policy policy.json *_party.json" \
      "That writes trust.json. Then run this again, with TRUST=trust.json."
  done
  undecided "The host $first starts the service. When members have run synod seat found, run this again with TRUST=trust.json."
}

up() {
  local i
  [ "${#addresses[@]}" -ge "$hosts_min" ] ||
    undecided "$PARTIES has ${#addresses[@]} of at least $hosts_min hosts. Exchange its files with the other parties, and run this again."
  [ -n "${TRUST:-}" ] || found
  for i in "${!zones[@]}"; do
    select_seat "$i"
    [ ! -e "$dir/created-$generation" ] || continue
    need_quorum "so no machine could join" # a wrong trust file would stay on its disk
    break
  done
  for i in "${!zones[@]}"; do
    select_seat "$i"
    apply_seat
  done
  for i in "${!zones[@]}"; do
    select_seat "$i"
    await_vote
  done
}

# has_whole_ledger ADDRESS is only the word of whoever responds. It prevents a mistake, and the old disk stays anyway.
has_whole_ledger() {
  curl --silent --fail --max-time 10 --insecure "https://$1/node/state" | jq -se 'any(.ledger_first_seqno == 1)' >/dev/null
}

# need_spare refuses to give up a machine that the service needs.
need_spare() {
  local absent own other
  need_quorum "so this disk may have commits that the others lack"
  ask "$serving" seat list -o json >"$work/seats.json"
  jq -e 'length > 0 and all(.state != "unknown")' "$work/seats.json" >/dev/null || fail "the states of the seats are unknown: run up.sh status"
  absent=$(jq -r --arg seat "$seat" 'map(select(.state != "voting").name) | if any(. == $seat) then "" else join(", ") end' "$work/seats.json")
  [ -z "$absent" ] || fail "the service needs the vote of $seat, because these seats do not vote: $absent. Wait for them, or replace them first"
  own=$(own_address)
  has_whole_ledger "$own" || return 0
  for other in "${addresses[@]}"; do
    [ "$other" != "$own" ] || continue
    has_whole_ledger "$other" && return
  done
  fail "only $seat has the whole ledger: wait until another node has fetched it"
}

# replace NUMBER gives a seat a new machine with new disks. Its host and its address stay.
replace() {
  select_seat "$1"
  need_spare
  echo $((generation + 1)) >"$dir/generation"
  select_seat "$1"
  apply_seat
  await_vote
  echo "Its earlier data disk still exists. It has the host's key: delete it when you no longer need its ledger."
}

status() {
  local address
  find_quorum
  if [ -n "$serving" ]; then
    ask "$serving" seat list
    return
  fi
  for address in "${addresses[@]}"; do
    synod recovery offers --url "https://$address" 2>>"$work/status.log" || continue
    undecided "No node has a quorum. Keepers choose among these offers by themselves. Without them, each member runs:" \
      "  synod recovery approve --as MEMBER --policy trust.json --url ADDRESS_OF_THE_LONGEST"
  done
  cat "$work/status.log" >&2
  fail "no node has a quorum, and no host offers its ledger: start the machines that have stopped, and read their logs"
}

# run_seats [replace NUMBER | status]
run_seats() {
  local i
  [ -z "${MEMBERS:-}${CONSTITUTION:-}" ] || fail "with PARTIES, the party files name the members, and the constitution is seats: unset MEMBERS and CONSTITUTION"
  case "$#:$*" in
  0:) ;;
  1:status) need TRUST -- ;;
  "2:replace "[0-9])
    need TRUST --
    [ -e "$work/seat$2/${NAME}-$2_party.json" ] || fail "$work has no seat $2: the seats have the numbers 0 to $((${#zones[@]} - 1)), and up.sh makes them"
    ;;
  *) fail "usage: up.sh [replace NUMBER | status]" ;;
  esac
  jq -se 'any(.member)' "$PARTIES"/*_party.json >/dev/null ||
    fail "$PARTIES must have each member's NAME_party.json, in UTF-8: make it with synod seat keygen --name NAME"
  [ "${1:-}" = status ] || prepare_code
  write_seat_policy
  if [ $# = 0 ]; then
    echo "$place" >"$work/place"
    for i in "${!zones[@]}"; do
      select_seat "$i"
      write_party
    done
  fi
  read_hosts
  "${1:-up}" "${@:2}"
}
