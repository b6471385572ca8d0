// The actions by which members decide who must approve changes to a system. Policies are in a
// table of governance, so the application can read them and cannot write them.
{
  const policies = () => ccf.kv['public:ccf.gov.four-eyes.policies']

  const systemName = (value, name) => {
    kind.string(value, name)
    if (!/^[a-z0-9][a-z0-9._-]{0,62}$/.test(value)) {
      throw new Error(`${name} is ${JSON.stringify(value)}: use 1 to 63 small letters, digits, ".", "_" and "-"`)
    }
  }

  // Editors save an accent as one character or as two. src/people.ts reads names in the same way.
  const tidy = organisation => organisation.normalize('NFC').trim()

  const organisationName = (value, name) => {
    kind.string(value, name)
    if (!/^[^\p{C}\p{Zl}\p{Zp}]{1,64}$/u.test(tidy(value))) {
      throw new Error(`${name} is ${JSON.stringify(value)}: use 1 to 64 visible characters`)
    }
  }

  const checkPolicy = ({ organisations, required }) => {
    if (organisations.length > 32) throw new Error(`organisations has ${organisations.length} names: the limit is 32`)
    const names = organisations.map(name => tidy(name).toLowerCase())
    const twice = organisations.find((_, i) => names.indexOf(names[i]) !== i)
    if (twice !== undefined) throw new Error(`organisations has ${JSON.stringify(twice)} twice`)
    if (required > organisations.length) {
      throw new Error(`required is ${required}, but organisations has only ${organisations.length}`)
    }
  }

  /* @action set_approval_policy
  {
    "title": "Set an approval policy",
    "description": "Says who must approve changes to a system. It replaces the system's present policy.",
    "required": ["system", "organisations", "required", "max_window_minutes"],
    "properties": {
      "system": { "title": "System", "type": "string", "maxLength": 63, "examples": ["payments"] },
      "organisations": {
        "title": "Organisations",
        "description": "Those whose people may approve",
        "type": "array",
        "items": { "type": "string", "maxLength": 64 },
        "minItems": 2,
        "maxItems": 32,
        "uniqueItems": true,
        "examples": [["Bank", "Auditor"]]
      },
      "required": { "title": "Approvals needed", "type": "integer", "minimum": 2, "maximum": 32, "default": 2 },
      "max_window_minutes": {
        "title": "Longest window",
        "description": "In minutes",
        "type": "integer",
        "minimum": 1,
        "maximum": 43200,
        "default": 60
      }
    }
  }
  */
  actions.set('set_approval_policy', {
    check: wants(
      {
        system: systemName,
        organisations: kind.each(organisationName),
        required: kind.between(2, 32),
        max_window_minutes: kind.between(1, 30 * 24 * 60),
      },
      checkPolicy,
    ),
    run({ system, organisations, required, max_window_minutes }, proposal) {
      const policy = { system, organisations: organisations.map(tidy), required, max_window_minutes, proposal }
      policies().set(ccf.strToBuf(system), ccf.jsonCompatibleToBuf(policy))
    },
  })

  /* @action remove_approval_policy
  {
    "title": "Remove an approval policy",
    "description": "No change to the system can be approved without one.",
    "required": ["system"],
    "properties": { "system": { "title": "System", "type": "string", "maxLength": 63, "examples": ["payments"] } }
  }
  */
  actions.set('remove_approval_policy', {
    check: wants({ system: systemName }),
    run({ system }) {
      // After a mistyped name, members must not believe that the system is closed.
      if (!policies().has(ccf.strToBuf(system))) throw new Error(`The system ${system} has no policy`)
      policies().delete(ccf.strToBuf(system))
    },
  })
}
