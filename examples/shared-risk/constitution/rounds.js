// What members decide in shared-risk: the rounds with their rules, and the privacy budget.
// The application can read these tables and cannot write them.
{
  const rounds = () => ccf.kv['public:ccf.gov.shared_risk.rounds']
  const budget = () => ccf.kv['public:ccf.gov.shared_risk.budget']

  const need = (ok, complaint) => {
    if (!ok) throw new Error(complaint)
  }
  const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)

  // A rule with a wrong name must not pass unnoticed: members would believe that it holds.
  const exactly = (args, names, optional = []) => {
    need(isObject(args), `args must be an object with ${names.join(', ')}`)
    const known = [...names, ...optional]
    for (const name of Object.keys(args)) need(known.includes(name), `${name} is not one of ${known.join(', ')}`)
    for (const name of names) need(args[name] !== undefined, `${name} is missing`)
  }
  const whole = (args, name, low, high) =>
    need(
      Number.isInteger(args[name]) && args[name] >= low && args[name] <= high,
      `${name} must be a whole number from ${low} to ${high}`,
    )
  // The application counts epsilon in thousandths, so that sums are exact.
  const epsilon = (args, name, low, high) => {
    const value = args[name]
    need(
      typeof value === 'number' && value >= low && value <= high && Math.round(value * 1000) / 1000 === value,
      `${name} must be a number from ${low} to ${high}, with at most three decimals`,
    )
  }
  const roundName = (name) =>
    need(
      typeof name === 'string' && /^[A-Za-z0-9][\w.-]{0,39}$/.test(name),
      'round must be a text of up to 40 letters, digits, points and dashes, such as "2027-Q1"',
    )

  // The same as fold in src/names.ts.
  const fold = (text) =>
    text
      .normalize('NFKD')
      .toLowerCase()
      .replace(/[\p{M}\p{Cf}]/gu, '')
      .replace(/[\s_]+/g, ' ')
      .trim()

  const columns = (all) => {
    need(isObject(all), 'columns must be an object: each name has the list of its values')
    const names = Object.keys(all)
    need(names.length >= 1 && names.length <= 6, 'columns must have 1 to 6 names')
    // Headings of files are compared without spaces and underscores.
    const taken = ['counterparty', 'amount', 'currency']
    let combinations = 1
    for (const name of names) {
      need(/^[a-z][a-z0-9]*(_[a-z0-9]+)*$/.test(name), `the column ${name} must have a name such as risk_class`)
      need(!taken.includes(name.replaceAll('_', '')), `files have the column ${name} already`)
      taken.push(name.replaceAll('_', ''))
      const values = all[name]
      need(Array.isArray(values) && values.length >= 2, `the column ${name} must have a list of two or more values`)
      need(
        values.every((value) => typeof value === 'string' && fold(value) !== '' && value.length <= 60),
        `the values of ${name} must be texts of 1 to 60 characters`,
      )
      need(
        new Set(values.map(fold)).size === values.length,
        `the values of ${name} must differ in more than capital letters, accents and spaces`,
      )
      combinations *= values.length
    }
    need(combinations <= 1000, `the columns have ${combinations} combinations of values: the maximum is 1000`)
  }

  const stored = (name) => {
    const bytes = rounds().get(ccf.strToBuf(name))
    return bytes && ccf.bufToJsonCompatible(bytes)
  }
  const store = (round) => rounds().set(ccf.strToBuf(round.round), ccf.jsonCompatibleToBuf(round))

  // Rules never change and a round never opens again, so an answer stays true for its round.
  const isNew = (name) => need(!stored(name), `the round ${name} exists already: choose another name`)

  /* @action open_round
  {
    "title": "Open a round",
    "description": "Banks can submit their rows under these rules. The rules of a round never change.",
    "required": [
      "round", "currency", "cap_per_bank", "groups_per_bank", "minimum_banks", "epsilon_per_question",
      "questions_per_party", "columns"
    ],
    "properties": {
      "round": { "title": "Round", "type": "string", "maxLength": 40, "examples": ["2027-Q1"] },
      "currency": { "title": "Currency", "type": "string", "minLength": 3, "maxLength": 3, "default": "EUR" },
      "cap_per_bank": {
        "title": "Cap per bank",
        "description": "The most that one bank adds to an answer",
        "type": "integer",
        "minimum": 1,
        "maximum": 10000000000000,
        "default": 50000000
      },
      "groups_per_bank": {
        "title": "Groups per bank",
        "description": "In how many groups of an answer a bank counts fully",
        "type": "integer",
        "minimum": 1,
        "maximum": 1000,
        "default": 4
      },
      "minimum_banks": {
        "title": "Minimum banks",
        "description": "The minimum group size",
        "type": "integer",
        "minimum": 2,
        "maximum": 500,
        "default": 5
      },
      "epsilon_per_question": {
        "title": "Epsilon per question",
        "description": "The price of a new question. A lower price means more noise",
        "type": "number",
        "minimum": 0.01,
        "maximum": 1000,
        "default": 2
      },
      "questions_per_party": {
        "title": "Questions per party",
        "description": "New questions of each party in the round",
        "type": "integer",
        "minimum": 1,
        "maximum": 1000,
        "default": 3
      },
      "sample": {
        "title": "Sample round",
        "description": "Only sample banks submit, and questions cost no budget",
        "type": "boolean"
      },
      "columns": {
        "title": "Columns",
        "description": "What answers can be grouped by, with at most 1,000 combinations of values",
        "type": "object",
        "minProperties": 1,
        "maxProperties": 6,
        "additionalProperties": {
          "title": "Values",
          "type": "array",
          "items": { "type": "string", "maxLength": 60 },
          "minItems": 2,
          "uniqueItems": true
        },
        "default": {
          "sector": ["Energy", "Manufacturing", "Real estate", "Retail", "Shipping"],
          "country": ["Deutschland", "España", "Österreich"],
          "rating": ["A", "B", "C"]
        }
      }
    }
  }
  */
  actions.set('open_round', {
    check(args) {
      const required = [
        'round',
        'currency',
        'columns',
        'cap_per_bank',
        'groups_per_bank',
        'minimum_banks',
        'epsilon_per_question',
        'questions_per_party',
      ]
      exactly(args, required, ['sample'])
      need([undefined, true, false].includes(args.sample), 'sample must be true or false')
      roundName(args.round)
      need(
        typeof args.currency === 'string' && /^[A-Z]{3}$/.test(args.currency),
        'currency must be a code such as "EUR"',
      )
      columns(args.columns)
      whole(args, 'cap_per_bank', 1, 1e13)
      whole(args, 'groups_per_bank', 1, 1000)
      whole(args, 'minimum_banks', 2, 500)
      epsilon(args, 'epsilon_per_question', 0.01, 1000)
      whole(args, 'questions_per_party', 1, 1000)
      isNew(args.round)
    },
    run(args) {
      isNew(args.round) // another proposal may have passed since the check
      store({ ...args, number: rounds().size + 1, state: 'open' })
    },
  })

  /* @action close_round
  {
    "title": "Close a round",
    "description": "Submissions end, and questions can be asked. A round never opens again.",
    "required": ["round"],
    "properties": { "round": { "title": "Round", "type": "string", "maxLength": 40, "examples": ["2027-Q1"] } }
  }
  */
  actions.set('close_round', {
    check(args) {
      exactly(args, ['round'])
      roundName(args.round)
      need(stored(args.round), `there is no round ${args.round}`)
    },
    run: (args) => store({ ...stored(args.round), state: 'closed' }),
  })

  /* @action set_privacy_budget
  {
    "title": "Set the privacy budget",
    "description": "The total for all parties and all rounds. What was spent is never reset.",
    "required": ["epsilon"],
    "properties": {
      "epsilon": {
        "title": "Epsilon",
        "description": "More allows more questions, and reveals more about each bank",
        "type": "number",
        "minimum": 0,
        "maximum": 100000,
        "examples": [4]
      }
    }
  }
  */
  // The budget is the total for all rounds. What was spent is in a table of the application,
  // which no action can reach.
  actions.set('set_privacy_budget', {
    check(args) {
      exactly(args, ['epsilon'])
      epsilon(args, 'epsilon', 0, 100000)
    },
    run: (args) => budget().set(ccf.strToBuf('epsilon'), ccf.jsonCompatibleToBuf(args.epsilon)),
  })
}
