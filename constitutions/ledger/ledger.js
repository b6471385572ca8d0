// The actions for a service whose nodes run synod-ledger. Put this file after actions.js and
// before validate.js.

{
  /* @action set_ledger_type
  {
    "title": "Set the ledger's type",
    "description": "The files of a public ledger have its entries in the clear. The type never changes.",
    "required": ["type"],
    "properties": { "type": { "title": "Type", "enum": ["Private", "Public"], "default": "Private" } }
  }
  */
  actions.set("set_ledger_type", {
    check: wants({ type: kind.oneOf("Private", "Public") }),
    run({ type }) {
      const was = row.get("synod.ledger_type") ?? type;
      if (was !== type) throw new Error(`The ledger is ${was}, and its type cannot change`);
      row.put("synod.ledger_type", type);
    },
  });

  const line = (value, name) => {
    kind.string(value, name);
    if (!/^[^\x00-\x1f\x7f-\x9f]+$/.test(value) || value !== value.trim() || ccf.strToBuf(value).byteLength > 256) {
      throw new Error(`${name} must be one line of 1 to 256 bytes, without a space at its start or end`);
    }
  };

  const FINGERPRINT = /^([0-9a-f]{64}|[0-9a-f]{2}(:[0-9a-f]{2}){31})$/i;

  // The application spells IDs in the same way: fingerprints as OpenSSL does, and UUIDs in lower case.
  const spelled = (id) => {
    if (FINGERPRINT.test(id)) return id.toUpperCase().match(/\w\w/g).join(":");
    return /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(id) ? id.toLowerCase() : id;
  };

  /* @action set_ledger_user
  {
    "title": "Set the roles of a ledger's user",
    "description": "Replaces what administrators have set for this user. Without roles, the user loses all access.",
    "required": ["roles"],
    "properties": {
      "roles": {
        "title": "Roles",
        "description": "Reader, Contributor, Administrator, or a custom role",
        "type": "array",
        "items": { "type": "string", "examples": ["Contributor"] }
      },
      "cert": { "title": "Certificate", "type": "string", "format": "certificate" },
      "user_id": { "title": "User ID", "description": "Instead of a certificate: its fingerprint, or the object ID in tokens", "type": "string" },
      "tenant_id": { "title": "Tenant", "description": "The user's tokens must have it as tid", "type": "string" }
    }
  }
  */
  actions.set("set_ledger_user", {
    check: wants(
      { roles: kind.each(line), cert: kind.optional(kind.certificate), user_id: kind.optional(line), tenant_id: kind.optional(line) },
      (args) => {
        if (!args.cert === !args.user_id) throw new Error("name the user by either cert or user_id");
        if (/([0-9a-f]{2}:){15}/i.test(args.user_id) && !FINGERPRINT.test(args.user_id)) {
          throw new Error("a fingerprint in user_id must be the 32 hex pairs from openssl x509 -fingerprint -sha256");
        }
      },
    ),
    // A row without roles stays, because it overrides the administrators' older row.
    run: ({ roles, cert, user_id, tenant_id }) =>
      row.put("synod.ledger_users", { roles, tenant_id: tenant_id || undefined }, spelled(user_id || ccf.pemToId(cert))),
  });

  /* @action set_ledger_token_issuer
  {
    "title": "Accept an issuer's tokens in the ledger",
    "description": "The issuer can then sign in as any user without a certificate. Without audiences, its tokens are refused again.",
    "required": ["issuer", "audiences"],
    "properties": {
      "issuer": { "title": "Issuer", "description": "The claim iss. Nodes get its keys from set_jwt_issuer", "type": "string" },
      "audiences": { "title": "Audiences", "type": "array", "items": { "type": "string" }, "default": ["https://confidential-ledger.azure.com"] }
    }
  }
  */
  actions.set("set_ledger_token_issuer", {
    check: wants({ issuer: line, audiences: kind.each(line) }),
    run({ issuer, audiences }) {
      if (audiences.length === 0) row.drop("synod.ledger_issuers", issuer);
      else row.put("synod.ledger_issuers", audiences, issuer);
    },
  });
}
