// Two more actions, for services whose nodes a managed service replaces and
// upgrades. Put this file after actions.js and before validate.js.
//
// approve_release lets the code of a release join, and names the code that it
// replaces. Then the nodes are replaced one by one; meanwhile, nodes with either
// code may join. At the end, a remove action takes the replaced code out of the
// join policy. resolve.js lets an operator pass this last step alone, but no
// other change of the join policy.

const RELEASES = "synod.releases"; // name → { allow, disallow }

// The types of code that can be approved, by their names in the arguments. Each is a list of
// strings: the arguments, with spaces between them, of the action that lets such code join. The
// first `names` of them identify the code, and are those of the action that removes it. A minimum
// version of firmware is replaced, and never removed.
const JOINERS = {
  virtual_host_data: { add: "add_virtual_host_data", remove: "remove_virtual_host_data", args: ["host_data"], names: 1 },
  virtual_measurement: { add: "add_virtual_measurement", remove: "remove_virtual_measurement", args: ["measurement"], names: 1 },
  snp_host_data: { add: "add_snp_host_data", remove: "remove_snp_host_data", args: ["host_data"], names: 1, more: { security_policy: "" } },
  snp_measurement: { add: "add_snp_measurement", remove: "remove_snp_measurement", args: ["measurement"], names: 1 },
  snp_uvm_endorsement: { add: "add_snp_uvm_endorsement", remove: "remove_snp_uvm_endorsement", args: ["did", "feed", "svn"], names: 2 },
  snp_minimum_tcb: { add: "set_snp_minimum_tcb_version_hex", args: ["cpuid", "tcb_version"], names: 1 },
  tdx_measurement: { add: "add_tdx_measurement", remove: "remove_tdx_measurement", args: ["measurement"], names: 1 },
  tdx_host_data: { add: "add_tdx_host_data", remove: "remove_tdx_host_data", args: ["host_data"], names: 1 },
  azure_cvm_measurement: { add: "add_azure_cvm_measurement", remove: "remove_azure_cvm_measurement", args: ["measurement"], names: 1 },
  azure_cvm_host_data: { add: "add_azure_cvm_host_data", remove: "remove_azure_cvm_host_data", args: ["host_data"], names: 1 },
  tdx_minimum_tcb_evaluation: { add: "set_tdx_minimum_tcb_evaluation", args: ["number"], names: 1, parse: Number },
};

// wordsOf splits a code into its arguments. Code with a single argument may contain spaces.
const wordsOf = ({ args }, code) => (args.length === 1 ? [code] : code.split(" "));
const nameOf = (joiner, code) => wordsOf(joiner, code).slice(0, joiner.names).join(" ");
const argsOf = (joiner, code) =>
  Object.fromEntries(wordsOf(joiner, code).map((word, i) => [joiner.args[i], (joiner.parse ?? String)(word)]));

function allowCode(what, code, proposalId) {
  const joiner = JOINERS[what];
  actions.get(joiner.add).run({ ...argsOf(joiner, code), ...joiner.more }, proposalId);
}

const joiners = (whole) => (value, name) => {
  kind.object(value, name);
  for (const [what, list] of Object.entries(value)) {
    if (!Object.hasOwn(JOINERS, what)) throw new Error(`${name}.${what} is unknown: want ${Object.keys(JOINERS).join(", ")}`);
    kind.each(kind.string)(list, `${name}.${what}`);
    const joiner = JOINERS[what];
    const words = whole ? joiner.args : joiner.args.slice(0, joiner.names);
    for (const code of list) {
      if (wordsOf(joiner, code).length !== words.length) throw new Error(`${name}.${what} has ${JSON.stringify(code)}: want ${words.join(" ")}`);
      if (whole) actions.get(joiner.add).check({ ...argsOf(joiner, code), ...joiner.more });
    }
  }
};

// wasReplaced says whether an approved release took the place of that code.
function wasReplaced(what, code) {
  let found = false;
  gov(RELEASES).forEach((bytes) => {
    found ||= (ccf.bufToJsonCompatible(bytes).disallow[what] ?? []).includes(code);
  });
  return found;
}

actions.set("approve_release", {
  check: wants({ release: kind.string, allow: joiners(true), disallow: kind.optional(joiners(false)) }, (args) => {
    if (!Object.values(args.allow).some((list) => list.length > 0)) throw new Error("allow must name the code that may join");
  }),
  run({ release, allow: allowed, disallow }, proposalId) {
    // What is approved now was not replaced, whatever was approved before.
    const others = [];
    gov(RELEASES).forEach((bytes, key) => others.push([ccf.bufToStr(key), ccf.bufToJsonCompatible(bytes)]));
    for (const [name, was] of others) {
      for (const [what, list] of Object.entries(was.disallow)) {
        const again = (allowed[what] ?? []).map((code) => nameOf(JOINERS[what], code));
        was.disallow[what] = list.filter((code) => !again.includes(code));
      }
      row.put(RELEASES, was, name);
    }
    row.put(RELEASES, { allow: allowed, disallow: disallow || {} }, release);
    for (const [what, list] of Object.entries(allowed)) {
      for (const code of list) allowCode(what, code, proposalId);
    }
  },
});

// isShared says whether another approved release has that code. On Azure, for example, all releases
// have the same endorser of the virtual machine's image.
function isShared(what, code) {
  const name = nameOf(JOINERS[what], code);
  let found = false;
  gov(RELEASES).forEach((bytes) => {
    found ||= (ccf.bufToJsonCompatible(bytes).allow[what] ?? []).some((other) => nameOf(JOINERS[what], other) === name);
  });
  return found;
}

// Code of a release that members no longer want may not join any more. What it shares with another
// approved release stays, or the nodes of that release could not join either.
actions.set("withdraw_release", {
  check: wants({ release: kind.string }),
  run({ release }) {
    const allowed = row.get(RELEASES, release)?.allow ?? {};
    row.drop(RELEASES, release);
    for (const [what, list] of Object.entries(allowed)) {
      const joiner = JOINERS[what];
      if (!joiner.remove) continue;
      for (const code of list) if (!isShared(what, code)) actions.get(joiner.remove).run(argsOf(joiner, nameOf(joiner, code)));
    }
  },
});
