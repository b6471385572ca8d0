// The trust file that this browser keeps with each pin: it is made, followed to a new key, renewed and imported.
import * as api from '../api/portal'
import * as db from '../crypto/db'
import { replaced } from '../crypto/pin'
import { digestOf } from '../review'
import { knownOf } from './known'
import { direct, isOpen, relayed } from './node'
import { seqnoOf } from './seen'
import { Refused, run, type Followed, type NewFile } from './tasks'

// In milliseconds.
export const CHECK_EVERY = 60_000
export const FIRST_CONTACT = 600_000

// withPin gives a task the stored pin, and keeps other tabs from working on its trust file meanwhile.
const withPin = <T>(network: string, task: (pin: db.Pin) => Promise<T>) =>
  navigator.locks.request(`trust file ${network.toLowerCase()}`, async () => {
    const pin = await db.pin(network)
    if (!pin) throw new Error('This browser has not pinned the identity of the service.')
    return task(pin)
  })

const keep = (pin: db.Pin, trustFile: db.TrustFile) => db.changePin(pin, now => ({ ...now, trustFile }))

const fileOf = (key: string, { file, consortium }: NewFile): db.TrustFile => ({
  file,
  consortium,
  key,
  seen: consortium.floor,
  at: Date.now(),
})

// write asks a node itself. If the managed service could name the members, it could sign a succession to its own key.
export const write = (pin: db.Pin, afresh = false) => {
  const base = pin.trustFile?.relayed ? undefined : pin.trustFile?.file
  return run('makeTrustFile', { service: pin.certificate, base, afresh }, direct(pin.network, pin.key))
}

// replaceFile keeps a new file whose members the user has reviewed.
export const replaceFile = (pin: db.Pin, made: NewFile) => withPin(pin.network, () => keep(pin, fileOf(pin.key, made)))

// pinWithFile returns the pin with a trust file that does not rest on the managed service.
export const pinWithFile = (network: string) =>
  withPin(network, async pin => {
    if (pin.trustFile && !pin.trustFile.relayed) return { ...pin, trustFile: pin.trustFile }
    const trustFile = fileOf(pin.key, await write(pin))
    await keep(pin, trustFile)
    return { ...pin, trustFile }
  })

// writeRelayed is for roles without tunnels. At first contact the managed service chooses the key, so it gains
// nothing by naming the members too. Later, or for a compared pin, it would.
async function writeRelayed(pin: db.Pin) {
  if (pin.how !== 'first seen' || pin.before || Date.now() - pin.at > FIRST_CONTACT) return
  const made = await run('makeTrustFile', { service: pin.certificate }, relayed(pin.network))
  await keep(pin, { ...fileOf(pin.key, made), relayed: true })
}

function check(pin: db.Pin, key: string, trustFile: string, seen?: db.Root) {
  const previous = (pin.before ?? []).map(b => b.key).filter(left => left !== pin.key)
  const state = { version: 1, service_certificate: pin.certificate, previous }
  return run('follow', { trustFile, state, seen, key }, relayed(pin.network))
}

// checkAllSeen also demands the anchors. Each signature saves one, so they can be newer than the trust file's root.
async function checkAllSeen(pin: db.Pin, key: string, file: string): Promise<Followed> {
  const root = pin.trustFile?.seen
  const result = await check(pin, key, file, root)
  if (!result.trusted || key === pin.key) return result
  const known = await knownOf(pin)
  if (seqnoOf(known.seen[pin.key]?.anchor?.committed) <= seqnoOf(root?.transaction_id)) return result
  const verdict = await run('review', { service: result.trusted.service_certificate, known }, relayed(pin.network))
  // The managed service can withhold the statement that shows the loss.
  if (!verdict.recovery) throw new Error(`Nothing shows what the recovery has kept: ${verdict.refusal.text}.`)
  if (!verdict.lost) return result
  const message = "the service's history lacks a transaction that this browser has seen"
  return { consortium: result.consortium, refusal: { reason: 'floor', message } }
}

// moveOn pins the key that a file has proven.
async function moveOn(pin: db.Pin, file: db.TrustFile, { trusted, successions }: Followed, how = pin.how) {
  const { fingerprint: key, service_certificate: certificate, root } = trusted!
  const next = key === pin.key ? undefined : { ...(await replaced(pin, key, certificate)), succeeded: true }
  const trustFile = { ...file, key, successions, seen: root }
  await db.changePin(pin, now => ({ ...(next ?? now), how, trustFile }))
}

