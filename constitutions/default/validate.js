// validate says whether the actions of a proposal are known, and their arguments
// valid.
export function validate(input) {
  let proposal;
  try {
    proposal = JSON.parse(input);
  } catch (e) {
    return { valid: false, description: `it is not JSON: ${e}` };
  }
  if (!Array.isArray(proposal?.actions)) {
    return { valid: false, description: "a proposal must be an object with an array of actions" };
  }
  // The removal is an action of its own, so that resolve and members' tools see it.
  const checkReplacement = ({ name, args }, next) => {
    if (name !== "set_member" || !args?.replaces) return;
    if (next?.name === "remove_member" && next.args?.member_id === args.replaces) return;
    throw new Error(`with replaces, the next action must be remove_member of ${args.replaces}`);
  };
  const faults = proposal.actions.flatMap((proposed, position) => {
    const action = actions.get(proposed?.name);
    if (action === undefined) return [`${proposed?.name}: no such action`];
    try {
      if (action.check) action.check(proposed.args);
      else action.validate(proposed.args); // made for CCF's sample constitution
      checkReplacement(proposed, proposal.actions[position + 1]);
      return [];
    } catch (e) {
      return [`${proposed.name} at position ${position} failed validation: ${e}`];
    }
  });
  return { valid: faults.length === 0, description: faults.join(", ") };
}
