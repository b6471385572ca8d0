// The actions that members can propose. check runs when a proposal is made and
// checks the arguments; run runs once, when the proposal is accepted:
//
//   name: { check(args), run(args, proposalId) }
//
// Both throw to refuse. A check may only read governance tables. If a run
// throws, the whole proposal has no effect. Constitutions built on this file add their
// own actions after it with actions.set(name, { check, run }).
//
// actions is the only name that this file declares. The others are globals, listed at
// its end: a file after this one may use them or declare its own.

const actions = new Map();

{
  // Tables ---------------------------------------------------------------------

  const gov = (name) => ccf.kv["public:ccf.gov." + name];
  const ONLY = new ArrayBuffer(8); // the key of a table that holds one value
  const IN_SET = new ArrayBuffer(8); // the value in a table that is a set

  const text = {
    put: (table, key, value) => gov(table).set(ccf.strToBuf(key), ccf.strToBuf(value)),
  };

  const row = {
    key: (key) => (key === undefined ? ONLY : ccf.strToBuf(key)),
    get(table, key) {
      const bytes = gov(table).get(row.key(key));
      return bytes === undefined ? undefined : ccf.bufToJsonCompatible(bytes);
    },
    need(table, key, complaint) {
      const value = row.get(table, key);
      if (value === undefined) throw new Error(complaint);
      return value;
    },
    put: (table, value, key) => gov(table).set(row.key(key), ccf.jsonCompatibleToBuf(value)),
    drop: (table, key) => gov(table).delete(row.key(key)),
  };

  const serviceConfig = () =>
    row.need("service.config", undefined, "Service configuration could not be found");
  const serviceInfo = () =>
    row.need("service.info", undefined, "Service information could not be found");

  // Checks ---------------------------------------------------------------------

  // An optional argument counts as missing if it is null or an empty text: forms and other
  // programs send these values.
  const given = (value) => value !== undefined && value !== null && value !== "";
  const ifGiven = (value) => (given(value) ? value : undefined);
  const withoutEmpty = (fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));

  // A kind is a function (value, name) that throws unless the value fits.
  const ofType = (type) => (value, name) => {
    if (typeof value !== type) {
      throw new Error(`${name} must be of type ${type} but is ${value === null ? "null" : typeof value}`);
    }
  };

  const kind = {
    string: ofType("string"),
    boolean: ofType("boolean"),
    number: ofType("number"),

    object(value, name) {
      if (typeof value !== "object" || value === null || Array.isArray(value)) {
        throw new Error(`${name} must be an object`);
      }
    },

    array(value, name) {
      if (!Array.isArray(value)) throw new Error(`${name} must be an array`);
    },

    integer(value, name) {
      if (!Number.isInteger(value)) throw new Error(`${name} must be an integer`);
    },

    between: (low, high) => (value, name) => {
      kind.integer(value, name);
      if (value < low || value > high) {
        throw new Error(`${name} must be at least ${low}` + (high === Infinity ? "" : ` and at most ${high}`));
      }
    },

    oneOf: (...choices) => (value, name) => {
      if (!choices.includes(value)) throw new Error(`${name} must be one of ${choices.join(", ")}`);
    },

    optional: (inner) => (value, name) => {
      if (given(value)) inner(value, name);
    },
    // Here an empty text does not count as missing. Actions in other files use these
    // checks, and their run would receive the empty text.
    maybe: (inner) => (value, name) => {
      if (value !== undefined && value !== null) inner(value, name);
    },
    absentOr: (inner) => (value, name) => {
      if (value !== undefined) inner(value, name);
    },

    each: (inner) => (value, name) => {
      kind.array(value, name);
      value.forEach((item, i) => inner(item, `${name}[${i}]`));
    },

    hex: (digits, lowerOnly) => (value, name) => {
      kind.string(value, name);
      if (value.length !== digits) throw new Error(`${name} must contain exactly ${digits} characters`);
      if (!(lowerOnly ? /^[0-9a-f]*$/ : /^[0-9a-fA-F]*$/).test(value)) {
        throw new Error(`${name} must be ${lowerOnly ? "lower-case " : ""}hexadecimal`);
      }
    },

    certificate(value, name) {
      kind.string(value, name);
      if (!ccf.crypto.isValidX509CertBundle(value)) {
        throw new Error(`${name} must be a valid X509 certificate (bundle) in PEM format`);
      }
    },

    publicKey(value, name) {
      kind.string(value, name);
      if (!/^\s*-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----\s*$/.test(value)) {
        throw new Error(`${name} must be a public key in PEM format`);
      }
    },

    // The start of a certificate's validity, in the format of ASN.1 or of ISO 8601.
    instant(value, name) {
      kind.string(value, name);
      const asn1 = /^(\d\d)?\d{10}\d\dZ$/;
      const iso = /^\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(\.\d+)?( ?[+-]\d\d:?\d\d|Z)?$/;
      if (!asn1.test(value) && !iso.test(value)) throw new Error(`${name} is not a time: ${value}`);
    },
  };

  // The ID of a member, user or node is the SHA-256 of its certificate or key, in hex.
  kind.id = kind.hex(64);
  kind.cpuid = kind.hex(8, true);

  // A day in UTC.
  kind.day = (value, name) => {
    kind.string(value, name);
    const [year, month, day] = /^\d{4}-\d\d-\d\d$/.test(value) ? value.split("-").map(Number) : [];
    const leap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
    const last = [31, leap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month - 1];
    if (!(day >= 1 && day <= last)) throw new Error(`${name} must be a day such as 2026-01-31, but is ${value}`);
  };

  // The ID of an AMD chip, as its certificate has it: 64 bytes, or 8 since Turin.
  kind.chip = (value, name) => {
    kind.string(value, name);
    if (!/^([0-9a-f]{16}|[0-9a-f]{128})$/i.test(value)) throw new Error(`${name} must have 128 hexadecimal digits, or 16 for Turin`);
    if (/^0+$/.test(value)) throw new Error(`${name} is zero: this host hides the ID of its chip`);
    if (value.endsWith("0".repeat(112))) throw new Error(`${name} is the ID of a Turin chip: use its first 16 digits`);
  };

  // The flags of PLATFORM_INFO in a report of SEV-SNP, and the bits of its mitigation vectors.
  const platformInfoFlag = kind.oneOf(
    "alias_check_complete", "ciphertext_hiding_enabled", "ecc_enabled", "rapl_disabled", "smt_enabled", "tio_enabled", "tsme_enabled",
  );
  kind.platformFlag = (value, name) => {
    if (!/^mitigation_([1-5]?[0-9]|6[0-3])$/.test(value)) platformInfoFlag(value, name);
  };

  // wants makes the check of an action from the kinds of its arguments.
  const wants = (kinds, and) => (args) => {
    kind.object(args, "args");
    for (const [name, fits] of Object.entries(kinds)) fits(args[name], name);
    if (and) and(args);
  };

  const wantsNothing = (args) => {
    if (args !== undefined && args !== null) {
      throw new Error(`This action takes no arguments, found ${JSON.stringify(args)}`);
    }
  };

  const wantsAnything = () => {};

  // Rules that several actions share --------------------------------------------

  // Some actions can change the effect of other open proposals. Members have voted without
  // knowing this, so these proposals end.
  const dropOtherProposals = (mine) => dropProposals((_, id) => id !== mine);

  // dropProposals ends the open proposals for which ends(info, id) is true.
  function dropProposals(ends) {
    const found = [];
    gov("proposals_info").forEach((value, key) => found.push([ccf.bufToStr(key), ccf.bufToJsonCompatible(value)]));
    for (const [id, info] of found) {
      if (info.state === "Open" && ends(info, id)) row.put("proposals_info", { ...info, state: "Dropped" }, id);
    }
  }

  // A party must not vote again with a new key, and what a stolen key has signed must not count.
  // So the proposals that a key has made or voted on end with it.
  const dropProposalsOf = (member) =>
    dropProposals((info) => info.proposer_id === member || Object.hasOwn(info.ballots ?? {}, member));

  function sameJSON(a, b) {
    if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
    const keys = Object.keys(a);
    if (Array.isArray(a) !== Array.isArray(b) || keys.length !== Object.keys(b).length) return false;
    return keys.every((key) => Object.hasOwn(b, key) && sameJSON(a[key], b[key]));
  }

  // replacedMember returns the row of the member whose key a set_member replaces. Voters take a
  // replacement to change only the keys, so it throws if anything else would change. The exception is
  // a name for a member whose data has none: tools have taken that from the old certificate.
  function replacedMember({ replaces, cert, member_data, recovery_role }) {
    const old = row.need("members.info", replaces, `replaces names ${replaces}, which is not a member`);
    const id = ccf.pemToId(cert);
    if (gov("members.info").has(row.key(id))) throw new Error(`cert is that of member ${id}: a replacement needs a new certificate`);
    const data = ifGiven(member_data) ?? {};
    const naming = Object.entries(data).filter(([key, value]) => key === "name" && typeof value === "string");
    if (!sameJSON(data, { ...Object.fromEntries(naming), ...old.member_data })) {
      throw new Error(`member_data must be that of the replaced member: ${JSON.stringify(old.member_data ?? {})}`);
    }
    if ((ifGiven(recovery_role) ?? "Participant") !== (old.recovery_role ?? "Participant")) {
      throw new Error(`recovery_role must be that of the replaced member: ${old.recovery_role ?? "Participant"}`);
    }
    return old;
  }

  const holdsShare = (info) => info.status === "Active" && info.recovery_role !== "NonParticipant";

  function recoveryMembers() {
    let count = 0;
    gov("members.encryption_public_keys").forEach((_, key) => {
      const id = ccf.bufToStr(key);
      if (holdsShare(row.need("members.info", id, `Recovery member ${id} has no information`))) count++;
    });
    return count;
  }

  // The recovery threshold rises with the number of share holders. It cannot count on a member who may
  // never activate. So an admission only lists the member here, and the node raises the threshold at the activation.
  const NEW_HOLDERS = "synod.new_share_holders";
  // A proposal that sets the threshold has chosen it for the members whom it admits too.
  const proposalsWithThreshold = new Set();

  const keysOf = (table) => {
    const keys = [];
    gov(table).forEach((_, key) => keys.push(ccf.bufToStr(key)));
    return keys;
  };
  const isActive = (id) => row.get("members.info", id)?.status === "Active";
  const isOpen = () => row.get("service.info")?.status === "Open";
  const isParticipant = (id) =>
    gov("members.encryption_public_keys").has(row.key(id)) && (row.get("members.info", id)?.recovery_role ?? "Participant") === "Participant";
  const participants = () => keysOf("members.encryption_public_keys").filter(isParticipant);

  function dropNewHolder(id) {
    if (gov(NEW_HOLDERS).has(row.key(id))) row.drop(NEW_HOLDERS, id);
  }

  // followHolder fits the threshold to a member who has just been set. isNew says that the
  // threshold has not counted this member, or the one that it replaces, before.
  function followHolder(id, isNew, proposalId) {
    if (!isNew || !isParticipant(id) || proposalsWithThreshold.has(proposalId)) return dropNewHolder(id);
    if (!isActive(id) || !isOpen()) return row.put(NEW_HOLDERS, proposalId ?? "", id);
    const majority = Math.min(Math.floor(participants().filter(isActive).length / 2) + 1, 254);
    if (majority > serviceConfig().recovery_threshold) configure({ recovery_threshold: majority });
  }

  // shareOf returns the role and the key for which a member gets a share now, or undefined.
  function shareOf(id) {
    const info = row.get("members.info", id);
    const key = gov("members.encryption_public_keys").get(row.key(id));
    if (info === undefined || key === undefined || !holdsShare(info)) return undefined;
    return `${info.recovery_role ?? "Participant"} ${ccf.bufToStr(key)}`;
  }

  // followShare issues shares if that of an active member has changed. An earlier share must open no later data.
  // That needs a rekey, and so enough active holders. A first share can wait until there are enough, or the service opens.
  function followShare(earlier, present) {
    if (earlier === present || !isOpen()) return;
    const most = Math.max(participants().filter(isActive).length, Math.min(recoveryMembers(), 1));
    const isEnough = most >= serviceConfig().recovery_threshold;
    if (isEnough) return earlier === undefined ? ccf.node.triggerRecoverySharesRefresh() : ccf.node.triggerLedgerRekey();
    if (earlier !== undefined) throw new Error("Too few active members would hold a share: first give another one a share, or lower the threshold");
  }

  // keepEnoughHolders throws if a member who has lost its share leaves too few.
  function keepEnoughHolders() {
    const left = participants().length;
    const threshold = serviceConfig().recovery_threshold;
    if (threshold > Math.max(left, 1)) {
      throw new Error(`Number of recovery members (${left}) would be less than recovery threshold (${threshold}): lower the threshold first`);
    }
  }

  // configureByVote is configure for a change that members have written.
  function configureByVote(change, proposalId) {
    // Tools ask members to raise a threshold of one, unless a vote has chosen it.
    configure(change.recovery_threshold === 1 ? { ...change, one_share_chosen: true } : change);
    if (!given(change.recovery_threshold) || proposalId === undefined) return;
    proposalsWithThreshold.add(proposalId);
    for (const id of keysOf(NEW_HOLDERS)) {
      if (isActive(id) || row.get(NEW_HOLDERS, id) === proposalId) row.drop(NEW_HOLDERS, id);
    }
  }

  // allowedDays returns how long a certificate is to be valid.
  function allowedDays(asked, subject) {
    const most = serviceConfig()[`maximum_${subject}_certificate_validity_days`] ?? 365;
    if (!given(asked)) return most;
    if (asked > most) {
      throw new Error(`Validity period ${asked} (days) is not allowed: service max allowed is ${most} (days)`);
    }
    return asked;
  }

  const validity = { valid_from: kind.instant, validity_period_days: kind.optional(kind.between(1, Infinity)) };

  function endorseNode(id, info, args) {
    if (info.certificate_signing_request === undefined) {
      throw new Error(`Node ${id} has no certificate signing request`);
    }
    const days = allowedDays(args.validity_period_days, "node");
    const cert = ccf.network.generateEndorsedCertificate(info.certificate_signing_request, args.valid_from, days);
    text.put("nodes.endorsed_certificates", id, cert);
  }

  function endorseService(from, asked) {
    const days = allowedDays(asked, "service");
    const info = serviceInfo();
    info.cert = ccf.network.generateNetworkCertificate(from, days);
    row.put("service.info", info);
  }

  // movesThreshold reports whether a change sets a new recovery threshold. It throws if the
  // service cannot have the new one.
  function movesThreshold(config, change) {
    const threshold = ifGiven(change.recovery_threshold) ?? config.recovery_threshold;
    if (threshold === config.recovery_threshold) return false;
    const { status } = serviceInfo();
    if (status === "WaitingForRecoveryShares") {
      throw new Error(`Cannot set recovery threshold if service is ${status}`);
    }
    const members = status === "Open" ? recoveryMembers() : Infinity;
    if (threshold > members) {
      throw new Error(
        `Cannot set recovery threshold to ${threshold}: recovery threshold would be greater than the number of recovery members ${members}`,
      );
    }
    return true;
  }

  function configure(change) {
    const config = serviceConfig();
    const moved = movesThreshold(config, change);
    const rises = moved && change.recovery_threshold > config.recovery_threshold;
    for (const [name, value] of Object.entries(change)) {
      if (given(value)) config[name] = value;
    }
    row.put("service.config", config);
    // The earlier shares stay in the ledger, so more shares must protect a new secret.
    if (rises && serviceInfo().status === "Open") ccf.node.triggerLedgerRekey();
    else if (moved) ccf.node.triggerRecoverySharesRefresh();
  }

  // setData sets the data in one row. Without data it removes the field.
  function setData(table, id, field, data, missing) {
    const info = row.need(table, id, missing);
    info[field] = ifGiven(data);
    row.put(table, info, id);
  }

  function putUser(id, data) {
    if (given(data)) row.put("users.info", { user_data: data }, id);
    else row.drop("users.info", id);
  }

  // The two actions that add code to a list of the join policy and remove it.
  const allowList = (field, fits, table, value, key = (text) => text) => ({
    add: {
      check: wants({ [field]: fits }),
      run(args, proposalId) {
        gov(table).set(ccf.strToBuf(key(args[field])), value());
        dropOtherProposals(proposalId);
      },
    },
    remove: {
      check: wants({ [field]: kind.string }),
      run: (args) => dropListed(table, args[field], key),
    },
  });

  // Nodes look for digests in lower case. Earlier constitutions kept them as they were written.
  const lowerCase = (text) => text.toLowerCase();
  const dropListed = (table, text, key) =>
    row.drop(table, gov(table).has(ccf.strToBuf(text)) ? text : key(text));

  const measured = () => ccf.jsonCompatibleToBuf("AllowedToJoin");
  const snpMeasurement = allowList("measurement", kind.string, "nodes.snp.measurements", measured, lowerCase);
  const virtualMeasurement = allowList("measurement", kind.string, "nodes.virtual.measurements", measured);
  const virtualHostData = allowList("host_data", kind.string, "nodes.virtual.host_data", () => IN_SET, lowerCase);
  const tdxMeasurement = allowList("measurement", kind.hex(96), "synod.tdx_measurements", measured, lowerCase);
  const tdxHostData = allowList("host_data", kind.id, "synod.tdx_host_data", measured, lowerCase);
  const azureCvmMeasurement = allowList("measurement", kind.hex(96), "synod.azure_cvm_measurements", measured, lowerCase);
  const azureCvmHostData = allowList("host_data", kind.id, "synod.azure_cvm_host_data", measured, lowerCase);

  // JSON web keys ----------------------------------------------------------------

  // strongModulus refuses RSA keys that nodes can use, but that are too weak. n is in base64url.
  // Nodes themselves refuse keys below 1024 bits.
  function strongModulus(n, name) {
    const bits = 8 * Math.floor((n.replaceAll("=", "").length * 3) / 4);
    if (bits >= 1024 && bits < 2048) throw new Error(`${name} must be at least 2048 bits, but has ${bits}`);
  }

  function encryptionKey(value, name) {
    kind.publicKey(value, name);
    let key;
    try {
      key = ccf.crypto.pubRsaPemToJwk(value);
    } catch {
      return; // nodes refuse a key that they cannot use, and give the reason
    }
    strongModulus(key.n, name);
  }

  function webKey(key, name) {
    kind.object(key, name);
    kind.string(key.kty, `${name}.kty`);
    if (!["RSA", "EC"].includes(key.kty)) return; // not used (RFC 7517, section 5)
    kind.string(key.kid, `${name}.kid`);
    const strings = (...fields) => fields.forEach((f) => kind.string(key[f], `${name}.${f}`));
    if (key.x5c) {
      kind.each((der, at) => {
        kind.string(der, at);
        kind.certificate(`-----BEGIN CERTIFICATE-----\n${der}\n-----END CERTIFICATE-----`, at);
      })(key.x5c, `${name}.x5c`);
      if (key.x5c.length === 0) throw new Error(`${name}.x5c must not be empty`);
    } else if (key.n && key.e) strings("n", "e");
    else if (key.x && key.y) strings("x", "y", "crv");
    else throw new Error(`${name} must contain either x5c, or n/e for RSA key type, or x/y/crv for EC key type`);
    if (typeof key.n === "string") strongModulus(key.n, `${name}.n`);
  }

  function webKeys(set, name) {
    kind.object(set, name);
    kind.each(webKey)(set.keys, `${name}.keys`);
  }

  function webKeySet(set, name) {
    webKeys(set, name);
    if (set.keys.length === 0) throw new Error(`${name}.keys must not be empty`);
  }

  // Applications -----------------------------------------------------------------

  const policyName = kind.oneOf("user_cert", "member_cert", "any_cert", "jwt", "user_cose_sign1", "no_auth");

  function policy(value, name) {
    if (typeof value === "string") return policyName(value, name);
    kind.object(value, name);
    kind.each(policyName)(value.all_of, `${name}.all_of`);
  }

  const operation = {
    js_module: kind.string,
    js_function: kind.string,
    mode: kind.oneOf("readwrite", "readonly", "historical"),
    forwarding_required: kind.optional(kind.oneOf("sometimes", "always", "never")),
    redirection_strategy(value, name) {
      if (value !== "") kind.absentOr(kind.oneOf("none", "to_primary", "to_backup"))(value, name); // null is refused, as in CCF
    },
    openapi: kind.optional(kind.object),
    openapi_hidden: kind.optional(kind.boolean),
    authn_policies: kind.each(policy),
    interpreter_reuse: kind.optional((reuse, name) => {
      kind.object(reuse, name);
      kind.string(reuse.key, `${name}.key`);
    }),
  };

  function bundle(value, name) {
    kind.object(value, name);
    const modules = new Set();
    kind.each((module, at) => {
      kind.object(module, at);
      kind.string(module.name, `${at}.name`);
      kind.string(module.module, `${at}.module`);
      if (modules.has(module.name)) throw new Error(`${at}: module '${module.name}' is in the bundle twice`);
      modules.add(module.name);
    })(value.modules, `${name}.modules`);
    kind.object(value.metadata, `${name}.metadata`);
    kind.object(value.metadata.endpoints, `${name}.metadata.endpoints`);
    for (const [url, methods] of Object.entries(value.metadata.endpoints)) {
      const where = `${name}.metadata.endpoints["${url}"]`;
      kind.object(methods, where);
      for (const [method, info] of Object.entries(methods)) {
        const at = `${where}["${method}"]`;
        kind.object(info, at);
        for (const [field, fits] of Object.entries(operation)) fits(info[field], `${at}.${field}`);
        if (!modules.has(info.js_module)) throw new Error(`module '${info.js_module}' not found in bundle`);
      }
    }
  }

  const appTables = ["modules", "endpoints", "modules_quickjs_bytecode", "modules_quickjs_version", "interpreter.flush"];

  // The actions --------------------------------------------------------------------

  const ours = {
    // Constitution and service

    set_constitution: {
      check: wants({ constitution: kind.string }, (args) => ccf.gov.validateConstitution(args.constitution)),
      run(args, proposalId) {
        row.put("constitution", args.constitution);
        dropOtherProposals(proposalId);
      },
    },

    transition_service_to_open: {
      check: wants({
        next_service_identity: kind.certificate,
        previous_service_identity: kind.optional(kind.certificate),
      }),
      run(args) {
        const previous = ifGiven(args.previous_service_identity);
        if (serviceInfo().status === "Recovering" && previous === undefined) {
          throw new Error("Opening a recovering network requires both, the previous and the next service identity");
        }
        ccf.node.transitionServiceToOpen(
          previous === undefined ? undefined : ccf.strToBuf(previous),
          ccf.strToBuf(args.next_service_identity),
        );
      },
    },

    assert_service_identity: {
      check: wants({ service_identity: kind.certificate }, (args) => {
        if (serviceInfo().cert !== args.service_identity) throw new Error("Service identity certificate mismatch");
      }),
      run() {},
    },

    set_recovery_threshold: {
      check: wants({ recovery_threshold: kind.between(1, 254) }),
      run: (args, proposalId) => configureByVote({ recovery_threshold: args.recovery_threshold }, proposalId),
    },

    // Synod's own: whether nodes may keep the service's keys on their disks, sealed
    // to their platform, so that the service can come back without recovery shares.
    set_sealed_resume: {
      check: wants({ allowed: kind.boolean }),
      run: (args) => ccf.node.setSealedResume(args.allowed),
    },

    // Synod's own: whether only the service signs the ledger, and not the primary too.
    set_ledger_signatures: {
      check: wants({ cose_only: kind.boolean }),
      run({ cose_only }) {
        // Old nodes can join only after the last write, so there is none without a change.
        const table = "synod.ledger_signatures";
        if (cose_only !== (row.get(table)?.cose_only ?? false)) row.put(table, { cose_only });
      },
    },

    // Synod's own: whether only tools that check a recovery can decrypt recovery shares.
    set_bound_shares: {
      check: wants({ bound: kind.boolean }),
      run({ bound }) {
        row.put("synod.bound_shares", { bound });
        // The earlier shares stay in the ledger, so the new ones must protect a new secret.
        if (row.get("service.info")?.status === "Open") ccf.node.triggerLedgerRekey();
      },
    },

    // Synod's own: a root certificate that outlasts recoveries. The primary makes its key after the vote.
    set_lasting_root: {
      check: (args) => wants({ replace: kind.optional(kind.boolean) })(args ?? {}),
      run(args, proposal) {
        if (!ccf.node.supportsLastingRoot?.()) throw new Error("A lasting root needs nodes of Synod 0.7.0 or later: first upgrade all nodes");
        // A repeated proposal must not cut off all clients of the root.
        if (row.get("synod.lasting_root") !== undefined && args?.replace !== true) {
          throw new Error("The service has a lasting root. To replace it, pass the argument replace=true");
        }
        row.put("synod.lasting_root", { proposal });
      },
    },

    remove_lasting_root: {
      check: wantsNothing,
      run: () => row.drop("synod.lasting_root"),
    },

    // Synod's own: which old transactions of applications the nodes delete. Without arguments they
    // delete no more. What they have deleted never comes back.
    set_retention: {
      check(args) {
        const limits = {
          period_seconds: kind.optional(kind.between(1, 100 * 366 * 24 * 60 * 60)),
          up_to: kind.optional(kind.between(1, Number.MAX_SAFE_INTEGER)),
        };
        wants(limits)(args);
        // A misspelt name must not pass as the wish to stop.
        const unknown = Object.keys(args).find((name) => !Object.hasOwn(limits, name));
        if (unknown !== undefined) throw new Error(`${unknown} is not an argument of set_retention: use period_seconds or up_to`);
      },
      run({ period_seconds, up_to }) {
        const table = "synod.retention";
        if (given(period_seconds) || given(up_to)) row.put(table, { period_seconds: ifGiven(period_seconds), up_to: ifGiven(up_to) });
        else if (row.get(table) !== undefined) row.drop(table);
      },
    },

    set_service_configuration: {
      check(args) {
        const settings = {
          recovery_threshold: kind.optional(kind.between(1, 254)),
          recent_cose_proposals_window_size: kind.optional(kind.between(1, 10000)),
          // Nodes always join and leave in one transaction each.
          reconfiguration_type: kind.optional(kind.oneOf("OneTransaction")),
        };
        kind.object(args, "args");
        for (const name of Object.keys(args)) {
          if (!Object.hasOwn(settings, name)) {
            throw new Error(`Cannot change ${name} via set_service_configuration.`);
          }
        }
        wants(settings)(args);
      },
      run: configureByVote,
    },

    set_service_certificate_validity: {
      check: wants(validity),
      run: (args) => endorseService(args.valid_from, args.validity_period_days),
    },

    trigger_ledger_rekey: { check: wantsNothing, run: () => ccf.node.triggerLedgerRekey() },
    trigger_recovery_shares_refresh: { check: wantsNothing, run: () => ccf.node.triggerRecoverySharesRefresh() },
    trigger_ledger_chunk: { check: wantsAnything, run: () => ccf.node.triggerLedgerChunk() },
    trigger_snapshot: { check: wantsAnything, run: () => ccf.node.triggerSnapshot() },
    // For scripts that were written for CCF 4 to 6.
    trigger_acme_refresh: {
      check: wantsAnything,
      run: () => console.warn("trigger_acme_refresh has no effect: nodes do not get certificates by ACME"),
    },

    // Members and users

    set_member: {
      check: wants(
        {
          cert: kind.certificate,
          encryption_pub_key: kind.optional(encryptionKey),
          member_data: kind.optional(kind.object),
          recovery_role: kind.optional(kind.oneOf("NonParticipant", "Participant", "Owner")),
          replaces: kind.optional(kind.id), // Synod's own; the next action must remove that member
        },
        (args) => {
          if (given(args.recovery_role) && !given(args.encryption_pub_key)) {
            throw new Error("Cannot specify a recovery_role value when encryption_pub_key is not specified");
          }
          if (given(args.replaces)) replacedMember(args);
        },
      ),
      run(args, proposalId) {
        const old = given(args.replaces) ? replacedMember(args) : undefined;
        const id = ccf.pemToId(args.cert);
        const party = old === undefined ? id : args.replaces;
        const wasParticipant = isParticipant(party);
        const isAdmittedAgain = !isActive(party) && isOpen();
        const isNewHolder = !wasParticipant || isAdmittedAgain || gov(NEW_HOLDERS).has(row.key(party));
        // In CCF, a member who is set again has to activate again. Until then, the others could remove it without its vote.
        const staysActive = isActive(id);
        const earlierShare = shareOf(id);
        text.put("members.certs", id, args.cert);
        if (args.encryption_pub_key) text.put("members.encryption_public_keys", id, args.encryption_pub_key);
        else row.drop("members.encryption_public_keys", id);
        row.put(
          "members.info",
          {
            member_data: ifGiven(args.member_data),
            recovery_role: ifGiven(args.recovery_role),
            // If a new key had to activate first, fewer members would be a majority until then,
            // and a service that needs all shares could replace no key.
            status: staysActive ? "Active" : (old?.status ?? "Accepted"),
          },
          id,
        );
        // The state that the member is asked to acknowledge.
        const signature = ccf.kv["public:ccf.internal.signatures"].get(ONLY);
        const root = signature === undefined ? "" : ccf.bufToJsonCompatible(signature).root;
        if (!staysActive) row.put("members.acks", { state_digest: root }, id);
        followHolder(id, isNewHolder, proposalId);
        if (wasParticipant && !isParticipant(party)) keepEnoughHolders();
        if (staysActive) followShare(earlierShare, shareOf(id));
        if (old === undefined) return;
        dropProposalsOf(args.replaces);
        // If the old key has a share, its removal issues new ones.
        const isFirstShare = given(args.encryption_pub_key) && !gov("members.encryption_public_keys").has(row.key(args.replaces));
        if (isFirstShare && holdsShare(old)) ccf.node.triggerRecoverySharesRefresh();
      },
    },

    remove_member: {
      check(args) {
        // Managed CCF's manual shows cert here. But resolve decides by member_id, and must see it.
        if (typeof args?.cert === "string" && args.member_id === undefined) {
          throw new Error(`member_id is missing: replace cert with "member_id": "${ccf.pemToId(args.cert)}"`);
        }
        wants({ member_id: kind.id })(args);
      },
      run(args) {
        const id = args.member_id;
        const info = row.get("members.info", id);
        if (info === undefined) return;
        const recovers = gov("members.encryption_public_keys").has(row.key(id)) && holdsShare(info);
        if (recovers) {
          const left = recoveryMembers() - 1;
          const threshold = serviceConfig().recovery_threshold;
          if (left < threshold) {
            throw new Error(
              `Number of active recovery members (${left}) would be less than recovery threshold (${threshold})`,
            );
          }
        }
        for (const table of ["info", "encryption_public_keys", "certs", "acks"]) row.drop(`members.${table}`, id);
        row.drop("history", id);
        dropNewHolder(id);
        // The removed member held a share, and must not be able to read later data.
        if (recovers) ccf.node.triggerLedgerRekey();
      },
    },

    set_member_data: {
      check: wants({ member_id: kind.id, member_data: kind.object }),
      run: (args) =>
        setData("members.info", args.member_id, "member_data", args.member_data, `Member ${args.member_id} does not exist`),
    },

    set_user: {
      check: wants({ cert: kind.certificate, user_data: kind.optional(kind.object) }),
      run(args) {
        const id = ccf.pemToId(args.cert);
        text.put("users.certs", id, args.cert);
        putUser(id, args.user_data);
      },
    },

    remove_user: {
      check: wants({ user_id: kind.id }),
      run(args) {
        row.drop("users.certs", args.user_id);
        row.drop("users.info", args.user_id);
      },
    },

    set_user_data: {
      check: wants({ user_id: kind.id, user_data: kind.optional(kind.object) }),
      run: (args) => putUser(args.user_id, args.user_data),
    },

    // JavaScript application

    set_js_app: {
      check: wants({ bundle, disable_bytecode_cache: kind.optional(kind.boolean) }),
      run(args) {
        gov("modules").clear();
        gov("endpoints").clear();
        for (const { name, module } of args.bundle.modules) text.put("modules", `/${name}`, module);
        for (const [url, methods] of Object.entries(args.bundle.metadata.endpoints)) {
          for (const [method, info] of Object.entries(methods)) {
            // Nodes of earlier releases have no default for forwarding_required.
            const own = { js_module: `/${info.js_module}`, forwarding_required: info.forwarding_required || "always" };
            row.put("endpoints", { ...withoutEmpty(info), ...own }, `${method.toUpperCase()} ${url}`);
          }
        }
        if (args.disable_bytecode_cache) {
          gov("modules_quickjs_bytecode").clear();
          gov("modules_quickjs_version").clear();
        } else {
          ccf.refreshAppBytecodeCache();
        }
        row.put("interpreter.flush", true);
      },
    },

    remove_js_app: {
      check: wantsAnything,
      run: () => appTables.forEach((table) => gov(table).clear()),
    },

    set_js_runtime_options: {
      check: wants({
        max_heap_bytes: kind.integer,
        max_stack_bytes: kind.integer,
        max_execution_time_ms: kind.integer,
        log_exception_details: kind.optional(kind.boolean),
        return_exception_details: kind.optional(kind.boolean),
        max_cached_interpreters: kind.optional(kind.integer),
      }, (args) => {
        for (const [name, value] of Object.entries(args)) {
          if (value < 0) throw new Error(`${name} must not be negative`);
        }
      }),
      run(args) {
        const set = Object.entries(args).filter(([, value]) => given(value));
        row.put("js_runtime_options", Object.fromEntries(set));
      },
    },

    refresh_js_app_bytecode_cache: { check: wantsAnything, run: () => ccf.refreshAppBytecodeCache() },

    // Token issuers

    set_ca_cert_bundle: {
      check: wants({ name: kind.string, cert_bundle: kind.certificate }),
      run: (args) => row.put("tls.ca_cert_bundles", args.cert_bundle, args.name),
    },

    remove_ca_cert_bundle: {
      check: wants({ name: kind.string }),
      run: (args) => row.drop("tls.ca_cert_bundles", args.name),
    },

    set_jwt_issuer: {
      check: wants(
        {
          issuer: kind.string,
          auto_refresh: kind.optional(kind.boolean),
          ca_cert_bundle_name: kind.optional(kind.string),
          jwks: kind.optional(webKeySet),
        },
        (args) => {
          if (!args.auto_refresh) return;
          if (!args.ca_cert_bundle_name) {
            throw new Error("ca_cert_bundle_name is missing but required if auto_refresh is true");
          }
          const url = /^([a-z][a-z0-9+.-]*):\/\/[^\s/?#@]+(?:\/[^\s?#]*)?([?#].*)?$/i.exec(args.issuer);
          if (!url) throw new Error("issuer must be a URL if auto_refresh is true");
          if (url[1].toLowerCase() !== "https") {
            throw new Error("issuer must be a URL starting with https:// if auto_refresh is true");
          }
          if (url[2]) throw new Error("issuer must be a URL without query/fragment if auto_refresh is true");
        },
      ),
      run(args) {
        const { jwks, ...metadata } = withoutEmpty(args);
        if (args.auto_refresh) {
          const bundle = args.ca_cert_bundle_name;
          row.need("tls.ca_cert_bundles", bundle, `No CA cert bundle found with name '${bundle}'`);
        }
        if (jwks) ccf.setJwtPublicSigningKeys(args.issuer, metadata, jwks);
        row.put("jwt.issuers", metadata, args.issuer);
      },
    },

    set_jwt_public_signing_keys: {
      check: wants({ issuer: kind.string, jwks: webKeySet }),
      run(args) {
        const metadata = row.need("jwt.issuers", args.issuer, `issuer ${args.issuer} not found`);
        ccf.setJwtPublicSigningKeys(args.issuer, metadata, args.jwks);
      },
    },

    remove_jwt_issuer: {
      check: wants({ issuer: kind.string }),
      run(args) {
        if (row.get("jwt.issuers", args.issuer) === undefined) return;
        row.drop("jwt.issuers", args.issuer);
        ccf.removeJwtPublicSigningKeys(args.issuer);
      },
    },

    // Nodes

    set_node_data: {
      check: wants({ node_id: kind.id }),
      run: (args) =>
        setData("nodes.info", args.node_id, "node_data", args.node_data, `Node ${args.node_id} does not exist`),
    },

    transition_node_to_trusted: {
      check: wants({ node_id: kind.id, ...validity }),
      run(args) {
        const id = args.node_id;
        const info = row.need("nodes.info", id, `No such node: ${id}`);
        if (info.status !== "Pending") return;
        info.status = "Trusted";
        info.ledger_secret_seqno = ccf.network.getLatestLedgerSecretSeqno();
        row.put("nodes.info", info, id);
        endorseNode(id, info, args);
      },
    },

    remove_node: {
      check: wants({ node_id: kind.id }),
      run(args) {
        const info = row.get("nodes.info", args.node_id);
        if (info === undefined) return;
        if (info.status === "Pending") row.drop("nodes.info", args.node_id);
        else row.put("nodes.info", { ...info, status: "Retired" }, args.node_id);
      },
    },

    set_node_certificate_validity: {
      check: wants({ node_id: kind.id, ...validity }),
      run(args) {
        const info = row.need("nodes.info", args.node_id, `No such node: ${args.node_id}`);
        if (info.status !== "Trusted") throw new Error(`Node ${args.node_id} is not trusted`);
        endorseNode(args.node_id, info, args);
      },
    },

    set_all_nodes_certificate_validity: {
      check: wants(validity),
      run(args) {
        gov("nodes.info").forEach((value, key) => {
          const info = ccf.bufToJsonCompatible(value);
          if (info.status === "Trusted") endorseNode(ccf.bufToStr(key), info, args);
        });
      },
    },

    // What may join

    add_virtual_measurement: virtualMeasurement.add,
    remove_virtual_measurement: virtualMeasurement.remove,
    add_virtual_host_data: virtualHostData.add,
    remove_virtual_host_data: virtualHostData.remove,
    add_snp_measurement: snpMeasurement.add,
    remove_snp_measurement: snpMeasurement.remove,

    add_snp_host_data: {
      check: wants({ host_data: kind.id, security_policy: kind.string }, (args) => {
        if (args.security_policy === "") return;
        const digest = new Uint8Array(ccf.crypto.digest("SHA-256", ccf.strToBuf(args.security_policy)));
        const hex = Array.from(digest, (b) => b.toString(16).padStart(2, "0")).join("");
        if (hex !== args.host_data.toLowerCase()) {
          throw new Error(`The hash of raw policy ${hex} does not match digest ${args.host_data}`);
        }
      }),
      run(args, proposalId) {
        row.put("nodes.snp.host_data", args.security_policy, lowerCase(args.host_data));
        dropOtherProposals(proposalId);
      },
    },

    remove_snp_host_data: {
      check: wants({ host_data: kind.string }),
      run: (args) => dropListed("nodes.snp.host_data", args.host_data, lowerCase),
    },

    add_snp_uvm_endorsement: {
      check: wants({ did: kind.string, feed: kind.string, svn: kind.string }),
      run(args, proposalId) {
        const feeds = row.get("nodes.snp.uvm_endorsements", args.did) ?? {};
        row.put("nodes.snp.uvm_endorsements", { ...feeds, [args.feed]: { svn: args.svn } }, args.did);
        dropOtherProposals(proposalId);
      },
    },

    remove_snp_uvm_endorsement: {
      check: wants({ did: kind.string, feed: kind.string }),
      run(args) {
        const { [args.feed]: _, ...feeds } = row.get("nodes.snp.uvm_endorsements", args.did) ?? {};
        if (Object.keys(feeds).length > 0) row.put("nodes.snp.uvm_endorsements", feeds, args.did);
        else row.drop("nodes.snp.uvm_endorsements", args.did);
      },
    },

    set_snp_minimum_tcb_version: {
      check: wants({ cpuid: kind.cpuid, tcb_version: kind.object }, ({ tcb_version: tcb }) => {
        for (const part of ["boot_loader", "tee", "snp", "microcode"]) kind.number(tcb[part], `tcb_version.${part}`);
      }),
      run(args, proposalId) {
        row.put("nodes.snp.tcb_versions", args.tcb_version, args.cpuid);
        dropOtherProposals(proposalId);
      },
    },

    set_snp_minimum_tcb_version_hex: {
      check: wants({ cpuid: kind.cpuid, tcb_version: kind.hex(16, true) }, () => {
        if (typeof ccf.tcbHexToPolicy !== "function") {
          throw new Error("this node cannot read versions in hex: propose the numbers with set_snp_minimum_tcb_version");
        }
      }),
      run(args, proposalId) {
        row.put("nodes.snp.tcb_versions", ccf.tcbHexToPolicy(args.cpuid, args.tcb_version), args.cpuid);
        dropOtherProposals(proposalId);
      },
    },

    remove_snp_minimum_tcb_version: {
      check: wants({ cpuid: kind.cpuid }),
      run(args) {
        if (row.get("nodes.snp.tcb_versions", args.cpuid) === undefined) throw new Error(`CPUID ${args.cpuid} not found`);
        row.drop("nodes.snp.tcb_versions", args.cpuid);
      },
    },

    // The list replaces the earlier one. An empty table allows every chip, so that needs a word of its own.
    set_snp_chips: {
      check: wants({}, ({ chip_ids: ids }) => {
        if (ids === "any") return;
        if (!Array.isArray(ids) || ids.length === 0) throw new Error('chip_ids must be a list of at least one chip, or "any"');
        kind.each(kind.chip)(ids, "chip_ids");
      }),
      run({ chip_ids: ids }, proposalId) {
        gov("synod.snp_chips").clear();
        if (ids !== "any") for (const id of ids) row.put("synod.snp_chips", "AllowedToJoin", lowerCase(id));
        dropOtherProposals(proposalId);
      },
    },

    // The flags replace the earlier ones. A flag that is not named may have any value.
    set_snp_platform_flags: {
      check: wants({ flags: kind.object }, ({ flags }) => {
        for (const [name, value] of Object.entries(flags)) {
          kind.platformFlag(name, `the flag ${name}`);
          kind.boolean(value, `flags.${name}`);
        }
      }),
      run({ flags }, proposalId) {
        gov("synod.snp_platform_flags").clear();
        for (const [name, value] of Object.entries(flags)) row.put("synod.snp_platform_flags", value, name);
        dropOtherProposals(proposalId);
      },
    },

    add_tdx_measurement: tdxMeasurement.add,
    remove_tdx_measurement: tdxMeasurement.remove,
    add_tdx_host_data: tdxHostData.add,
    remove_tdx_host_data: tdxHostData.remove,

    // The host chooses Intel's collateral and the clock. Only this number keeps it from showing an old
    // evaluation, in which broken firmware is still up to date.
    set_tdx_minimum_tcb_evaluation: {
      check: wants({ number: kind.between(1, 0xffffffff) }),
      run(args, proposalId) {
        row.put("synod.tdx_minimum_tcb_evaluation", args.number);
        dropOtherProposals(proposalId);
      },
    },

    // After one of Intel's TCB updates, unchanged machines are out of date. They may join before the day
    // until, if they have all fixes up to tcb_date. A host can stop its clock, so only the removal binds it.
    set_tdx_grace_period: {
      check: wants({ tcb_date: kind.day, until: kind.day }, (args) => {
        if (args.until <= args.tcb_date) throw new Error(`until must be after tcb_date, but is ${args.until}`);
      }),
      run(args, proposalId) {
        row.put("synod.tdx_grace_period", { tcbDate: args.tcb_date, until: args.until });
        dropOtherProposals(proposalId);
      },
    },

    remove_tdx_grace_period: {
      check: wantsAnything,
      run: () => row.drop("synod.tdx_grace_period"),
    },

    // The firmware, chips and flags of these machines are those of the actions for SEV-SNP.
    add_azure_cvm_measurement: azureCvmMeasurement.add,
    remove_azure_cvm_measurement: azureCvmMeasurement.remove,
    add_azure_cvm_host_data: azureCvmHostData.add,
    remove_azure_cvm_host_data: azureCvmHostData.remove,

    // The policy is a module. Its function apply can admit host data that is not listed.
    set_node_join_policy: {
      check: wants({ policy: kind.string }),
      run(args, proposalId) {
        gov("nodes.node_join_policy").set(ONLY, ccf.strToBuf(args.policy));
        dropOtherProposals(proposalId);
      },
    },

    remove_node_join_policy: {
      check: wantsAnything,
      run: () => row.drop("nodes.node_join_policy"),
    },

    // Synod's nodes do not run in SGX enclaves, so this code cannot be added. Code that an
    // older service has allowed can be removed.
    add_node_code: {
      check() {
        throw new Error("this service does not support SGX enclaves");
      },
      run() {},
    },
    remove_node_code: {
      check: wants({ code_id: kind.string }),
      run: (args) => row.drop("nodes.code_ids", args.code_id),
    },
  };

  for (const [name, { check, run }] of Object.entries(ours)) {
    actions.set(name, { check, run, validate: check, apply: run });
  }

  // Names that other files use ---------------------------------------------------------
  //
  // They are globals, not declarations of this module. So another file can declare the same
  // name, and then uses its own.

  Object.assign(globalThis, {
    gov, ONLY, IN_SET, text, row, serviceConfig, serviceInfo, ofType, kind, wants, wantsNothing,
    wantsAnything, dropOtherProposals, holdsShare, recoveryMembers, allowedDays, validity,
    endorseNode, configure, setData, putUser, allowList, measured, snpMeasurement,
    virtualMeasurement, virtualHostData, webKey, webKeySet, policyName, policy, operation, bundle,
    appTables, dropProposals, dropProposalsOf,
  });

  // Those of CCF's sample constitution, for files that were written for it:
  // actions.set(name, new Action(validate, apply)).
  const lengthBetween = (what) => (value, min, max, name) => {
    what(value, name);
    if (min !== null && value.length < min) throw new Error(`${name} must be an array of minimum ${min} elements`);
    if (max !== null && value.length > max) throw new Error(`${name} must be an array of maximum ${max} elements`);
  };

  Object.assign(globalThis, {
    Action: class Action {
      constructor(validate, apply) {
        this.validate = validate;
        this.apply = apply;
      }
    },

    checkType(value, type, field) {
      const optional = type.endsWith("?");
      if (optional && (value === null || value === undefined)) return;
      const name = optional ? type.slice(0, -1) : type;
      const special = { array: kind.array, integer: kind.integer };
      (Object.hasOwn(special, name) ? special[name] : ofType(name))(value, field);
    },
    checkEnum: (value, members, field) => kind.oneOf(...members)(value, field),
    checkBounds(value, low, high, field) {
      if (low !== null && value < low) throw new Error(`${field} must be greater than ${low}`);
      if (high !== null && value > high) throw new Error(`${field} must be lower than ${high}`);
    },
    checkLength: lengthBetween(() => {}), // in older versions
    checkArrayLength: lengthBetween(kind.array),
    checkArrayBufferLength: lengthBetween(() => {}),
    checkNone: wantsNothing,
    checkEntityId: kind.id,
    checkX509CertBundle: kind.certificate,
    checkJwks: webKeys,
    cpuid_length_bytes: 4,
    checkValidCpuid: kind.cpuid,
    tcb_version_length_bytes: 8,
    checkValidTcbVersionHex: kind.hex(16, true),

    parseUrl(url) {
      // RFC 3986, appendix B
      const parts = /^(?:([^:/?#]+):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?/.exec(url);
      if (parts === null) throw new TypeError(`${url} is not a valid URL.`);
      const [, scheme, authority, path, query, fragment] = parts;
      return { scheme, authority, path, query, fragment };
    },
    hexStrToBuf(hex) {
      if (hex.length % 2 !== 0) throw new Error("Hex string invalid: length must be multiple of 2");
      if (!/^[0-9a-fA-F]*$/.test(hex)) throw new Error(`Hex string invalid: Non-hex character in ${hex}`);
      return Uint8Array.from(hex.match(/../g) ?? [], (octet) => parseInt(octet, 16)).buffer;
    },

    getSingletonKvKey: () => new ArrayBuffer(8),
    getActiveRecoveryMembersCount: recoveryMembers,
    invalidateOtherOpenProposals: dropOtherProposals,
    setServiceCertificateValidityPeriod: endorseService,
    setNodeCertificateValidityPeriod: (id, info, valid_from, validity_period_days) =>
      endorseNode(id, info, { valid_from, validity_period_days }),
    checkRecoveryThreshold(config, change) {
      movesThreshold(config, change);
    },
    checkReconfigurationType(config, { reconfiguration_type: to }) {
      // Nodes always join and leave in one transaction each.
      if (to !== undefined && to !== "OneTransaction") {
        throw new Error(`Cannot change reconfiguration type from ${config.reconfiguration_type} to ${to}.`);
      }
    },
    updateServiceConfig: configure,
  });
}
