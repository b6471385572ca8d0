// The actions for a service whose nodes are run by several hosts. Put this file after actions.js and
// before validate.js, and use the resolve.js beside it.
//
// A seat lets one host keep one voting node in the service. A host is an operator member. Members
// set and remove seats. A host vacates and fills its own, and resolve.js lets it do so alone.

// A seat's host is a rule, which keepers and members compare in a recovery. Its node changes with each
// reboot, so that has a table of its own, which they do not compare.
const SEATS = "synod.seats";
const SEAT_NODES = "synod.seat_nodes";

// seatOfHost returns the name of a member's seat, or undefined.
function seatOfHost(id) {
  let found;
  ccf.kv["public:ccf.gov." + SEATS].forEach((value, key) => {
    if (ccf.bufToJsonCompatible(value).host_id === id) found = ccf.bufToStr(key);
  });
  return found;
}

// nodeInSeat returns the ID of the node that has last filled a seat, or undefined. It may have left since.
const nodeInSeat = (seat) => globalThis.row.get(SEAT_NODES, seat)?.node_id;

{
  const { gov, row, kind, wants, validity, ONLY } = globalThis; // a service's own action files may declare these names

  // With more voters, each commit waits for more nodes than any service needs.
  const SEATS_MAX = 15;

  const seatName = (value, name) => {
    kind.string(value, name);
    if (!/^[a-z0-9][a-z0-9-]{0,31}$/.test(value)) {
      throw new Error(`${name} must have 1 to 32 lower-case letters, digits or hyphens, and not begin with a hyphen`);
    }
  };

  function keysOf(table) {
    const keys = [];
    gov(table).forEach((_, key) => keys.push(ccf.bufToStr(key)));
    return keys;
  }

  const needSeat = (seat) => row.need(SEATS, seat, `There is no seat ${seat}`);
  const seatOfNode = (id) => keysOf(SEAT_NODES).find((seat) => nodeInSeat(seat) === id);
  const statusOf = (id) => (id === undefined ? undefined : row.get("nodes.info", id)?.status);
  // A retired node votes until consensus has dropped it, which can take long.
  const mayVote = (info) => info?.status === "Trusted" || (info?.status === "Retired" && info.retired_committed !== true);
  const isReadReplica = (id) => ccf.kv["public:synod.internal.node_readers"].has(ccf.strToBuf(id));

  // perform runs another action as the service has it, so that the service's own changes of it hold here too.
  function perform(name, args, proposalId) {
    const action = actions.get(name);
    if (action.run) action.run(args, proposalId);
    else action.apply(args, proposalId);
  }

  // guard lets refuse throw before an action runs. A service's own action files may have deleted the action.
  function guard(name, refuse) {
    const action = actions.get(name);
    if (action === undefined) return;
    const run = (action.run ?? action.apply).bind(action);
    action.run = (args, proposalId) => {
      refuse(args);
      run(args, proposalId);
    };
  }

  // needRoom throws unless a node may take a seat. If it came while the seat's last node may still vote, their
  // host would have two votes. So it would with the last node of a seat that members have taken from it.
  function needRoom(seat, id) {
    const info = row.need("nodes.info", id, `No such node: ${id}`);
    if (info.status === "Retired") throw new Error(`Node ${id} has left the service: start a new node`);
    if (isReadReplica(id)) throw new Error(`Node ${id} is a read replica, and a seat is for a voter`);
    const taken = seatOfNode(id);
    if (taken !== undefined) throw new Error(`Node ${id} already has the seat ${taken}`);
    const host = needSeat(seat).host_id;
    for (const name of keysOf(SEAT_NODES)) {
      const { node_id: before, former_host_id } = row.get(SEAT_NODES, name);
      if (name !== seat && former_host_id !== host) continue;
      if (mayVote(row.get("nodes.info", before))) {
        throw new Error(`The seat ${name} still has the node ${before}: vacate it, and wait until that node has left consensus`);
      }
    }
    return info;
  }

  const peerAddressOf = (info) => info.node_to_node_interface?.published_address;

  // The addresses outlive the node's own row. After a loss of the quorum, keepers look for the host at the one for clients.
  function putNode(seat, id, info) {
    const first = Object.keys(info.rpc_interfaces ?? {}).sort()[0];
    const address = info.rpc_interfaces?.[first]?.published_address;
    row.put(SEAT_NODES, { node_id: id, address, peer_address: peerAddressOf(info) }, seat);
  }

  function needHost(seat, id) {
    const { member_data: data } = row.need("members.info", id, `host_id names ${id}, which is not a member: add it first, with set_member`);
    if (!data?.is_operator || data.hidden_from_applications !== true || gov("members.encryption_public_keys").has(row.key(id))) {
      throw new Error(`Member ${id} cannot be a host: it needs is_operator and hidden_from_applications in its data, and no encryption key`);
    }
    const other = seatOfHost(id);
    if (other !== undefined && other !== seat) throw new Error(`Member ${id} already has the seat ${other}, and a host has only one`);
  }

  // A managed service removes each node that it has not started, and a sealed resume opens with any nodes
  // that have the keys. Neither knows of seats.
  function needOneController() {
    if (keysOf("members.info").some((id) => row.get("members.info", id).member_data?.owner === "Synod managed service")) {
      throw new Error("A managed network cannot have seats, because its server controls all nodes");
    }
    const sealing = ccf.kv["public:synod.gov.sealed_resume"].get(ONLY);
    if (sealing !== undefined && ccf.bufToJsonCompatible(sealing).allowed) {
      throw new Error("A service with sealed resume cannot have seats: pass set_sealed_resume with allowed=false first");
    }
  }

  // The host data alone would not tell, because the script of set_node_join_policy can admit more.
  const allowsVirtualNodes = () => gov("nodes.virtual.measurements").size + gov("nodes.virtual.host_data").size > 0;

  /* @action set_seat
  {
    "title": "Let a host keep one node in the service",
    "description": "The host can then replace that node without a vote, with any code that the join policy allows. On virtual nodes, the host can read all data.",
    "required": ["seat", "host_id", "host_can_read_data"],
    "properties": {
      "seat": { "title": "Seat", "description": "Its name: lower-case letters, digits and hyphens", "type": "string", "examples": ["bank-a"] },
      "host_id": { "title": "Host", "description": "The ID of an operator member", "type": "string" },
      "host_can_read_data": { "title": "The host can read all data", "description": "It must be set if virtual nodes may join", "type": "boolean" },
      "node_id": { "title": "Node", "description": "A trusted node that this host already runs", "type": "string" }
    }
  }
  */
  actions.set("set_seat", {
    check: wants({ seat: seatName, host_id: kind.id, host_can_read_data: kind.boolean, node_id: kind.optional(kind.id) }),
    run({ seat, host_id, host_can_read_data, node_id }) {
      needOneController();
      needHost(seat, host_id);
      if (allowsVirtualNodes() && !host_can_read_data) {
        throw new Error("Virtual nodes may join, so the host can read all data: say so with host_can_read_data=true");
      }
      const was = row.get(SEATS, seat);
      if (was === undefined && gov(SEATS).size >= SEATS_MAX) throw new Error(`A service can have at most ${SEATS_MAX} seats`);
      // Without a change there is no write, because on hardware each write to the rules costs a rekey.
      if (was?.host_id !== host_id) row.put(SEATS, { host_id }, seat);
      if (!node_id || node_id === nodeInSeat(seat)) return;
      const info = needRoom(seat, node_id);
      if (info.status !== "Trusted") throw new Error(`Node ${node_id} is not trusted: leave node_id out, and its host fills the seat`);
      putNode(seat, node_id, info);
    },
  });

  /* @action remove_seat
  {
    "title": "Remove a seat, and retire its node",
    "description": "Its host can add no node any more. It stays a member until remove_member.",
    "required": ["seat"],
    "properties": { "seat": { "title": "Seat", "type": "string", "examples": ["bank-a"] } }
  }
  */
  actions.set("remove_seat", {
    check: wants({ seat: seatName }),
    run({ seat }, proposalId) {
      const { host_id } = needSeat(seat);
      row.drop(SEATS, seat);
      const id = nodeInSeat(seat);
      if (id === undefined) return;
      if (statusOf(id) === "Trusted") perform("remove_node", { node_id: id }, proposalId);
      // The host may get another seat before this node has left consensus; see needRoom.
      const former_host_id = row.get(SEAT_NODES, seat).former_host_id ?? host_id;
      row.put(SEAT_NODES, { node_id: id, former_host_id }, seat);
    },
  });

  function needOwnNode({ seat, node_id, others }) {
    needSeat(seat);
    if (nodeInSeat(seat) !== node_id) throw new Error(`The seat ${seat} does not have the node ${node_id}`);
    // Hosts see new code at the same moment. Only the first may leave, or the service would lose its quorum.
    const left = (others ?? []).find((id) => statusOf(id) !== "Trusted");
    if (left !== undefined) throw new Error(`Node ${left} has left the service meanwhile: wait until its seat is filled again`);
  }

  /* @action vacate_seat
  {
    "title": "Retire the node in a seat",
    "description": "A host does this alone for its own seat.",
    "required": ["seat", "node_id"],
    "properties": {
      "seat": { "title": "Seat", "type": "string", "examples": ["bank-a"] },
      "node_id": { "title": "Node", "type": "string" },
      "others": { "title": "Other nodes", "description": "The action fails unless all of these are still trusted", "type": "array", "items": { "type": "string" } }
    }
  }
  */
  actions.set("vacate_seat", {
    check: wants({ seat: seatName, node_id: kind.id, others: kind.optional(kind.each(kind.id)) }, needOwnNode),
    run(args, proposalId) {
      needOwnNode(args);
      if (statusOf(args.node_id) === "Trusted") perform("remove_node", { node_id: args.node_id }, proposalId);
    },
  });

  // Both sides must agree. The host's signature of the ID shows that it wants this node: anybody can start one that
  // names the seat. The node's data shows that it was started for this seat: a host could otherwise sign the ID
  // of another's node, and then retire it.
  function needNewNode({ seat, node_id }) {
    needSeat(seat);
    const info = needRoom(seat, node_id);
    if (info.node_data?.seat !== seat) throw new Error(`Node ${node_id} was not started for the seat ${seat}`);
    // No node can join at the address of a trusted one. A host that took another's address while that one
    // restarts would keep it out.
    const address = peerAddressOf(info);
    const owner = keysOf(SEAT_NODES).find((name) => name !== seat && row.get(SEAT_NODES, name).peer_address === address);
    if (address !== undefined && owner !== undefined) {
      throw new Error(`Node ${node_id} publishes ${address} to other nodes, which is the address of the seat ${owner}: start a node with another one`);
    }
    return info;
  }

  /* @action fill_seat
  {
    "title": "Trust a node, in an empty seat",
    "description": "A host does this alone for its own seat. The node must have passed the join policy, and name the seat in its data.",
    "required": ["seat", "node_id", "valid_from"],
    "properties": {
      "seat": { "title": "Seat", "type": "string", "examples": ["bank-a"] },
      "node_id": { "title": "Node", "type": "string" },
      "valid_from": { "title": "Start of its certificate", "type": "string", "examples": ["2026-01-01T00:00:00Z"] },
      "validity_period_days": { "title": "Days of its certificate", "type": "integer", "minimum": 1 }
    }
  }
  */
  actions.set("fill_seat", {
    check: wants({ seat: seatName, node_id: kind.id, ...validity }, needNewNode),
    run(args, proposalId) {
      const { seat, node_id, valid_from, validity_period_days } = args;
      putNode(seat, node_id, needNewNode(args));
      // This changes nothing for the first node of a recovery, which is trusted already.
      perform("transition_node_to_trusted", { node_id, valid_from, validity_period_days }, proposalId);
    },
  });

  // Whoever starts or recovers a service gets trusted nodes without a proposal: the first one, and those on its
  // machine. If these had no seat, their host could fill its seat as well.
  guard("transition_service_to_open", () => {
    if (gov(SEATS).size === 0 || row.get("service.info").status === "Open") return;
    const seatless = keysOf("nodes.info").find((id) => mayVote(row.get("nodes.info", id)) && !isReadReplica(id) && seatOfNode(id) === undefined);
    if (seatless !== undefined) {
      throw new Error(`Node ${seatless} has no seat: let its host fill one, give it one with set_seat, or remove it and wait until it has left consensus`);
    }
  });

  guard("set_sealed_resume", ({ allowed }) => {
    if (allowed && gov(SEATS).size > 0) throw new Error("A service with seats cannot have sealed resume: use keepers instead");
  });
}
