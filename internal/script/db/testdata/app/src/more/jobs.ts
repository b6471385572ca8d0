import { job, table } from 'synod:db'

export const notes = table<{ id: string; text: string }>('public:notes', { textKey: note => note.id })
export const hidden = table(['sec', 'ret'].join(''), { key: row => row.id })

/** Takes three steps, and fails while there is a note "fail". */
export const scripted = job<number>({}, async ({ cursor = 1 }) => {
  await Promise.resolve()
  notes.put({ id: `step ${cursor}`, text: '' })
  if (notes.has('fail')) throw new RangeError(notes.get('fail')?.text)
  return { cursor: cursor < 3 ? cursor + 1 : undefined }
})
