// The GitHub Action. ../../action/action.yml describes its inputs and outputs.
import { randomUUID } from 'node:crypto'
import { appendFileSync, createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { sizeMax, trust, use, verify } from './approval.mjs'

const input = (name: string) => (process.env[`INPUT_${name.toUpperCase()}`] ?? '').trim()

// The runner does not enforce "required", and a variable that is not set arrives as an empty text.
function required(name: string): string {
  if (input(name) === '') throw new Error(`the input ${name} is empty`)
  return input(name)
}

// The runner reads each printed line as a possible command. So people's text is printed only as the
// data of a command, on one line.
function report(level: 'notice' | 'error', message: string): void {
  console.log(`::${level} title=Four eyes::${message.replace(/[%\r\n]/g, encodeURIComponent)}`)
}

function output(name: string, value: string): void {
  const file = process.env.GITHUB_OUTPUT
  if (!file) throw new Error('GITHUB_OUTPUT is not set: this script runs as a step of a workflow')
  const end = randomUUID()
  appendFileSync(file, `${name}<<${end}\n${value}\n${end}\n`)
}

async function readApproval(): Promise<Uint8Array> {
  const [text, file] = [input('approval'), input('approval-file')]
  if ((text === '') === (file === '')) throw new Error('set exactly one of the inputs approval and approval-file')
  return file === '' ? Buffer.from(text) : buffer(createReadStream(file, { end: sizeMax }))
}

try {
  const service = trust(Buffer.from(required('service-cert')))
  const statement = verify(service, await readApproval(), required('system'), required('change'), new Date())
  // Its default is a word: a variable that is not set must not switch the record off.
  if (required('used') !== 'none') use(statement, input('used'))
  output('id', statement.id)
  output('organisations', JSON.stringify(statement.organisations))
  output('not-after', statement.not_after)
  report('notice', `approved by ${statement.organisations.join(', ')}: ${statement.change}`)
  if (service.length > 1) report('notice', `trusted key ${statement.trusted}`)
} catch (error) {
  report('error', (error as Error).message)
  process.exitCode = 1
}
