// The only member decides alone.
const put = (table, key, value) => ccf.kv[`public:ccf.gov.${table}`].set(ccf.strToBuf(key), ccf.strToBuf(value));

const actions = {
  transition_service_to_open({ previous_service_identity: previous, next_service_identity: next }) {
    ccf.node.transitionServiceToOpen(previous && ccf.strToBuf(previous), ccf.strToBuf(next));
  },
  set_rows({ rows }) {
    for (const row of rows) put(...row);
  },
};

export function validate(text) {
  return { valid: JSON.parse(text).actions.every((a) => a.name in actions), description: "unknown action" };
}

export function resolve() {
  return "Accepted";
}

export function apply(text) {
  for (const a of JSON.parse(text).actions) actions[a.name](a.args);
}
