// Members decide the name of this network, and which other networks it believes. The
// application can read these tables, but cannot write them.

const bridgeName = (name, field) => {
  if (typeof name !== "string" || !/^[a-z][a-z0-9-]{0,39}$/.test(name)) {
    throw new Error(`${field} must have 1 to 40 lower-case letters, digits and hyphens, and begin with a letter`);
  }
};

/* @action set_bridge_name
{
  "title": "Name this network",
  "description": "Other networks send transfers to this name. It can never change.",
  "required": ["name"],
  "properties": {
    "name": {
      "title": "Name",
      "description": "Lower-case letters, digits and hyphens",
      "type": "string",
      "maxLength": 40,
      "examples": ["north"]
    }
  }
}
*/
actions.set("set_bridge_name", {
  check: wants({ name: bridgeName }),
  run(args) {
    const table = ccf.kv["public:ccf.gov.bridge.name"];
    // Transfers that are on their way have the name in their claims.
    if (table.has(getSingletonKvKey())) throw new Error("The network has a name already, and it cannot change");
    table.set(getSingletonKvKey(), ccf.strToBuf(args.name));
  },
});

/* @action set_bridge_peer
{
  "title": "Trust another network",
  "description": "This network accepts its receipts as proof of transfers.",
  "required": ["name", "service_certificate"],
  "properties": {
    "name": {
      "title": "Name",
      "description": "Lower-case letters, digits and hyphens",
      "type": "string",
      "maxLength": 40,
      "examples": ["south"]
    },
    "service_certificate": {
      "title": "Service certificate",
      "description": "Get it from the members of that network",
      "type": "string",
      "format": "certificate"
    }
  }
}
*/
actions.set("set_bridge_peer", {
  check: wants({ name: bridgeName, service_certificate: kind.certificate }),
  run(args) {
    ccf.kv["public:ccf.gov.bridge.peers"].set(ccf.strToBuf(args.name), ccf.strToBuf(args.service_certificate));
  },
});

/* @action remove_bridge_peer
{
  "title": "Stop trusting a network",
  "description": "This network no longer accepts its receipts.",
  "required": ["name"],
  "properties": {
    "name": {
      "title": "Name",
      "description": "Lower-case letters, digits and hyphens",
      "type": "string",
      "maxLength": 40,
      "examples": ["south"]
    }
  }
}
*/
actions.set("remove_bridge_peer", {
  check: wants({ name: bridgeName }),
  run(args) {
    ccf.kv["public:ccf.gov.bridge.peers"].delete(ccf.strToBuf(args.name));
  },
});
