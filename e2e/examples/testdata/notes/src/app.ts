// The smallest application that uses all of the kit.
import { badRequest, page, read, write } from 'kit/app'
import html from '../web/index.html'
import script from '../web/main.ts?browser'

declare const ccf: any

const notesOf = (user: string): string[] => {
  const row = ccf.kv.notes.get(ccf.strToBuf(user))
  return row ? ccf.bufToJsonCompatible(row) : []
}

export const home = page({ html, script })

export const add = write(call => {
  const note = (call.queryParams.get('prefix') ?? '') + call.text()
  if (note === 'no') throw badRequest('Not this note.')
  ccf.kv.notes.set(ccf.strToBuf(call.user.id), ccf.jsonCompatibleToBuf([...notesOf(call.user.id), note]))
  return { statusCode: 204 }
})

export const mine = read(call => {
  const greeting = ccf.kv['public:ccf.gov.notes'].get(ccf.strToBuf('greeting'))
  return { body: { greeting: greeting && ccf.bufToStr(greeting), data: call.user.data, notes: notesOf(call.user.id) } }
})
