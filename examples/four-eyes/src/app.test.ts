import { app, beforeEach, describe, expect, test } from 'synod:test'
import { ccf } from '@microsoft/ccf-app/global'
import { timeText } from './input'
import type { Policy, RequestView, Statement } from './model'
import { statements } from './store'

// What members do by their votes.
const govern = (table: string, key: string, value?: object) => {
  const rows = ccf.kv[`public:ccf.gov.${table}`]
  if (value === undefined) rows.delete(ccf.strToBuf(key))
  else rows.set(ccf.strToBuf(key), ccf.strToBuf(JSON.stringify(value)))
}
const setPerson = (name: string, organisation: string, role = 'approver') =>
  govern('users.info', name, { user_data: { name, organisation, role } })
const setPolicy = (changes: Partial<Policy> = {}) =>
  govern('four-eyes.policies', 'shop', {
    system: 'shop',
    organisations: ['Alpha', 'Beta', 'Société'],
    required: 2,
    max_window_minutes: 60,
    proposal: 'first',
    ...changes,
  })

// What people do.
function post(id: string, path: string, body?: unknown) {
  const row = ccf.kv['public:ccf.gov.users.info'].get(ccf.strToBuf(id))
  const data = row && JSON.parse(ccf.bufToStr(row)).user_data
  return app.post(path, { body, caller: { user: { id, data } } })
}
const tryAsk = (body: object, who = 'ann') => post(who, '/requests', { system: 'shop', change: 'deploy 2', ...body })
const ask = (who = 'ann'): string => tryAsk({}, who).json().id
const approve = (who: string, id: string) => post(who, `/requests/${id}/decision`, { verdict: 'approve' })
const reject = (who: string, id: string) => post(who, `/requests/${id}/decision`, { verdict: 'reject' })
const withdraw = (who: string, id: string) => post(who, `/requests/${id}/withdrawal`)
const show = (id: string): RequestView => post('amir', `/requests/${id}`).json()
const inMinutes = (minutes: number) => timeText(Date.now() + minutes * 60_000)

function refused(response: ReturnType<typeof post>, status: number, message: string) {
  expect(response.json().error?.message).toContain(message)
  expect(response.status).toBe(status)
}

beforeEach(() => {
  setPolicy()
  setPerson('ann', 'Alpha', 'requester')
  setPerson('amir', 'Alpha')
  setPerson('bo', 'Beta')
  setPerson('bea', 'Beta')
  setPerson('chloé', 'Société')
  setPerson('dan', 'Delta')
})

describe('approval', () => {
  test('two organisations approve exactly what was asked', () => {
    const window = { not_before: inMinutes(10), not_after: inMinutes(30) }
    const { id } = tryAsk({ change: ' deploy 2\r\n', ...window }).json()
    expect(approve('chloé', id).json().state).toBe('open')
    expect(statements.has(id)).toBe(false)
    refused(post('ann', `/requests/${id}/approval`), 409, 'is open')
    expect(approve('bo', id).json().state).toBe('approved')
    const { salt, ...statement }: Statement = JSON.parse(statements.get(id)!)
    expect(salt).toMatch(/^[0-9a-f]{32}$/)
    expect(statement).toEqual({
      type: 'four-eyes/approval/1',
      id,
      system: 'shop',
      change: 'deploy 2',
      ...window,
      organisations: ['Beta', 'Société'],
      policy: 'first',
    })
  })

  test('one organisation counts once', () => {
    const id = ask()
    for (const who of ['bo', 'bo', 'bea']) expect(approve(who, id).json().approved_by).toEqual(['Beta'])
    expect(show(id).state).toBe('open')
  })

  test('a requester does not decide, but a colleague may', () => {
    const id = ask('bo')
    refused(approve('bo', id), 403, 'your own request')
    refused(approve('ann', id), 403, 'Only approvers')
    expect(approve('bea', id).json().approved_by).toEqual(['Beta'])
  })

  test('is final', () => {
    const id = ask()
    approve('bo', id)
    approve('chloé', id)
    const statement = statements.get(id)
    for (const response of [approve('amir', id), reject('bo', id), withdraw('ann', id)])
      refused(response, 409, 'approved')
    govern('users.info', 'bo')
    setPolicy({ proposal: 'second' })
    expect([show(id).state, show(id).approved_by]).toEqual(['approved', ['Beta', 'Société']])
    expect(statements.get(id)).toBe(statement)
  })

  test('an accent counts in both of its encodings', () => {
    setPerson('chloé', 'Socie\u0301te\u0301 ')
    expect(approve('chloé', ask()).json().approved_by).toEqual(['Société'])
  })
})

describe('other ends', () => {
  test('rejected when too few organisations are left', () => {
    const id = ask()
    expect(reject('bo', id).json().state).toBe('open')
    expect(reject('bea', id).json().state).toBe('open')
    expect(reject('chloé', id).json().state).toBe('rejected')
    refused(approve('bo', id), 409, 'rejected')
  })

  test('a rejection outweighs a colleague, until its person changes it', () => {
    const id = ask()
    approve('bo', id)
    reject('bea', id)
    expect(approve('chloé', id).json().approved_by).toEqual(['Société'])
    expect(approve('bea', id).json().state).toBe('approved')
  })

  test('only the requester withdraws', () => {
    const id = ask()
    approve('bo', id)
    refused(withdraw('amir', id), 403, 'Only ann')
    expect(withdraw('ann', id).json().state).toBe('withdrawn')
    refused(approve('chloé', id), 409, 'withdrawn')
  })

  test('expired when its window ends', () => {
    const id = ask()
    approve('bo', id)
    app.clock.advance('60m')
    refused(approve('chloé', id), 409, 'expired')
  })
})

