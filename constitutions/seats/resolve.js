// resolve for a service whose nodes are run by several hosts; see seats.js. A host is an operator: a member with
// is_operator in its data. It has no vote. Alone, it can vacate and fill its own seat, renew the certificate
// of the node in it, and ask for a snapshot. All other proposals of an operator are rejected.
//
// The proposals of the other members need the votes of more than half of those who are active. Until the service
// opens, all of them count: otherwise the first one to activate would be a majority.

function memberInfo(id) {
  return globalThis.row.get("members.info", id);
}

// isOwnSeat reports whether a host's proposal is one that it needs for its own seat. It may have only one action, because
// each is judged by the tables from before the proposal.
function isOwnSeat(host, proposed) {
  const seat = seatOfHost(host);
  if (seat === undefined || proposed.length !== 1) return false;
  const [{ name, args }] = proposed;
  if (name === "vacate_seat" || name === "fill_seat") return args.seat === seat;
  if (name === "trigger_snapshot") return true; // a new node can keep only the ledger files before a snapshot
  return name === "set_node_certificate_validity" && args.node_id === nodeInSeat(seat);
}

export function resolve(proposal, proposerId, votes) {
  if (memberInfo(proposerId)?.member_data?.is_operator) {
    return isOwnSeat(proposerId, JSON.parse(proposal).actions) ? "Accepted" : "Rejected";
  }

  const isNew = globalThis.row.get("service.info").status === "Opening";
  const voters = new Set();
  let awaited = 0;
  ccf.kv["public:ccf.gov.members.info"].forEach((value, key) => {
    const info = ccf.bufToJsonCompatible(value);
    if (info.member_data?.is_operator) return;
    if (info.status === "Active") voters.add(ccf.bufToStr(key));
    else if (isNew) awaited++;
  });
  const cast = votes.filter(({ member_id }) => voters.has(member_id));
  const inFavour = cast.filter(({ vote }) => vote).length;
  if (inFavour * 2 > voters.size + awaited) return "Accepted";
  const against = cast.length - inFavour;
  if (against > 0 && against * 2 >= voters.size + awaited) return "Rejected";
  return "Open";
}
