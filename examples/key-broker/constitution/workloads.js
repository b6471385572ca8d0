// The actions by which members decide which code may ask for which secrets. Workloads are in a
// table of governance, so the application can read them and cannot write them.
{
  const workloads = () => ccf.kv['public:ccf.gov.key-broker.workloads']

  // Members and their keepers remember each permit that has ended, and end it again if a recovery brings it back.
  const setPermit = (id, isInForce) => ccf.kv['public:ccf.gov.synod.permits'].set(ccf.strToBuf(id), ccf.jsonCompatibleToBuf(isInForce))

  function endApproval(name) {
    const row = workloads().get(ccf.strToBuf(name))
    if (row) setPermit(ccf.bufToJsonCompatible(row).permit, false)
  }

  const matching = (pattern, advice) => (value, name) => {
    kind.string(value, name)
    if (!pattern.test(value)) throw new Error(`${name} is ${JSON.stringify(value)}: use ${advice}`)
  }
  const workloadName = matching(/^[a-z0-9][a-z0-9._-]{0,62}$/, '1 to 63 small letters, digits, ".", "_" and "-"')
  // src/store.ts has the same rule.
  const secretPath = matching(/^\w[\w.-]{0,62}(\/\w[\w.-]{0,62}){2}$/, 'ORGANISATION/TYPE/TAG, such as bank/key/loans')

  const setArguments = {
    name: workloadName,
    secrets: kind.each(secretPath),
    platform: kind.oneOf('SNP', 'TDX'),
    measurement: kind.hex(96, true),
    host_data: kind.hex(64, true),
    minimum_firmware: kind.object,
  }

  // A CPU uses only some bytes of a TCB version. With digits in the others, voters would read a minimum that nothing enforces.
  function checkAllDigitsCount(cpuid, version, policy) {
    const given = version.match(/../g).filter(byte => byte !== '00')
    const enforced = Object.values(policy).filter(part => typeof part === 'number' && part > 0)
    if (given.length !== enforced.length) {
      throw new Error(`minimum_firmware.${cpuid} has digits in bytes that this CPU does not use: copy a TCB version of a machine with this CPUID`)
    }
  }

  // policyOf returns what ccf.attestation.verify takes. It throws unless the arguments name a minimum for the firmware.
  function policyOf({ platform, measurement, host_data, minimum_firmware }) {
    const minimums = Object.entries(minimum_firmware)
    if (platform === 'TDX') {
      const { evaluation } = minimum_firmware
      const isNumber = typeof evaluation !== 'object' && /^[1-9]\d{0,8}$/.test(evaluation) // voters would read a list as "?"
      if (minimums.length !== 1 || !isNumber) throw new Error('TDX needs a minimum_firmware such as {"evaluation": "18"}')
      return { tdx: { measurements: [measurement], hostData: [host_data], minimumTcbEvaluationDataNumber: Number(evaluation) } }
    }
    if (minimums.length === 0) throw new Error('SNP needs a minimum_firmware such as {"00a00f11": "db18000000000004"}')
    const tcbVersions = {}
    for (const [cpuid, version] of minimums) {
      kind.hex(8, true)(cpuid, 'each CPUID in minimum_firmware')
      kind.hex(16, true)(version, `minimum_firmware.${cpuid}`)
      if (/^0*$/.test(version)) throw new Error(`minimum_firmware.${cpuid} is zero, which accepts all firmware`)
      tcbVersions[cpuid] = ccf.tcbHexToPolicy(cpuid, version)
      checkAllDigitsCount(cpuid, version, tcbVersions[cpuid])
    }
    return { snp: { measurements: [measurement], hostData: { [host_data]: '' }, tcbVersions } }
  }

  function checkWorkload(args) {
    // Voters would take a mistyped restriction for a real one.
    const unknown = Object.keys(args).find(name => !Object.hasOwn(setArguments, name))
    if (unknown !== undefined) throw new Error(`set_workload has no argument ${JSON.stringify(unknown)}`)
    if (args.secrets.length === 0 || args.secrets.length > 256) throw new Error('secrets needs 1 to 256 paths')
    if (/^0*$/.test(args.host_data)) {
      throw new Error('host_data is zero, so it names no container: give the workload initdata with a restrictive policy')
    }
    policyOf(args)
  }

  // An owner's grant names this digest. So other code needs a new grant, and newer firmware does not.
  function digestOf({ platform, measurement, host_data }) {
    const digest = ccf.crypto.digest('SHA-256', ccf.strToBuf(`${platform}:${measurement}:${host_data}`))
    return Array.from(new Uint8Array(digest), byte => byte.toString(16).padStart(2, '0')).join('')
  }

  // See isInForce in src/store.ts. A host could also cut the ledger before the deciding ballot, and send that again.
  function startFor(proposal) {
    const info = ccf.kv['public:ccf.gov.service.info'].get(new ArrayBuffer(8))
    const start = ccf.bufToJsonCompatible(info).current_service_create_txid
    const proposed = ccf.kv['public:ccf.gov.proposals'].getVersionOfPreviousWrite(ccf.strToBuf(proposal))
    if (proposed < Number(start?.split('.')[1])) throw new Error('This proposal is from before the recovery: make it again')
    return start
  }

  /* @action set_workload
  {
    "title": "Let this code get the listed secrets",
    "summary": "The workload {name} may get {secrets}, if each secret's owner consents too. It is any {platform} machine whose virtual machine has the digest {measurement}, whose initdata has the digest {host_data}, and whose firmware is at least {minimum_firmware}. This code can do anything with the secrets, so build it yourself, and compare both digests.",
    "description": "This replaces a workload of the same name.",
    "required": ["name", "secrets", "platform", "measurement", "host_data", "minimum_firmware"],
    "properties": {
      "name": { "title": "Workload", "type": "string", "maxLength": 63, "examples": ["training"] },
      "secrets": {
        "title": "Secrets that it may get",
        "type": "array",
        "items": { "type": "string" },
        "minItems": 1,
        "maxItems": 256,
        "examples": [["bank/key/loans"]]
      },
      "platform": { "title": "Hardware", "enum": ["SNP", "TDX"], "default": "SNP" },
      "measurement": {
        "title": "Digest of its virtual machine",
        "type": "string",
        "examples": ["5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"]
      },
      "host_data": {
        "title": "Digest of its initdata",
        "description": "The initdata names the containers, and this service's certificate",
        "type": "string",
        "examples": ["5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"]
      },
      "minimum_firmware": {
        "title": "Oldest firmware",
        "description": "For SNP, a TCB version for each CPUID. For TDX, the entry evaluation, with Intel's number",
        "type": "object",
        "additionalProperties": { "type": "string" },
        "examples": [{ "00a00f11": "db18000000000004" }]
      }
    }
  }
  */
  actions.set('set_workload', {
    check: wants(setArguments, checkWorkload),
    run(args, proposal) {
      const { name, secrets, platform, measurement, host_data } = args
      const digest = digestOf(args)
      // With two names, members could remove one, and believe that the code gets nothing more.
      workloads().forEach(row => {
        const other = ccf.bufToJsonCompatible(row)
        if (other.digest === digest && other.name !== name) throw new Error(`The workload ${other.name} has the same code: change that one`)
      })
      const permit = `workload/${name}/${proposal}`
      endApproval(name) // it may have allowed more
      setPermit(permit, true)
      const workload = { name, secrets, platform, measurement, hostData: host_data, digest, policy: policyOf(args), proposal, permit, start: startFor(proposal) }
      workloads().set(ccf.strToBuf(name), ccf.jsonCompatibleToBuf(workload))
    },
  })

  /* @action remove_workload
  {
    "title": "Release no more secrets to a workload",
    "summary": "The workload {name} gets no more secrets. It keeps those that it has got, so their owners must replace them.",
    "required": ["name"],
    "properties": { "name": { "title": "Workload", "type": "string", "maxLength": 63, "examples": ["training"] } }
  }
  */
  actions.set('remove_workload', {
    check: wants({ name: workloadName }),
    run({ name }) {
      // After a mistyped name, members must not believe that the workload is revoked.
      if (!workloads().has(ccf.strToBuf(name))) throw new Error(`There is no workload ${name}`)
      endApproval(name)
      workloads().delete(ccf.strToBuf(name))
    },
  })

  /* @action end_permit
  {
    "title": "End a workload's approval or an owner's grant again",
    "description": "The approval of a recovery proposes this, if the recovery has undone a revocation or a withdrawal.",
    "required": ["id"],
    "properties": { "id": { "title": "Permit", "type": "string", "maxLength": 200, "examples": ["grant/5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"] } }
  }
  */
  actions.set('end_permit', {
    check: wants({ id: matching(/^(workload|grant)\/[\w./-]{1,190}$/, 'the ID that the review of the recovery names') }),
    run: ({ id }) => setPermit(id, false),
  })
}
