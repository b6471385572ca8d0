import { exchange, record, textOf } from './recording'
import { admit, newIssuer } from './testing/issuer'

const headers = { accept: 'application/json' }
const get = (path: string) => ({ method: 'GET', path })
const post = (statement: Uint8Array) => ({ method: 'POST', path: '/entries', headers, bytes: textOf(statement) })
const checkpoint = { method: 'POST', path: '/checkpoints?redirect=false' }

test('record', () => {
  const acme = newIssuer()
  admit(acme.did)
  // As text, the indexes from 10 on would sort before 2.
  const statements = Array.from({ length: 11 }, (_, i) => acme.sign(i % 4 === 2 ? 'rare' : 'usual', `${i}`))
  for (const statement of statements) exchange(post(statement))
  exchange(checkpoint)
  const own = ['entries', 'contents', 'subjects', 'by_subject', 'size', 'statement', 'tree', 'checkpoints']
  own.push('by_subject#state', 'by_subject#sums.lengths')
  record(
    ['public:ccf.gov.registry.issuers', ...own.map(name => `public:registry.${name}`)],
    [
      get('/rules'),
      get('/log?limit=2'),
      get('/log?before=1'),
      get('/log?subject=rare'),
      get('/log?subject=usual&limit=1'),
      get('/log?subject=usual&limit=1&before=5'),
      get('/log?subject=none'),
      get('/log/11'),
      get('/entries/txIds?from=6&to=16'),
      get('/proofs/inclusion?index=3&size=11'),
      get('/proofs/consistency?from=11&to=12'),
    ],
    [post(statements[3]), post(acme.sign('usual', '3')), post(acme.sign('rare', 'new')), checkpoint],
  )
})
