import { byId, type Identity, identityPanel, onSubmit } from 'kit/web'
import type { Rules } from '../src/formats/responses'
import { showEntry } from './entry'
import { showEntries, showRules } from './lists'
import { ask, read } from './service'
import { admission, signText } from './sign'
import { showState } from './state'

let signer: Identity | undefined

/** Each entry has an address, such as #entry-3. */
async function followAddress(): Promise<void> {
  const index = /^#entry-(\d{1,15})$/.exec(location.hash)?.[1]
  byId('entry-section').hidden = index === undefined
  if (index === undefined) return
  byId('entry-title').textContent = `Entry ${index}`
  byId('entry').textContent = 'Checking…'
  byId('entry-title').focus()
  await showEntry(Number(index))
}

async function register(statement: Uint8Array): Promise<string> {
  const response = await ask('POST', '/entries', statement)
  const { index } = response.json<{ index: number }>()
  byId<HTMLFormElement>('search').reset()
  await Promise.all([showState(), showEntries(''), showRules()])
  location.hash = `entry-${index}`
  return response.status === 201 ? `Registered as entry ${index}.` : `This statement is entry ${index} already.`
}

onSubmit(byId('search'), data => showEntries(data.get('subject') as string))

onSubmit(byId('upload'), async data => {
  const file = data.get('statement') as File
  const most = (await read<Rules>('/rules')).limits.statementBytes
  if (file.size > most) throw new Error(`The file has ${file.size} bytes; the maximum is ${most}.`)
  return register(new Uint8Array(await file.arrayBuffer()))
})

onSubmit(byId('sign'), async data =>
  register(await signText(signer as Identity, (data.get('subject') as string).trim(), data.get('text') as string)),
)

addEventListener('hashchange', followAddress)
void followAddress()
void showState()
void showEntries('')
void showRules()
void identityPanel(
  byId('keys'),
  who => {
    signer = who
    byId('sign').hidden = !who
  },
  { access: admission },
)
