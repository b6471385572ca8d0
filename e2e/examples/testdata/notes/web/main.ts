import { byId, download, el, fill, type Identity, identityPanel, onSubmit, receipt, send, table } from 'kit/web'

let who: Identity | undefined

onSubmit(byId('add'), async data => {
  const { transactionId } = await send(who, 'POST', `/notes?prefix=${encodeURIComponent('é + ')}`, data.get('note'))
  const { greeting, notes } = (await send(who, 'POST', '/mine')).json<{ greeting: string; notes: string[] }>()
  const save = async () => download('receipt.cose', await receipt(transactionId!))
  const rows = notes.map((note, at) => [at + 1, note, el('span', { class: 'badge ok' }, 'committed')])
  fill(byId('notes'), table(greeting, ['Number', 'Note', 'Status'], rows), el('button', { onclick: save }, 'Receipt'))
  return 'Saved. </script>'
})

await identityPanel(byId('key'), chosen => (who = chosen), { data: '{"role":"writer"}' })
