// Sample data for examples/key-broker: two invented owners deposit a key each, and grant it to an invented workload.
import { presentRows } from '../api/application'
import type { Network } from '../api/portal'
import { hex, text, unbase64, utf8 } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import { addUser, ask, call, findUsers, isSampleName, sampleName, type Example } from './example'

const owners = ['bank', 'shop']

const organisationOf = (keys: Held[], i: number) => `${sampleName(keys)}-${owners[i]}`
const pathOf = (keys: Held[], i: number) => `${organisationOf(keys, i)}/key/sales`

// No virtual machine has the digest of a name, so the vote lets no real code in.
const digestOf = async (hash: string, name: string) => hex(new Uint8Array(await crypto.subtle.digest(hash, utf8(name))))

interface Secrets {
  items: { secret: string; grants: unknown[] }[]
}

// depositAndGrant does what is still missing for one owner.
async function depositAndGrant(n: Network, key: Held, path: string, digest: string) {
  const { items } = await ask<Secrets>(n, '/app/secrets', undefined, key)
  const deposited = items.find(item => item.secret === path)
  const put = (target: string, body = new Uint8Array()) =>
    call(n, { method: 'PUT', target, headers: [['content-type', 'application/octet-stream']], body }, key)
  if (!deposited) await put(`/app/secrets/${path}`, crypto.getRandomValues(new Uint8Array(32)))
  if (!deposited?.grants.length) await put(`/app/secrets/${path}/grants/${digest}`)
}

export const keyBroker: Example = {
  paths: ['/kbs/v0/attest', '/workloads', '/secrets', '/releases'],
  promise: 'Members approve an invented workload, and two invented owners grant it a key each.',
  effect: 'Sample owners see only their own keys. No machine can run the sample workload, so it gets nothing.',
  remains: 'The sample keys stay. They are random, and encrypt nothing.',
  access: {
    action: 'set_user',
    label: 'add it as a user',
    hint: 'an organisation and the role “owner”',
    guide: '/docs/develop/workloads',
  },
  parties: owners.map(owner => `Sample ${owner}`),
  keyArgument: 'cert',

  admission: async keys => [
    {
      name: 'set_workload',
      args: {
        name: sampleName(keys),
        secrets: keys.map((_, i) => pathOf(keys, i)),
        platform: 'SNP',
        measurement: await digestOf('SHA-384', sampleName(keys)),
        host_data: await digestOf('SHA-256', sampleName(keys)),
        minimum_firmware: { '00a00f11': 'db18000000000004' },
      },
    },
    ...keys.map((key, i) => addUser(key, { organisation: organisationOf(keys, i), role: 'owner', sample: true })),
  ],

  async find(n, keys) {
    const { removal, ours } = await findUsers(n, keys)
    // Only owners can ask a node. The managed service could leave out a row, but each name is a sample's.
    const rows = await presentRows(n.name, 'public:ccf.gov.key-broker.workloads')
    const names = rows.map(row => text(unbase64(row.key ?? ''))).filter(isSampleName)
    return { removal: [...names.sort().map(name => ({ name: 'remove_workload', args: { name } })), ...removal], ours }
  },

  async advance(n, keys) {
    const { items } = await ask<{ items: { name: string; digest: string }[] }>(n, '/app/workloads', undefined, keys[0])
    const workload = items.find(item => item.name === sampleName(keys))
    if (!workload) throw new Error('Members have removed the sample workload. Remove the rest of the sample data too.')
    const rows = []
    for (const [i, key] of keys.entries()) {
      await depositAndGrant(n, key, pathOf(keys, i), workload.digest)
      const releases = await ask<{ items: unknown[] }>(n, '/app/releases', undefined, key)
      rows.push([pathOf(keys, i), key.label, workload.name, String(releases.items.length)])
    }
    return {
      result: {
        title: 'Deposited keys',
        columns: ['Secret', 'Owner', 'Granted to', 'Releases'],
        rows,
        note: 'A key leaves only for a confidential machine that proves that it runs this workload. To see a release without such a machine, use a sandbox, as in the manual’s “Release keys to workloads”.',
      },
    }
  },
}
