// One entry. What it shows comes from the statement whose proofs it checks, except where it says otherwise.
import { byId, download, el } from 'kit/web'
import type { Entry } from '../src/formats/responses'
import { asBytes, asList } from '../src/formats/cbor'
import { label, writeSign1 } from '../src/formats/cose'
import { readStatement } from '../src/formats/statement'
import { button, facts, foreign, message, reason, time, view } from './parts'
import { ask, read } from './service'
import { signedState } from './state'
import { checkInclusion, checkReceipt } from './verify'

const PREVIEW_CHARACTERS = 20_000

const outcome = (check: () => Promise<string>) =>
  check().then(
    text => message('ok', `Proven: ${text}`),
    error => message('error', `NOT proven. ${reason(error)}`),
  )

function preview(payload: Uint8Array): HTMLElement {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(payload)
    const shown =
      text.length > PREVIEW_CHARACTERS ? `${text.slice(0, PREVIEW_CHARACTERS)}\n… (download the rest)` : text
    return el('pre', { tabindex: 0, role: 'region', 'aria-label': 'Payload' }, shown)
  } catch {
    return el('p', { class: 'muted' }, 'The payload is not UTF-8 text.')
  }
}

export const showEntry = view(byId('entry'), async (index: number) => {
  const entry = await read<Entry>(`/log/${index}`)
  const transparent = (await ask('GET', `/entries/${entry.txid}/statement`)).body
  const statement = readStatement(transparent)
  const registered = writeSign1(statement)
  const checks = await Promise.all([
    outcome(async () => {
      const [receipt] = asList(statement.unprotected.get(label.receipts), 'The receipts')
      const txid = await checkReceipt(asBytes(receipt, 'The receipt'), registered)
      return `the service has signed a receipt for this statement, in transaction ${txid}.`
    }),
    outcome(async () => {
      const checkpoint = await signedState()
      await checkInclusion(registered, index, checkpoint)
      return `it is entry ${index} in the signed checkpoint of size ${checkpoint.size}.`
    }),
  ])
  return [
    el('div', { class: 'checks' }, ...checks),
    facts({
      Subject: foreign(statement.subject),
      Issuer: el('span', {}, foreign(entry.issuerName), el('br'), el('code', {}, statement.issuer)),
      'Content type': foreign(statement.contentType || 'none'),
      Registered: el('span', {}, time(entry.registeredAt), `, under the rule of transaction ${entry.vote}`),
    }),
    el('p', { class: 'muted' }, "No proof covers the issuer's name, the time and the rule: the service reports them."),
    preview(statement.payload),
    el(
      'div',
      { class: 'row' },
      button('Download with receipt', () => download(`entry-${index}.cose`, transparent)),
      button(`Download payload (${statement.payload.length} bytes)`, () =>
        download(`payload-${index}.bin`, statement.payload),
      ),
    ),
  ]
})
