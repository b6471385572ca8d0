import { exchange, record } from './recording'

const get = (id: string, path: string) => ({ method: 'GET', path, caller: { user: { id } } })
const put = (id: string, path: string, text: unknown) => ({ ...get(id, path), method: 'PUT', body: { text } })

test('record', () => {
  exchange(put('alice', '/notes/1', 'Buy milk'))
  exchange(put('bob', '/notes/caf%C3%A9', 'Grüße'))
  const paths = ['/notes/1', '/notes/2', '/notes/caf%C3%A9', '/count']
  const reads = paths.flatMap(path => [get('alice', path), get('bob', path)])
  record(['notes', 'notes#state'], reads, [
    put('bob', '/notes/1', 'Mine'),
    put('alice', '/notes/1', 'Buy tea'),
    put('alice', '/notes/2', 'New'),
    put('alice', '/notes/2', 7),
  ])
})