// followTo pins a new key if members have signed its succession. Without a trust file, it returns null.
// With acceptLoss, the history need not contain what this browser has seen since it made the file.
export const followTo = (network: string, key: string, acceptLoss = false) =>
  withPin(network, async pin => {
    if (!pin.trustFile) return null
    const result = await (acceptLoss ? check : checkAllSeen)(pin, key, pin.trustFile.file)
    if (result.trusted) await moveOn(pin, { ...pin.trustFile, checked: undefined }, result)
    return result
  })

// importFile keeps the user's own file, if it leads to the service's key. That counts as a comparison of the pin.
export const importFile = (network: string, key: string, file: string, acceptLoss: boolean) =>
  withPin(network, async pin => {
    const result = await (acceptLoss ? check : checkAllSeen)(pin, key, file)
    if (result.refusal) throw new Error(`The file was not imported: ${result.refusal.message}.`)
    await moveOn(pin, fileOf(key, { file, consortium: result.consortium }), result, 'by you')
  })

// awaitedOf is Consortium.Awaited of the Go code: the members whom a vote had admitted, but who were not active yet.
export const awaitedOf = (c: db.Consortium) => c.members.filter(m => c.open_proposals?.includes(`activation:${m.key}`))

// renewed asks a node whether the file is outdated, because a warning rests on relayed responses.
async function renewed(pin: db.Pin, old: db.TrustFile): Promise<db.TrustFile> {
  const status = await run('status', { service: pin.certificate, trustFile: old.file }, direct(pin.network, pin.key))
  if (!status.outdated) return { ...old, warnings: undefined }
  const next = fileOf(pin.key, await write(pin))
  // The new file begins at the present key, but receipts from before a recovery need the way there.
  const earlier = [...(old.earlier ?? [])]
  if (old.consortium.service_certificate !== next.consortium.service_certificate)
    earlier.push({ trustFile: old.file, successions: old.successions })
  return { ...next, earlier, seen: old.seen, renewed: true }
}

// renew replaces an outdated file if members have signed all changes. Former members and revoked keepers then lose
// their say. It keeps the warnings only if it cannot, so that pages show none for a file that is about to be replaced.
async function renew(pin: db.Pin, warnings: string[] | undefined, hasTunnels: boolean) {
  const old = pin.trustFile
  if (!old || (!warnings?.length && !old.warnings?.length)) return
  let next: db.TrustFile = { ...old, warnings }
  try {
    if (warnings?.length && hasTunnels) next = await renewed(pin, old)
  } catch (e) {
    if (!(e instanceof Refused) || e.reason !== 'unproven') throw e
  } finally {
    await keep(pin, next)
  }
}

// observe notes the service's newest root, which a recovery then has to keep.
async function observe(pin: db.Pin): Promise<Followed | undefined> {
  const kept = pin.trustFile
  if (!kept) return undefined
  const members = await digestOf(JSON.stringify(await api.members(pin.network)))
  const recent = kept.checked?.members === members && Math.abs(Date.now() - kept.checked.at) < CHECK_EVERY
  if (recent && kept.key === pin.key) return undefined // most pages then need no WebAssembly
  // The member's approval has compared the lost service's root, and has accepted any loss.
  const isSettled = pin.approved && kept.key !== pin.key
  const result = await check(pin, pin.key, kept.file, isSettled ? undefined : kept.seen)
  if (result.trusted) await moveOn(pin, { ...kept, checked: { at: Date.now(), members } }, result)
  return result
}

// checkSoon makes the next refresh ask the service.
export const checkSoon = (network: string) =>
  withPin(network, async pin => pin.trustFile && keep(pin, { ...pin.trustFile, checked: undefined }))

export interface FileState extends Pick<Followed, 'refusal' | 'unsigned'> {
  open: boolean
}

// refresh makes the trust file if there is none, and compares it with the pinned service.
export async function refresh(network: string, hasTunnels: boolean): Promise<FileState> {
  if (!(await isOpen(network))) return { open: false }
  if (hasTunnels) await pinWithFile(network)
  else await withPin(network, async pin => pin.trustFile ?? writeRelayed(pin))
  const result = await withPin(network, observe)
  const trusted = result?.trusted
  if (trusted) await withPin(network, pin => renew(pin, trusted.warnings, hasTunnels))
  return { open: true, refusal: result?.refusal, unsigned: result?.unsigned }
}
