// The endpoints for users. Members vote on each user's data: {"organisation", "role"}. None of these returns a secret.
import { type DecodedRequest, endpoint, type ListOptions } from 'synod:db'
import { randomHex, toBase64url } from './bytes'
import { endPermit, isInForce, newPermit } from './permits'
import { Refusal } from './refusal'
import {
  allWorkloads,
  endorsements,
  grants,
  keyOf,
  pathOf,
  releases,
  type SecretName,
  secretNamedIn,
  secrets,
} from './store'

const BYTES_MAX = 64 * 1024
const PAGE = 100
/** For one organisation. Members fetch the permits of all grants, and no owner may make that list too large for them. */
const GRANTS_MAX = 1000

interface Person {
  id: string
  organisation: string
  role: string
}

/** An owner must be able to rely on a withdrawal, so these responses wait for the commit too. */
function allow(roles: string[], handler: (person: Person, request: DecodedRequest) => EndpointResponse) {
  return endpoint((request: DecodedRequest): EndpointResponse => {
    ccf.rpc.holdUntilCommitted()
    try {
      const { organisation, role } = (request.caller.data ?? {}) as Record<string, unknown>
      if (typeof organisation !== 'string' || typeof role !== 'string' || !roles.includes(role)) {
        const message = `Your user's data needs an "organisation", and the "role" ${roles.join(' or ')}. Ask the members.`
        throw new Refusal(403, 'AuthorizationFailed', message)
      }
      return handler({ id: request.caller.id as string, organisation, role }, request)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      return { statusCode: error.status, body: { error: { code: error.code, message: error.message } } }
    }
  })
}

/** For the paths that name a secret. */
function allowOwner(handler: (name: SecretName, request: DecodedRequest) => EndpointResponse) {
  return allow(['owner'], (owner, request) => {
    const name = secretNamedIn(request)
    if (name.organisation !== owner.organisation) {
      throw new Refusal(403, 'AuthorizationFailed', `The paths of your secrets begin with ${owner.organisation}.`)
    }
    return handler(name, request)
  })
}

function bodyOf(request: DecodedRequest): string {
  const bytes = request.body.arrayBuffer()
  if (bytes.byteLength === 0 || bytes.byteLength > BYTES_MAX) {
    throw new Refusal(400, 'InvalidInput', `The body has ${bytes.byteLength} bytes: send 1 to ${BYTES_MAX}.`)
  }
  return toBase64url(bytes)
}

const pageOf = (request: DecodedRequest): Pick<ListOptions, 'after' | 'limit'> => ({
  limit: PAGE,
  after: request.queryParams.get('after'),
})

const missing = (what: string) => new Refusal(404, 'ResourceNotFound', `There is no ${what}.`)

function grantsOf(name: SecretName) {
  const all = []
  let after: string | undefined
  do {
    const page = grants.list({ prefix: keyOf(name), after })
    all.push(...page.items)
    after = page.cursor
  } while (after)
  return all
}

/** Says whether there was one. */
function endGrant(name: SecretName, digest: string): boolean {
  endPermit(grants.get([...keyOf(name), digest]))
  return grants.delete([...keyOf(name), digest])
}

function refuseTooManyGrants(organisation: string): void {
  if (grants.sums.given.get([organisation]).count < GRANTS_MAX) return
  throw new Refusal(
    409,
    'Conflict',
    `${organisation} has ${GRANTS_MAX} grants. Withdraw some: GET /app/secrets lists them.`,
  )
}

export const deposit = allowOwner((name, request) => {
  // A replaced key could be the only one for some data.
  if (secrets.has(keyOf(name)))
    throw new Refusal(409, 'Conflict', `${pathOf(name)} exists. Use another tag, or delete it first.`)
  const { version } = secrets.insert({ ...name, version: randomHex(16), base64url: bodyOf(request) })
  return { statusCode: 201, body: { secret: pathOf(name), version } }
})

export const discard = allowOwner(name => {
  if (!secrets.delete(keyOf(name))) throw missing(`secret ${pathOf(name)}`)
  for (const { digest } of grantsOf(name)) endGrant(name, digest)
  return { statusCode: 204 }
})

export const grant = allowOwner((name, { pathParams: { digest }, caller }) => {
  if (!secrets.has(keyOf(name))) throw missing(`secret ${pathOf(name)}`)
  const workload = allWorkloads().find(w => w.digest === digest && isInForce(w))
  if (!workload) throw missing(`approved workload with the digest ${digest}. GET /app/workloads lists them`)
  // A script may repeat its grants, and members are shown each change of a permit.
  const present = grants.get([...keyOf(name), digest])
  if (!present || !isInForce(present)) {
    endGrant(name, digest)
    refuseTooManyGrants(name.organisation)
    grants.put({ ...name, digest, user: caller.id as string, count: 1, ...newPermit() })
  }
  return { body: { secret: pathOf(name), workload: workload.name, digest } }
})

export const withdraw = allowOwner((name, { pathParams: { digest } }) => {
  // After a mistyped digest, the owner must not believe that the grant has ended.
  if (!endGrant(name, digest)) throw missing(`grant of ${pathOf(name)} to ${digest}`)
  return { statusCode: 204 }
})

export const listSecrets = allow(['owner'], ({ organisation }, request) => {
  const { items, cursor } = secrets.list({ ...pageOf(request), prefix: [organisation] })
  const shown = items.map(secret => ({
    secret: pathOf(secret),
    version: secret.version,
    grants: grantsOf(secret).map(given => ({ digest: given.digest, user: given.user, inForce: isInForce(given) })),
  }))
  return { body: { items: shown, cursor } }
})

export const listWorkloads = allow(['owner', 'auditor', 'runner'], () => ({
  body: { items: allWorkloads().map(workload => ({ ...workload, inForce: isInForce(workload) })) },
}))

export const listReleases = allow(['owner', 'auditor'], ({ organisation, role }, request) => {
  const { items, cursor } = releases.list({ ...pageOf(request), prefix: role === 'auditor' ? [] : [organisation] })
  const shown = items.map(row => {
    // A row is written once, so its version names the transaction of the release.
    const seqno = releases.writtenAt([row.organisation, row.number]) as number
    const view = ccf.consensus.getViewForSeqno(seqno)
    return { transaction: view === null ? null : `${view}.${seqno}`, claim: row.claim }
  })
  return { body: { items: shown, cursor } }
})

// AMD and Intel have signed endorsements, so wrong ones can only cause refusals.
export const endorse = allow(['runner'], (_, request) => {
  const { name } = request.pathParams
  if (!/^(snp-[0-9a-f]{6}-[0-9a-f]{128}-[0-9a-f]{16}|tdx-[0-9a-f]{12}-(platform|processor))$/.test(name)) {
    throw new Refusal(
      400,
      'InvalidInput',
      `The name is ${JSON.stringify(name)}: use the one in the workload's refusal.`,
    )
  }
  endorsements.put({ name, base64url: bodyOf(request) })
  return { statusCode: 204 }
})
