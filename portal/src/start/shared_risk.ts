// Sample data for examples/shared-risk: invented banks submit to a round of their own, and one asks for sums.
import { presentRows } from '../api/application'
import { text, unbase64 } from '../crypto/bytes'
import { own } from '../descriptions'
import { addUser, ask, findUsers, sampleName, send, type Example } from './example'

const usualMillions = { Energy: 6, Manufacturing: 10, 'Real estate': 15, Retail: 4, Shipping: 5 }
const ratings = ['A', 'B', 'C']

// Only the first bank lends to Shipping, so that sum is withheld.
const rowsOf = (bank: number) =>
  Object.entries(usualMillions)
    .filter(([sector]) => sector !== 'Shipping' || bank === 0)
    .map(([sector, millions], i) => ({
      counterparty: `Sample company ${bank + 1}-${i + 1}`,
      sector,
      rating: ratings[(bank + i) % ratings.length],
      amount: millions * 1e5 * (7 + ((bank * 3 + i) % 7)),
    }))

const euros = (amount: number) => `${(amount / 1e6).toFixed(1)} million EUR`

interface Overview {
  rounds: { round: string; state: string; banks: string[] }[]
}
interface Answer {
  margin: number
  groups: { group: [string]; amount: number | null }[]
}

export const sharedRisk: Example = {
  paths: ['/overview', '/rounds/{round}/file', '/rounds/{round}/questions'],
  allowedBy: constitution => !!own(constitution.get('open_round')?.properties, 'sample'),
  promise: 'Ten invented banks submit their loans, and you see the sums by sector.',
  effect: 'Sample banks get a round of their own. They cannot read or join a real round, or spend the privacy budget.',
  remains: 'The sample round stays, with its invented rows.',
  access: {
    action: 'set_user',
    label: 'admit it as a bank',
    hint: 'the certificate that you download there. The same proposal opens a round for your file, if none is open',
  },
  parties: Array.from({ length: 10 }, (_, i) => `Sample bank ${i + 1}`),
  keyArgument: 'cert',

  async participation(network, name) {
    const rows = await presentRows(network, 'public:ccf.gov.shared_risk.rounds')
    const budget = await presentRows(network, 'public:ccf.gov.shared_risk.budget')
    const real = rows
      .map(row => JSON.parse(text(unbase64(row.value ?? ''))) as { sample?: boolean; state: string })
      .filter(r => !r.sample)
    return {
      set_user: {
        data: [
          { name: 'name', kind: 'text', value: name },
          { name: 'role', kind: 'text', value: 'bank' },
        ],
      },
      // A budget that members have set stays, also if it is spent.
      ...(!budget.length && { set_privacy_budget: { 'args/"epsilon"': '4' } }),
      ...(!real.some(r => r.state === 'open') && { open_round: { 'args/"round"': `round-${real.length + 1}` } }),
    }
  },

  admission: async keys => [
    {
      name: 'open_round',
      args: {
        round: sampleName(keys),
        sample: true,
        currency: 'EUR',
        columns: { sector: Object.keys(usualMillions), rating: ratings },
        cap_per_bank: 50e6,
        groups_per_bank: 5,
        minimum_banks: 5,
        epsilon_per_question: 50,
        questions_per_party: 20,
      },
    },
    ...keys.map(key => addUser(key, { role: 'sample' })),
  ],

  find: findUsers,

  async advance(n, keys) {
    const round = sampleName(keys)
    const at = `/app/rounds/${round}`
    const now = (await ask<Overview>(n, '/app/overview', {}, keys[0])).rounds.find(r => r.round === round)
    if (!now) throw new Error(`There is no round ${round}. Remove the sample data, and add it again.`)
    if (now.state === 'open') {
      for (const [i, key] of keys.entries())
        if (!now.banks.includes(key.label)) await send(n, `${at}/file`, rowsOf(i), key)
      const about = 'All sample banks have submitted. The service gives sums only after members have closed the round.'
      return { vote: { label: 'Close the round', about, actions: [{ name: 'close_round', args: { round } }] } }
    }
    // A repeated question gets its first answer, and writes nothing.
    const { answer } = await ask<{ answer: string }>(n, `${at}/questions`, { by: ['sector'] }, keys[0])
    const { groups, margin } = await ask<Answer>(n, `${at}/answers/${answer}`, {}, keys[0])
    const submitted = keys.flatMap((key, i) => (now.banks.includes(key.label) ? rowsOf(i) : []))
    return {
      result: {
        title: 'Sum by sector',
        columns: ['Sector', 'Answer', 'True sum'],
        rows: groups.map(({ group: [sector], amount }) => [
          sector,
          amount === null ? 'withheld: too few banks' : euros(amount),
          euros(submitted.reduce((sum, row) => sum + (row.sector === sector ? row.amount : 0), 0)),
        ]),
        note: `The service adds noise: less than ${euros(margin)} in 19 of 20 cases. This browser knows the true sums because it invented the loans. A real round needs far more noise, and about 100 banks.`,
      },
    }
  },
}
