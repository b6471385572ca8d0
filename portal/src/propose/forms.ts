// The forms of the usual actions: their fields, and the actions that the values mean.
import { buildApp } from '../commands'
import { certificatesIn, encryptionKeyIn, readPublicKeys } from '../crypto/public_files'
import { readText } from '../crypto/textfile'
import type { Action } from '../intents'
import { bundleOf, checkBundle } from '../changes/bundle'
import type { Part, Present } from './present'
import { readReason, type Reason } from '../reason'
import { Reader, entriesOf, jsonIn, type Values } from './values'

export type Field = { name: string; label: string; hint?: string; when?: (v: Values) => boolean } & (
  | { kind: 'text' | 'check' | 'data' }
  | { kind: 'lines'; rows: number }
  | { kind: 'one'; of: 'members' | 'users' | 'issuers'; resets?: string }
  | { kind: 'choice'; options: { value: string; name: string; text: string }[] }
  | { kind: 'select'; options: { value: string; name: string }[] }
  // add and remove are what the buttons of a list and of its items change.
  | { kind: 'group'; fields: Field[]; add?: Values; remove?: Values }
  // A file fills the field with its name, and maybe others. It is hidden if no other field shows that value.
  | { kind: 'file'; multiple?: boolean; hidden?: boolean; read: (files: File[]) => Promise<Values> }
)

export interface Form {
  group: string
  title: string
  about: string | ((now: Present) => string)
  needs?: Part[]
  fields?: Field[]
  start?: (now: Present, typed: Values) => Values
  // args are those of the action that has the form's name. A form for other actions has actions instead.
  args?: (r: Reader, now: Present) => unknown
  actions?: (r: Reader, typed: Values) => Action[]
}

const MIB = 1 << 20
const TEXT_MAX = 10e6 // bytes: what the managed service passes on to a node

const textFile = (name: string, label: string, more: { hint?: string; multiple?: boolean; hidden?: boolean } = {}) =>
  ({
    kind: 'file',
    name,
    label,
    ...more,
    async read(files) {
      const texts: string[] = []
      for (const f of [...files].sort((a, b) => (a.name < b.name ? -1 : 1))) {
        if (f.size > TEXT_MAX) throw new Error(`${f.name} is too large: the limit is 10 MB.`)
        const text = await readText(f).catch(e => Promise.reject(new Error(`${f.name}: ${e.message}`)))
        if (!text.trim()) throw new Error(`${f.name} is empty.`)
        texts.push(text.replace(/\r\n?/g, '\n'))
      }
      return { [name]: texts.join('\n') }
    },
  }) satisfies Field

const certificate = (hint: string, multiple = false): Field[] => [
  {
    kind: 'file',
    name: 'cert',
    label: 'Certificate file',
    hint,
    multiple,
    async read(files) {
      const { certificates, encryptionKey } = await readPublicKeys(files)
      if (!certificates[0]) throw new Error('The certificate is missing. Choose it together with the public key.')
      return { cert: certificates[0], key: encryptionKey ?? '' }
    },
  },
  { kind: 'lines', name: 'cert', label: 'Certificate', rows: 4 },
]
const firstCertificate = (text: string) => certificatesIn(text)[0]
const unlessEmpty = (data?: object) => (Object.keys(data ?? {}).length ? data : undefined)
const data = (hint: string): Field => ({ kind: 'data', name: 'data', label: 'Data', hint })
const memberData = data('Public. The constitution can read it')
const userData = data('Public. The application can read it, for example to find a role')

// The flags of a machine with SEV-SNP, each with the value that protects a node.
const platformFlags = [
  { name: 'alias_check_complete', safer: true, label: 'The firmware has found no memory with two addresses' },
  { name: 'ciphertext_hiding_enabled', safer: true, label: 'The host cannot read encrypted memory' },
  { name: 'ecc_enabled', safer: true, label: 'The memory corrects errors (ECC)' },
  { name: 'rapl_disabled', safer: true, label: 'The host cannot measure the CPU’s power (RAPL)' },
  { name: 'smt_enabled', safer: false, label: 'No two threads share a core (SMT)' },
  { name: 'tio_enabled', safer: false, label: 'No device can be bound to a guest (SEV-TIO)' },
  { name: 'tsme_enabled', safer: true, label: 'All memory is encrypted (TSME)' },
]