describe('members change something while a request is open', () => {
  for (const [what, change] of Object.entries({
    'a new policy': () => setPolicy({ proposal: 'second' }),
    'no policy': () => govern('four-eyes.policies', 'shop'),
    'a removed requester': () => govern('users.info', 'ann'),
  })) {
    test(`${what} makes it outdated`, () => {
      const id = ask()
      approve('bo', id)
      change()
      refused(approve('chloé', id), 409, 'outdated')
    })
  }

  for (const [what, change] of Object.entries({
    'is removed': () => govern('users.info', 'bo'),
    'loses the role': () => setPerson('bo', 'Beta', 'requester'),
    'moves to another organisation': () => setPerson('bo', 'Alpha'),
  })) {
    test(`an approver who ${what} no longer counts`, () => {
      const id = ask()
      approve('bo', id)
      change()
      const after: RequestView = approve('chloé', id).json()
      expect([after.state, after.decisions.map(decision => decision.counts)]).toEqual(['open', [false, true]])
      expect(approve('bea', id).json().approved_by).toEqual(['Beta', 'Société'])
    })
  }

  test('a rejection never issues an approval', () => {
    const id = ask()
    reject('bea', id)
    approve('bo', id)
    approve('chloé', id)
    govern('users.info', 'bea')
    expect(reject('amir', id).json().state).toBe('open')
    expect(statements.has(id)).toBe(false)
    expect(approve('bo', id).json().state).toBe('approved')
  })

  test('one person cannot approve for two organisations', () => {
    const id = ask()
    approve('bo', id)
    setPerson('bo', 'Alpha')
    expect(approve('bo', id).json().approved_by).toEqual(['Alpha'])
  })
})

describe('who sees what', () => {
  test('another organisation sees the policies and no request', () => {
    const id = ask()
    expect(app.get('/policies').json().policies[0].required).toBe(2)
    expect(post('dan', '/list').json().requests).toEqual([])
    for (const path of ['', '/decision', '/withdrawal', '/approval']) {
      refused(post('dan', `/requests/${id}${path}`, { verdict: 'approve' }), 404, 'Delta has no request')
    }
    refused(tryAsk({}, 'dan'), 403, 'You are of Delta')
  })

  test('a user without an organisation learns what is missing', () => {
    refused(post('nobody', '/list'), 403, 'synod user set-data')
    expect(app.post('/list').status).toBe(401)
  })

  test('the list has pages, newest first', () => {
    const ids = Array.from({ length: 52 }, () => ask()).reverse()
    const first = post('bo', '/list').json()
    const second = post('bo', `/list?before=${first.next}`).json()
    expect([...first.requests, ...second.requests].map(request => request.id)).toEqual(ids)
    expect([second.requests.length, second.next]).toEqual([2, undefined])
    refused(post('bo', '/list?before=-1'), 400, '"before"')
  })
})

describe('input', () => {
  const cases: [object, string][] = [
    [{ change: ' ' }, '"change" is missing'],
    [{ change: 2 }, 'must be a text'],
    [{ change: 'x'.repeat(2001) }, 'The limit is 2000'],
    [{ change: 'deploy\n2' }, 'U+000A at position 7'],
    [{ change: 'deploy \u202e12' }, 'U+202E'],
    [{ change: 'deploy\u00a02' }, 'U+00A0'],
    [{ change: 'deploy\u31642' }, 'U+3164'],
    [{ notBefore: '2030-01-31T09:00:00Z' }, '"notBefore" is unknown'],
    [{ not_before: '2030-01-31T09:00:00' }, 'with its zone'],
    [{ not_before: '2030-02-30T09:00:00Z' }, 'with its zone'],
    [{ not_before: inMinutes(31 * 24 * 60) }, '30 days ahead'],
    [{ not_before: inMinutes(-30), not_after: inMinutes(-1) }, 'in the future'],
    [{ not_before: inMinutes(20), not_after: inMinutes(10) }, 'after it starts'],
    [{ not_after: inMinutes(120) }, 'allows 60'],
  ]
  cases.forEach(([body, message], i) => {
    test(`${i + 1}: ${message}`, () => refused(tryAsk(body), 400, message))
  })

  test('an unknown system, body or verdict', () => {
    refused(tryAsk({ system: 'shops' }), 404, 'set_approval_policy')
    refused(post('ann', '/requests', []), 400, 'JSON object')
    refused(post('bo', `/requests/${ask()}/decision`, { verdict: true }), 400, '"approve" or "reject"')
  })

  test('a time in another zone is stored in UTC', () => {
    const day = inMinutes(48 * 60).slice(0, 10)
    const request: RequestView = tryAsk({ not_before: `${day}T12:00:00.5+02:00`, not_after: '' }).json()
    expect([request.not_before, request.not_after]).toEqual([`${day}T10:00:00Z`, `${day}T11:00:00Z`])
  })
})
