// resolve for a service that a managed service runs for its members. The operator is a
// member with is_operator in its data. It has no vote, whether it holds a recovery key or
// not. Without votes, it can pass only the actions below, which are needed to run nodes. It
// cannot change the application, users, members or these rules, or allow new code to join.
// All other proposals need the votes of more than half of the active members who are not
// operators. The first members count before they are active too: otherwise the first one to
// activate would be a majority. A proposal that can no longer get these votes is rejected.

const OPERATOR_ACTIONS = [
  "transition_node_to_trusted", // only a node whose evidence passed the join policy is Pending
  "remove_node",
  "set_node_data",
  "set_node_certificate_validity",
  "set_all_nodes_certificate_validity",
  "set_service_certificate_validity",
  "trigger_ledger_chunk",
  "trigger_snapshot",
];

// The operator can pass these alone until the service is opened for the first time. After a
// recovery, members open the service. The exception is a service in which only the operator
// holds a recovery key.
const OPENING_ACTIONS = ["transition_service_to_open", "install_sample_application"];

function infoOf(id) {
  const bytes = ccf.kv["public:ccf.gov.members.info"].get(ccf.strToBuf(id));
  return bytes === undefined ? undefined : ccf.bufToJsonCompatible(bytes);
}

const isOperator = (info) => info?.status === "Active" && Boolean(info.member_data?.is_operator);

function isOnlyHolder(id) {
  const holders = [];
  ccf.kv["public:ccf.gov.members.encryption_public_keys"].forEach((_, key) => holders.push(ccf.bufToStr(key)));
  return holders.length === 1 && holders[0] === id;
}

const isOperatorBusiness = (id) => ({ name, args }) => {
  if (OPERATOR_ACTIONS.includes(name)) return true;
  const { status } = serviceInfo();
  if (OPENING_ACTIONS.includes(name) && status === "Opening") return true;
  if (name === "transition_service_to_open" && status === "Recovering") return isOnlyHolder(id);
  // Removal of code that an approved release has replaced.
  return Object.entries(JOINERS).some(
    ([what, joiner]) => name === joiner.remove && wasReplaced(what, joiner.args.slice(0, joiner.names).map((arg) => args[arg]).join(" ")),
  );
};

// The set of members that a proposal has added. All others are the service's first members.
const addedMembers = () => ccf.kv["public:ccf.gov.synod.added_members"];

const isAwaited = (id, info) =>
  info?.status === "Accepted" && !info.member_data?.is_operator && !addedMembers().has(ccf.strToBuf(id));

// membersWhoCount returns the IDs of the active voters, and the number of first members who are not active yet.
function membersWhoCount() {
  const voters = new Set();
  let awaited = 0;
  ccf.kv["public:ccf.gov.members.info"].forEach((value, key) => {
    const info = ccf.bufToJsonCompatible(value);
    if (info.status === "Active" && !isOperator(info)) voters.add(ccf.bufToStr(key));
    if (isAwaited(ccf.bufToStr(key), info)) awaited++;
  });
  return { voters, awaited };
}

{
  const { dropProposals, dropProposalsOf } = globalThis; // a service's own action files may declare these names

  // These are the ballots in favour of the commands and of the portal. A member who makes another ballot
  // look like one of them weakens only its own vote against.
  const isPlainYes = (ballot) =>
    /^export function vote *\([\w, ]*\)\s*\{\s*return +true;?\s*\}/m.test(ballot) ||
    ballot.includes("\n  // accepts the proposal whose SHA-256 this is, and no other\n");

  // Only a new ballot makes the service count again. After a member has left, a proposal may thus have
  // lost without being rejected, and a later member could revive it. Or nobody is left to vote on it.
  // Actions cannot run ballots, so any but a plain yes is taken to be against.
  const isOver = ({ voters, awaited }) => (info) => {
    const ballots = Object.entries(info.ballots ?? {}).filter(([id]) => voters.has(id));
    const against = ballots.filter(([, ballot]) => !isPlainYes(ballot)).length;
    const all = voters.size + awaited;
    return against * 2 >= all || ballots.length === all;
  };

  // extendAction passes an action's arguments through prepare before it runs, and afterwards ends
  // the proposals that a voter leaves behind. A service's own action files may have deleted
  // the action, or replaced it by one in CCF's form.
  const extendAction = (name, prepare) => {
    const action = actions.get(name);
    if (action === undefined) return;
    const run = (action.run ?? action.apply).bind(action);
    action.run = (args, proposalId) => {
      const before = membersWhoCount();
      run(prepare(args), proposalId);
      const after = membersWhoCount();
      for (const id of before.voters) {
        if (!after.voters.has(id)) dropProposalsOf(id);
      }
      if (after.voters.size + after.awaited < before.voters.size + before.awaited) dropProposals(isOver(after));
    };
  };

  // A proposal that sets the operator, or its data, must not let it into the application by an oversight.
  const withOperatorHidden = (args) =>
    args.member_data?.is_operator ? { ...args, member_data: { hidden_from_applications: true, ...args.member_data } } : args;

  extendAction("remove_member", (args) => args);
  extendAction("set_member_data", withOperatorHidden);
  extendAction("set_member", (args) => {
    const id = ccf.pemToId(args.cert);
    const party = args.replaces || id;
    if (isAwaited(party, infoOf(party))) addedMembers().delete(ccf.strToBuf(id));
    else addedMembers().set(ccf.strToBuf(id), new ArrayBuffer(8));
    return args.replaces ? args : withOperatorHidden(args); // a new key keeps the data as it is
  });
}

export function resolve(proposal, proposerId, votes, proposalId) {
  const { actions: proposed } = JSON.parse(proposal);
  const { voters, awaited } = membersWhoCount();
  const inFavour = votes.filter(({ member_id, vote }) => vote && voters.has(member_id)).length;
  if (inFavour * 2 > voters.size + awaited) return "Accepted";

  if (isOperator(infoOf(proposerId)) && proposed.length > 0 && proposed.every(isOperatorBusiness(proposerId))) return "Accepted";

  // A ballot that throws is not among the votes, but its member cannot vote again.
  const ballots = globalThis.row.get("proposals_info", proposalId)?.ballots ?? {};
  const voted = new Set([...Object.keys(ballots), ...votes.map(({ member_id }) => member_id)]);
  const against = [...voted].filter((id) => voters.has(id)).length - inFavour;
  if (against > 0 && against * 2 >= voters.size + awaited) return "Rejected";
  return "Open";
}