function chipsIn(text: string): string[] {
  const ids = text.trim().toLowerCase().split(/\s+/)
  const wrong = ids.findIndex(id => !/^([0-9a-f]{16}|[0-9a-f]{128})$/.test(id))
  if (wrong >= 0) throw new Error(`ID ${wrong + 1} is wrong. Use 128 hexadecimal digits, or 16 for Turin.`)
  return ids
}

const codeForm = (title: string, about: string, arg: string, label: string, digits: number): Form => ({
  group: 'Code of nodes',
  title,
  about,
  fields: [{ kind: 'text', name: 'digest', label, hint: `${digits} hexadecimal digits, computed from the image` }],
  args: r => ({
    [arg]: r.required('digest', text => {
      const digest = text.trim().toLowerCase()
      if (digest.length !== digits || /[^0-9a-f]/.test(digest)) throw new Error(`Use ${digits} hexadecimal digits.`)
      return digest
    }),
  }),
})
const allowing = 'A node needs an allowed measurement and allowed host data. This drops all other open proposals.'
const disallowing = 'Such nodes can no longer join. Nodes that have joined continue to run.'
const measurement = (title: string, about: string) => codeForm(title, about, 'measurement', 'Measurement', 96)
const hostData = (title: string, about: string) => codeForm(title, about, 'host_data', 'Host data', 64)

const removal = (group: string, of: 'members' | 'users' | 'issuers', label: string, arg: string, about: string) =>
  ({
    group,
    title: `Remove a ${label.toLowerCase()}`,
    about,
    needs: [of],
    fields: [{ kind: 'one', name: 'id', label, of }],
    args: r => ({ [arg]: r.text('id') }),
  }) satisfies Form

const dataChange = (who: 'member' | 'user', label: string, field: Field): Form => ({
  group: 'Members and users',
  title: `Change a ${who}’s data`,
  about: `Data names a ${who}, and can give it roles. These lines replace all of it.`,
  needs: [`${who}s`],
  fields: [
    { kind: 'one', name: 'id', label, of: `${who}s`, resets: 'data' },
    { ...field, when: v => !!v.id },
  ],
  start: (now, typed) => ({ data: entriesOf(now[`${who}s`]?.find(p => p.id === typed.id)?.data) }),
  args: r => ({ [`${who}_id`]: r.text('id'), [`${who}_data`]: r.data('data') }),
})

const renewal = (title: string, about: string, days: number): Form => ({
  group: 'Service',
  title,
  about,
  fields: [
    { kind: 'text', name: 'from', label: 'Valid from', hint: 'A day in UTC, such as 2027-01-31' },
    { kind: 'text', name: 'days', label: 'Days' },
  ],
  start: () => ({ from: new Date().toISOString().slice(0, 10), days: String(days) }),
  args: r => ({ valid_from: r.required('from', midnightIn), validity_period_days: r.whole('days', 1, 36500) }),
})

function dayIn(text: string): string {
  const day = text.trim()
  if (new Date(`${day}T00:00:00Z`).toJSON()?.slice(0, 10) !== day) throw new Error('Write a day like 2027-01-31.')
  return day
}

const midnightIn = (text: string) => `${dayIn(text)} 00:00:00Z`

function keySetIn(text: string): unknown {
  const set = jsonIn(text) as { keys?: Record<string, unknown>[] } | null
  if (!Array.isArray(set?.keys) || !set.keys.length) throw new Error('Not a key set: expected {"keys": […]}.')
  if (set.keys.some(k => k?.d ?? k?.p ?? k?.q ?? k?.k))
    throw new Error('The set has a private key. Use the issuer’s public keys.')
  return set
}

function bundleIn(text: string): unknown {
  const bundle = bundleOf(jsonIn(text))
  const [fault] = checkBundle(bundle)
  if (fault) throw new Error(fault)
  return bundle
}

// actionsIn takes a proposal, a list of actions, or one action.
function actionsIn(text: string): Action[] {
  const given = jsonIn(text) as { actions?: unknown } | null
  const actions = [given?.actions ?? given].flat() as (Action | null)[]
  if (!actions.length || actions.some(a => typeof a?.name !== 'string'))
    throw new Error('Not a proposal: expected {"actions": [{"name": …, "args": …}]}.')
  return actions as Action[]
}

