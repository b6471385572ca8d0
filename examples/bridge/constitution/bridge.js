// Members decide the name of this network, and which other networks it believes. The
// application can read these tables, but cannot write them.

const bridgeName = (name, field) => {
  if (typeof name !== "string" || !/^[a-z][a-z0-9-]{0,39}$/.test(name)) {
    throw new Error(`${field} must have 1 to 40 lower-case letters, digits and hyphens, and begin with a letter`);
  }
};

actions.set("set_bridge_name", {
  check: wants({ name: bridgeName }),
  run(args) {
    const table = ccf.kv["public:ccf.gov.bridge.name"];
    // Transfers that are on their way have the name in their claims.
    if (table.has(getSingletonKvKey())) throw new Error("The network has a name already, and it cannot change");
    table.set(getSingletonKvKey(), ccf.strToBuf(args.name));
  },
});

actions.set("set_bridge_peer", {
  check: wants({ name: bridgeName, service_certificate: kind.certificate }),
  run(args) {
    ccf.kv["public:ccf.gov.bridge.peers"].set(ccf.strToBuf(args.name), ccf.strToBuf(args.service_certificate));
  },
});

actions.set("remove_bridge_peer", {
  check: wants({ name: bridgeName }),
  run(args) {
    ccf.kv["public:ccf.gov.bridge.peers"].delete(ccf.strToBuf(args.name));
  },
});
