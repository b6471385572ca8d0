import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import * as commands from './commands'
import { samples } from './commands.samples'

const lines = Object.entries(samples).flatMap(([name, all]) =>
  all.flatMap(args => (commands[name as keyof typeof samples] as (...args: unknown[]) => string)(...args).split('\n')),
)

// internal/cli/portal_test.go runs what is in the file; UPDATE=1 writes it.
test('the list of all commands that pages show is up to date', () => {
  const text = JSON.stringify([...new Set(lines)], null, 2) + '\n'
  const file = join(__dirname, 'testdata/commands.json')
  if (process.env.UPDATE) writeFileSync(file, text)
  expect(readFileSync(file, 'utf8')).toBe(text)
})

// The type Command holds for what Cli shows; this is for commands inside a sentence, also in
// those of the server.
test('no other text names a command', () => {
  const server = join(__dirname, '../../internal/managed/portal')
  const files = [__dirname, server].flatMap(dir =>
    readdirSync(dir, { recursive: true, encoding: 'utf8' }).map(f => join(dir, f)),
  )
  for (const file of files.filter(
    f => /\.(tsx?|go)$|missing\.html$/.test(f) && !/commands(\.samples)?\.ts$|[._]test\.(ts|go)$/.test(f),
  )) {
    for (const line of readFileSync(file, 'utf8').split('\n')) {
      const found = line.replace(/(^|\s)\/\/ .*/, '').match(/\bsynod( [a-z][a-z-]+)+/)?.[0]
      if (found) expect(file.startsWith(server) && lines.some(l => l.startsWith(found)), `${file}: ${found}`).toBe(true)
    }
  }
})

test('a shell reads what is quoted', () => {
  expect(commands.quote('net-1')).toBe('net-1')
  expect(commands.quote("it's; rm")).toBe(`'it'\\''s; rm'`)
})

test('the command for an endpoint has its method and credentials', () => {
  const call = (endpoint: string) => commands.callEndpoint(endpoint, 'https://h')
  expect(call('GET /a/{id} → a.js#f, readonly, no_auth')).toBe(`curl --cacert service_cert.pem 'https://h/app/a/{id}'`)
  expect(call('PUT /a/{id} → a.js#f, readwrite, user_cert')).toBe(
    `curl --cacert service_cert.pem --cert user0_cert.pem --key user0_privk.pem --request PUT --header 'content-type: application/json' --data '{}' 'https://h/app/a/{id}'`,
  )
})

// wordsOf returns the arguments that a shell gives to the command of a line.
const wordsOf = (line: string) =>
  execFileSync('sh', ['-c', `curl() { printf '%s\\n' "$@"; }; synod() { curl "$@"; }; ${line}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n')

test.each(["/a'$(echo)'", '/a"`echo`"', "/a\\';echo'", '/jwt,no_auth'])('the path %s stays one word', path => {
  const words = wordsOf(commands.callEndpoint(`GET ${path} → a.js#f, readonly, user_cert`, 'https://h'))
  expect(words.filter(w => w !== '--globoff').slice(2)).toEqual([
    '--cert',
    'user0_cert.pem',
    '--key',
    'user0_privk.pem',
    `https://h/app${path}`,
  ])
})

test('no value of the server adds a word, an option or a control character to a command', () => {
  const lie = (v: unknown, text: string): unknown =>
    v && typeof v === 'object' ? Object.fromEntries(Object.keys(v).map(k => [k, text])) : text
  for (const [name, [args]] of Object.entries(samples)) {
    const make = commands[name as keyof typeof samples] as (...args: unknown[]) => string
    const lines = (text: string) => make(...args!.map(v => lie(v, text))).split('\n')
    for (const text of ['--output=x', "a'; echo '", 'a\x15b\nc']) {
      const [honest, got] = [lines('a'), lines(text)]
      expect(got.length, name).toBe(honest.length)
      expect(got.join(), name).not.toMatch(/\x15|[ ']--output=|[^']'; echo/)
    }
  }
  expect(
    wordsOf(commands.callEndpoint('A$(echo) /a b\x15 → a.js#f, readonly, no_auth', "https://h'$(echo)'")).slice(2),
  ).toEqual([
    '--request',
    'A$(echo)',
    '--header',
    'content-type: application/json',
    '--data',
    '{}',
    'https://ADDRESS/app/a%20b%15',
  ])
})