function reasonIn(text: string): Reason | undefined {
  const given = (jsonIn(text) as { reason?: unknown } | null)?.reason
  const reason = readReason(given)
  if (given !== undefined && !reason)
    throw new Error('The reason is empty or not valid. Remove it here, and add it when you sign.')
  return reason
}

const fetched = (v: Values) => v.source === 'issuer'

export const forms = {
  set_member: {
    group: 'Members and users',
    title: 'Add a member',
    about: 'The new member can vote once the proposal is accepted, and the member has joined.',
    fields: [
      { kind: 'text', name: 'name', label: 'Member name' },
      ...certificate('“Public files” under Keys saves a file with both keys. You can also choose two files', true),
      {
        kind: 'lines',
        name: 'key',
        label: 'Encryption key (optional)',
        rows: 3,
        hint: 'PEM of an RSA public key. Without it, the member holds no recovery share',
      },
      memberData,
    ],
    args: r => ({
      cert: r.required('cert', firstCertificate),
      encryption_pub_key: r.optional('key', encryptionKeyIn),
      member_data: { ...r.data('data'), identifier: r.text('name') },
    }),
  },
  set_member_data: dataChange('member', 'Member', memberData),
  remove_member: removal('Members and users', 'members', 'Member', 'member_id', 'The member’s key loses all access.'),
  set_user: {
    group: 'Members and users',
    title: 'Add a user',
    about: 'Users call the application with a certificate.',
    fields: [...certificate('PEM or DER, from the user'), userData],
    args: r => ({ cert: r.required('cert', firstCertificate), user_data: unlessEmpty(r.data('data')) }),
  },
  set_user_data: dataChange('user', 'User', userData),
  remove_user: removal('Members and users', 'users', 'User', 'user_id', 'The certificate is no longer accepted.'),

  set_js_app: {
    group: 'Application',
    title: 'Replace the application',
    about: 'The bundle replaces all endpoints and all code.',
    fields: [textFile('bundle', 'Bundle', { hint: `JSON, made by ${buildApp()}`, hidden: true })],
    args: r => ({ bundle: r.required('bundle', bundleIn) }),
  },
  set_js_runtime_options: {
    group: 'Application',
    title: 'Set limits and error details',
    about: 'The limits are for each request to the application.',
    needs: ['runtime'],
    fields: [
      { kind: 'text', name: 'heap', label: 'Heap, in MiB' },
      { kind: 'text', name: 'stack', label: 'Stack, in MiB' },
      { kind: 'text', name: 'time', label: 'Time, in milliseconds' },
      { kind: 'text', name: 'cached', label: 'Interpreters kept for reuse' },
      {
        kind: 'check',
        name: 'log',
        label: 'Log the messages of exceptions',
        hint: 'They can hold private data, and operators can read them',
      },
      { kind: 'check', name: 'tell', label: 'Send the details of exceptions to callers' },
    ],
    // The other values are the defaults of a node: tables.DefaultJSRuntimeOptions.
    start: ({ runtime: o = {} }) => ({
      heap: String(Number(o.max_heap_bytes ?? 100 * MIB) / MIB),
      stack: String(Number(o.max_stack_bytes ?? MIB) / MIB),
      time: String(o.max_execution_time_ms ?? 5000),
      cached: String(o.max_cached_interpreters ?? 10),
      log: o.log_exception_details === true,
      tell: o.return_exception_details === true,
    }),
    args: r => ({
      max_heap_bytes: r.whole('heap', 1, 65536, MIB),
      max_stack_bytes: r.whole('stack', 0.01, 1024, MIB),
      max_execution_time_ms: r.whole('time', 1, 3600000),
      max_cached_interpreters: r.whole('cached', 0, 10000),
      log_exception_details: r.checked('log'),
      return_exception_details: r.checked('tell'),
    }),
  },
  remove_js_app: {
    group: 'Application',
    title: 'Remove the application',
    about: 'Its endpoints no longer respond. Its data stays.',
  },
  set_jwt_issuer: {
    group: 'Application',
    title: 'Add a token issuer',
    about: 'Endpoints with the policy jwt accept the tokens of this issuer.',
    fields: [
      { kind: 'text', name: 'issuer', label: 'Issuer', hint: 'As in the claim iss, such as https://login.example.com' },
      {
        kind: 'lines',
        name: 'audiences',
        label: 'Accepted audiences',
        rows: 2,
        hint: 'The claim aud of your application’s tokens, one on each line. With *, the application must check it',
      },
      {
        kind: 'choice',
        name: 'source',
        label: 'Signing keys',
        options: [
          { value: 'issuer', name: 'From the issuer', text: 'The primary fetches them regularly' },
          { value: 'file', name: 'From a file', text: 'New keys need a new proposal' },
        ],
      },
      {
        kind: 'file',
        name: 'roots',
        label: 'Files of CA certificates',
        hint: 'The roots of the issuer’s HTTPS certificate, in PEM or DER',
        multiple: true,
        when: fetched,
        read: async files => ({ roots: (await readPublicKeys(files)).certificates.join('') }),
      },
      { kind: 'lines', name: 'roots', label: 'CA certificates', rows: 4, when: fetched },
      { ...textFile('keys', 'Key set file', { hint: 'A JSON Web Key Set (JWKS)' }), when: v => !fetched(v) },
      {
        kind: 'lines',
        name: 'keys',
        label: 'Key set',
        rows: 4,
        hint: 'A key counts only for this issuer, unless it names another in “issuer”',
        when: v => !fetched(v),
      },
    ],
    start: () => ({ source: 'issuer' }),
    actions(r, typed) {
      const issuer = r.text('issuer')
      const audiences = r.required('audiences', text => text.trim().split(/\s*\n\s*/))
      if (!fetched(typed))
        return [{ name: 'set_jwt_issuer', args: { issuer, audiences, jwks: r.required('keys', keySetIn) } }]
      const cert_bundle = r.required('roots', text => certificatesIn(text).join(''))
      return [
        { name: 'set_ca_cert_bundle', args: { name: issuer, cert_bundle } },
        { name: 'set_jwt_issuer', args: { issuer, audiences, auto_refresh: true, ca_cert_bundle_name: issuer } },
      ]
    },
  },
  remove_jwt_issuer: removal('Application', 'issuers', 'Token issuer', 'issuer', 'Its tokens are no longer accepted.'),

  set_recovery_threshold: {
    group: 'Secrets and recovery',
    title: 'Set the recovery threshold',
    about: ({ threshold, members }) =>
      `The number of members who can recover the private data together.${
        threshold && members ? ` Now: ${threshold} of ${members.filter(m => m.holdsShare).length}.` : ''
      }`,
    needs: ['threshold', 'members'],
    fields: [{ kind: 'text', name: 'shares', label: 'Shares needed' }],
    start: now => ({ shares: String(now.threshold || '') }),
    args: r => ({ recovery_threshold: r.whole('shares', 1, 254) }),
  },
  trigger_ledger_rekey: {
    group: 'Secrets and recovery',
    title: 'Replace the ledger secret',
    about: 'A new secret encrypts all later transactions. Members get new recovery shares.',
  },
  trigger_recovery_shares_refresh: {
    group: 'Secrets and recovery',
    title: 'Replace the recovery shares',
    about: 'Members get new recovery shares. The ledger secret stays.',
  },
  set_sealed_resume: {
    group: 'Secrets and recovery',
    title: 'Allow or forbid sealed resume',
    about: 'With sealed resume, nodes keep the secrets on their disks, sealed to their platform.',
    fields: [{ kind: 'check', name: 'allowed', label: 'The service can resume without recovery shares' }],
    args: r => ({ allowed: r.checked('allowed') }),
  },
  trigger_snapshot: {
    group: 'Secrets and recovery',
    title: 'Create a snapshot',
    about: 'New nodes and recoveries start faster from a recent snapshot.',
  },

  transition_service_to_open: {
    group: 'Service',
    title: 'Open the service',
    about: 'Users can call the application once the service is open. After a recovery, use Backups > Recovery instead.',
    args: (_, now) => ({ next_service_identity: now.identity }),
  },
  set_ledger_signatures: {
    group: 'Service',
    title: 'Choose the signatures of the ledger',
    about:
      'With COSE-only signatures, the ledger is smaller, and receipts still work. But it does not show which node signed.',
    fields: [{ kind: 'check', name: 'cose_only', label: 'Only the service signs the ledger' }],
    args: r => ({ cose_only: r.checked('cose_only') }),
  },
  set_snp_chips: {
    group: 'Service',
    title: 'Choose the chips of nodes',
    about: 'Nodes on AMD SEV-SNP can join on these chips only. Nodes that have joined continue to run.',
    needs: ['machines'],
    fields: [
      { kind: 'check', name: 'any', label: 'Allow every chip' },
      {
        kind: 'lines',
        name: 'chips',
        label: 'Chip IDs',
        rows: 6,
        hint: 'One on each line. They replace the present list',
        when: v => v.any !== true,
      },
    ],
    start: now => ({ chips: now.machines?.chipIds?.join('\n') }),
    args: r => ({ chip_ids: r.checked('any') ? 'any' : r.required('chips', chipsIn) }),
  },
  set_snp_platform_flags: {
    group: 'Service',
    title: 'Require platform flags',
    about: 'Nodes on AMD SEV-SNP can join only on machines with these properties. They replace the present ones.',
    needs: ['machines'],
    fields: platformFlags.map(({ name, label }): Field => ({ kind: 'check', name, label })),
    start: now =>
      Object.fromEntries(platformFlags.map(f => [f.name, now.machines?.platformFlags?.[f.name] === f.safer])),
    args: (r, now) => ({
      flags: Object.fromEntries([
        // The form has no field for these, and must not lift them.
        ...Object.entries(now.machines?.platformFlags ?? {}).filter(([name]) => name.startsWith('mitigation_')),
        ...platformFlags.filter(f => r.checked(f.name)).map(f => [f.name, f.safer]),
      ]),
    }),
  },
  set_bound_shares: {
    group: 'Service',
    title: 'Bind the recovery shares',
    about:
      'Only tools that check a recovery can decrypt bound shares. The tools of CCF cannot, and neither can a key in a cloud’s KMS. The ledger secret and all shares are replaced.',
    fields: [{ kind: 'check', name: 'bound', label: 'Recovery shares are bound' }],
    args: r => ({ bound: r.checked('bound') }),
  },
  set_lasting_root: {
    group: 'Service',
    title: 'Make a lasting root',
    about:
      'With this certificate, plain TLS clients keep working after a recovery. They notice no rollback, and former nodes know its key.',
    fields: [{ kind: 'check', name: 'replace', label: 'Replace the present root, which cuts off its clients' }],
    args: r => ({ replace: r.checked('replace') }),
  },
  remove_lasting_root: {
    group: 'Service',
    title: 'End the lasting root',
    about: 'Clients that trust only the root stop working.',
  },
  set_retention: {
    group: 'Service',
    title: 'Delete old transactions',
    about:
      'Nodes delete old transactions of applications for good. The present state and all votes stay. This replaces the retention in force.',
    fields: [
      {
        kind: 'choice',
        name: 'rule',
        label: 'What to delete',
        options: [
          { value: 'period', name: 'After a period', text: 'Each transaction, once it is that old' },
          { value: 'cut', name: 'Up to a transaction', text: 'Once. The preview shows its date' },
          { value: 'stop', name: 'Nothing more', text: 'What is deleted does not come back' },
        ],
      },
      {
        kind: 'text',
        name: 'days',
        label: 'Period in days',
        hint: '2557 for seven years. Without a period, later transactions stay',
        when: v => v.rule !== 'stop',
      },
      {
        kind: 'text',
        name: 'up_to',
        label: 'Sequence number',
        hint: '41 for the transaction 2.41',
        when: v => v.rule === 'cut',
      },
    ],
    needs: ['period'],
    // The action replaces the whole retention, so a single deletion repeats the period. Rounding up deletes less.
    start: now => ({ rule: 'period', days: now.period ? String(Math.ceil(now.period / 86400)) : '' }),
    args(r) {
      const rule = r.text('rule')
      const period = () => ({ period_seconds: (r.whole('days', 1, 36600) ?? 0) * 86400 })
      if (rule === 'period') return period()
      if (rule !== 'cut') return {}
      return { ...r.optional('days', period), up_to: r.whole('up_to', 1, Number.MAX_SAFE_INTEGER) }
    },
  },
  set_constitution: {
    group: 'Service',
    title: 'Replace the constitution',
    about: 'The constitution has the rules for all proposals and votes. A new one drops all other open proposals.',
    needs: ['constitution'],
    fields: [
      textFile('text', 'Files of the constitution', {
        hint: 'They are joined in the order of their names. Or change the present text below',
        multiple: true,
      }),
      { kind: 'lines', name: 'text', label: 'Constitution', rows: 14 },
    ],
    start: now => ({ text: now.constitution }),
    args: r => ({ constitution: r.required('text', text => text) }),
  },
  set_service_certificate_validity: renewal('Renew the service’s certificate', 'The key of the service stays.', 365),
  set_all_nodes_certificate_validity: renewal('Renew the nodes’ certificates', 'The keys of the nodes stay.', 90),
  json: {
    group: 'Service',
    title: 'Other actions, as JSON',
    about: 'For all other actions, such as those that your constitution does not describe.',
    fields: [
      textFile('json', 'Proposal file'),
      { kind: 'lines', name: 'json', label: 'JSON', rows: 12, hint: '{"actions": [{"name": "…", "args": {…}}]}' },
    ],
    actions: r => r.required('json', actionsIn) ?? [],
  },

  add_tdx_measurement: measurement('Allow an image on Intel TDX', allowing),
  remove_tdx_measurement: measurement('Remove an image on Intel TDX', disallowing),
  add_tdx_host_data: hostData('Allow host data on Intel TDX', allowing),
  remove_tdx_host_data: hostData('Remove host data on Intel TDX', disallowing),
  set_tdx_minimum_tcb_evaluation: {
    group: 'Code of nodes',
    title: 'Require newer firmware on Intel TDX',
    about: 'Nodes can join only if this evaluation by Intel, or a later one, has their firmware as up to date.',
    fields: [{ kind: 'text', name: 'number', label: 'TCB evaluation data number' }],
    args: r => ({ number: r.whole('number', 1, 2 ** 32 - 1) }),
  },
  set_tdx_grace_period: {
    group: 'Code of nodes',
    title: 'Grant time to update firmware on Intel TDX',
    about:
      'Nodes can join although Intel has their firmware as out of date. Clients need the same in their policy files first.',
    fields: [
      {
        kind: 'text',
        name: 'tcb_date',
        label: 'Oldest TCB date',
        hint: 'As in the node’s warning, such as 2025-05-14',
      },
      { kind: 'text', name: 'until', label: 'Ends on', hint: 'A day in UTC, such as 2027-01-31' },
    ],
    args: r => ({ tcb_date: r.required('tcb_date', dayIn), until: r.required('until', dayIn) }),
  },
  remove_tdx_grace_period: {
    group: 'Code of nodes',
    title: 'End the grace period on Intel TDX',
    about: 'Nodes can join only if Intel has their firmware as up to date. Running nodes stay.',
    args: () => ({}),
  },
  add_azure_cvm_measurement: measurement('Allow an image on Azure’s VMs', allowing),
  remove_azure_cvm_measurement: measurement('Remove an image on Azure’s VMs', disallowing),
  add_azure_cvm_host_data: hostData('Allow host data on Azure’s VMs', allowing),
  remove_azure_cvm_host_data: hostData('Remove host data on Azure’s VMs', disallowing),
} satisfies Record<string, Form>

export type FormName = keyof typeof forms
export const isForm = (name: string): name is FormName => Object.hasOwn(forms, name)

export interface Filled {
  fields: Field[]
  values: Values
  errors: Record<string, string> // by field
  actions: Action[] // none if there are errors
  reason?: Reason // of a proposal file
}

// fill returns what a form shows and means, after somebody has typed into some of its fields.
export function fill(name: FormName, typed: Values, now: Present = {}): Filled {
  const form: Form = forms[name]
  const values = { ...form.start?.(now, typed) }
  for (const [field, v] of Object.entries(typed)) if (v !== undefined) values[field] = v
  const r = new Reader(values)
  const actions = form.actions?.(r, values) ?? [{ name, ...(form.args && { args: form.args(r, now) }) }]
  const fields = form.fields?.filter(f => f.when?.(values) ?? true) ?? []
  const reason = name === 'json' && actions.length ? r.required('json', reasonIn) : undefined
  return { fields, values, reason, errors: r.errors, actions: Object.keys(r.errors).length ? [] : actions }
}
