// Runs inputs through a comparison, in the same way on a node and on Node.js.
//
// Each file in ../generated is a bundle of its own, and each of its exports is a comparison:
//
//   count          how many inputs to make
//   floor          the share of Node.js's values that a node must have too; 1 if absent
//   input(random)  returns the arguments of run as an array of JSON values. Only Node.js calls it
//   run(...)       returns a value or a promise, or throws
//
// Exceptions are compared by name. One whose message has "a node lacks" is a refusal.
import * as comparisons from "./comparisons.mjs";

// visible keeps apart the values that JSON would drop or merge.
function visible(_, value) {
  if (Object.is(value, -0)) return "<-0>";
  if (typeof value === "bigint") return `<${value}n>`;
  if (value === undefined || (typeof value === "number" && !Number.isFinite(value))) return `<${value}>`;
  return value;
}

export async function outcomes(name, inputs) {
  const all = [];
  for (const input of inputs) {
    try {
      all.push(`returns ${JSON.stringify(await comparisons[name].run(...input), visible)}`);
    } catch (e) {
      all.push(/a node lacks/.test(e.message) ? `refuses with ${e.message}` : `throws ${e.name}`);
    }
  }
  return all;
}

export async function run(request) {
  const { name, inputs } = request.body.json();
  return { body: JSON.stringify(await outcomes(name, inputs)) };
}
