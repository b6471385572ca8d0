// The rules of the register: who may register, and what. They are in a governance table, which the
// application can read but not write. So only an accepted proposal changes them.
{
  const issuers = () => ccf.kv["public:ccf.gov.registry.issuers"];

  const word = "(?:[A-Za-z0-9._-]|%[0-9A-Fa-f]{2})+";
  const oid = "[0-9]+(?:\\.[0-9]+)+";
  const predicate = [
    `subject(?::(?:CN|L|ST|O|OU|C|STREET|${oid}):${word})+`,
    `san:(?:email|dns|uri):${word}`,
    `eku:${oid}`,
    `fulcio-issuer:${word}`,
  ].join("|");
  const DID = new RegExp(`^did:(?:x509:0:sha256:[\\w-]{43}(?:::(?:${predicate}))+|jwk:[\\w-]+)$`);

  const textUpTo = (most) => (value, name) => {
    kind.string(value, name);
    if (value === "" || value.length > most) throw new Error(`${name} must have 1 to ${most} characters`);
  };

  const did = (value, name) => {
    textUpTo(1024)(value, name);
    if (!DID.test(value)) {
      throw new Error(
        `${name} must be did:x509:0:sha256:FINGERPRINT::PREDICATE or did:jwk:KEY, but is ${JSON.stringify(value)}. ` +
          "Write FINGERPRINT in base64url without =, and percent-encode the values of predicates",
      );
    }
  };

  // Left out, a list allows everything. An empty list could be read both ways, so it is refused.
  const patterns = kind.absentOr((value, name) => {
    kind.each(textUpTo(512))(value, name);
    if (value.length === 0 || value.length > 64) throw new Error(`${name} must have 1 to 64 items, or be left out`);
    const inner = value.find((pattern) => pattern.slice(0, -1).includes("*"));
    if (inner !== undefined) throw new Error(`${name} has ${JSON.stringify(inner)}: * can only be at the end`);
  });

  // A misspelt limit must not be ignored: the issuer would get more rights than members intend.
  const wantsOnly = (kinds) =>
    wants(kinds, (args) => {
      const known = Object.keys(kinds);
      const other = Object.keys(args).find((name) => !known.includes(name));
      if (other !== undefined) throw new Error(`${other} is not an argument: use ${known.join(", ")}`);
    });

  /* @action set_registry_issuer
  {
    "title": "Admit an issuer",
    "description": "It may register statements. This replaces the issuer's present rule.",
    "required": ["name", "issuer"],
    "properties": {
      "name": { "title": "Name", "type": "string", "maxLength": 100 },
      "issuer": {
        "title": "Issuer",
        "description": "A did:x509 or did:jwk identifier",
        "type": "string",
        "maxLength": 1024,
        "examples": ["did:jwk:KEY"]
      },
      "subjects": {
        "title": "Subjects",
        "description": "A * at the end matches any text. Without a list, all are allowed",
        "type": "array",
        "items": { "type": "string", "maxLength": 512 },
        "minItems": 1,
        "maxItems": 64
      },
      "content_types": {
        "title": "Content types",
        "description": "A * at the end matches any text. Without a list, all are allowed",
        "type": "array",
        "items": { "type": "string", "maxLength": 512 },
        "minItems": 1,
        "maxItems": 64
      }
    }
  }
  */
  actions.set("set_registry_issuer", {
    check: wantsOnly({ issuer: did, name: textUpTo(100), subjects: patterns, content_types: patterns }),
    run({ issuer, name, subjects, content_types }) {
      const rule = { name, subjects: subjects ?? ["*"], contentTypes: content_types ?? ["*"] };
      issuers().set(ccf.strToBuf(issuer), ccf.jsonCompatibleToBuf(rule));
    },
  });

  /* @action remove_registry_issuer
  {
    "title": "Remove an issuer",
    "description": "Its earlier statements stay in the register.",
    "required": ["issuer"],
    "properties": {
      "issuer": {
        "title": "Issuer",
        "description": "A did:x509 or did:jwk identifier",
        "type": "string",
        "maxLength": 1024,
        "examples": ["did:jwk:KEY"]
      }
    }
  }
  */
  actions.set("remove_registry_issuer", {
    check: wantsOnly({ issuer: did }),
    run({ issuer }) {
      if (!issuers().has(ccf.strToBuf(issuer))) throw new Error(`${issuer} is not an issuer: see GET /app/rules`);
      issuers().delete(ccf.strToBuf(issuer));
    },
  });
}
