// The present checkpoint. The browser keeps the last one, and so checks at each visit that history is unchanged.
import { byId, download, el } from 'kit/web'
import type { Checkpoint } from '../src/formats/responses'
import { button, entries, facts, message, reason, view } from './parts'
import { ask, read } from './service'
import { checkCheckpoint, checkConsistency } from './verify'

const KEPT = 'registry.checkpoint'

export async function signedState(): Promise<Checkpoint> {
  const { size } = (await ask('POST', '/checkpoints?redirect=false')).json<{ size: number }>()
  const checkpoint = await read<Checkpoint>(`/checkpoints/${size}`)
  await checkCheckpoint(checkpoint)
  return checkpoint
}

export const showState = view(byId('state'), async () => {
  // Read before the request: another tab may keep a later checkpoint meanwhile.
  const kept = localStorage.getItem(KEPT)
  const now = await signedState()
  const actions = [
    button('Download checkpoint', () => download(`checkpoint-${now.size}.json`, JSON.stringify(now))),
    button('Download service keys', async () =>
      download('keys.cbor', (await ask('GET', '/.well-known/scitt-keys')).body),
    ),
  ]
  let result = message('info', 'This browser keeps the checkpoint, and compares it at your next visit.')
  try {
    if (kept !== null) {
      const older: Checkpoint = JSON.parse(kept)
      await checkConsistency(older, now)
      result = message('ok', `Proven: what this browser saw before (${entries(older.size)}) is unchanged.`)
    }
    localStorage.setItem(KEPT, JSON.stringify(now))
  } catch (error) {
    // The earlier checkpoint is the evidence, so only the user removes it.
    result = message('error', `NOT proven to continue what this browser saw before. ${reason(error)}`)
    actions.push(
      button('Download earlier checkpoint', () => download('checkpoint-earlier.json', kept ?? '')),
      button('Forget earlier checkpoint', () => {
        localStorage.removeItem(KEPT)
        void showState()
      }),
    )
  }
  return [
    facts({ 'Signed checkpoint': entries(now.size), 'Root hash': el('code', {}, now.root) }),
    result,
    el('div', { class: 'row' }, ...actions),
  ]
})
