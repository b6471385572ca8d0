// Programs that send one request. All that the managed service has chosen goes through quote or literal.
import { quote, verifyIdentity } from '../commands'
import { utf8 } from '../crypto/bytes'
import type { Request } from './requests'

export interface Connection {
  origin: string
  policy: boolean // also check the nodes' evidence against the user's policy file
}

// trustFileName differs with the check of code, so that a program fails if it has only the file without that check.
export const trustFileName = (policy: boolean) => (policy ? 'trust-with-code.json' : 'trust.json')

type Line = string | false | undefined
const lines = (...all: Line[]) => all.filter(line => typeof line === 'string').join('\n')

// literal writes a string in printable ASCII, so that no character can hide or end a line.
const literal = (codePoint: (hex: string) => string) => (s: string) =>
  `"${s.replace(/["\\]/g, '\\$&').replace(/[^ -~]/gu, c => codePoint(c.codePointAt(0)!.toString(16)))}"`
const str = literal(hex => `\\U${hex.padStart(8, '0')}`) // Go and Python
const jsStr = literal(hex => `\\u{${hex}}`)

const octal = (c: string) => Array.from(utf8(c), b => `\\0${b.toString(8).padStart(3, '0')}`).join('')

function curl({ origin, policy }: Connection, r: Request): string {
  const piped = /^-|[^ -~]/.test(r.body) // quote would replace these
  const parts = lines(
    'curl --cacert service_cert.pem --fail-with-body',
    r.files && `--cert ${r.files}_cert.pem --key ${r.files}_privk.pem`,
    r.token && '--header "authorization: Bearer $TOKEN"',
    r.method === 'HEAD' ? '--head' : r.method !== 'GET' && `--request ${quote(r.method)}`,
    ...r.headers.map(h => `--header ${quote(h.join(': '))}`),
    !!r.body && (piped ? '--data-binary @-' : `--data-raw ${quote(r.body)}`),
    quote(origin + r.target),
  )
  return lines(
    policy && `${verifyIdentity(origin)} &&`,
    piped && `printf %b ${quote(r.body.replace(/^-|\\|[^ -~]/gu, octal))} |`,
    parts.replaceAll('\n', ' \\\n  '),
  )
}

const go = ({ origin, policy }: Connection, r: Request) =>
  lines(
    'package main\n\nimport (\n\t"context"\n\t"fmt"\n\t"log"',
    r.token && '\t"os"',
    '\n\t"synod/client"\n)\n\nfunc main() {',
    '\tctx := context.Background()',
    `\tservice, err := client.Connect(ctx, ${str(origin)},`,
    `\t\tclient.WithPolicyFile("${trustFileName(policy)}"),`,
    r.files && `\t\tclient.WithClientCertificateFiles("${r.files}_cert.pem", "${r.files}_privk.pem"),`,
    r.token && '\t\tclient.WithToken(os.Getenv("TOKEN")),',
    '\t\tclient.WithStateFile("state.json"))',
    '\tif err != nil {\n\t\tlog.Fatal(err)\n\t}',
    '\tdefer service.Close()',
    '\tresult, err := service.Call(ctx, client.Request{',
    `\t\tMethod: ${str(r.method)},`,
    `\t\tPath:   ${str(r.target)},`,
    r.headers.length > 0 &&
      `\t\tHeader: map[string][]string{${r.headers.map(([k, v]) => `${str(k.replace(/(^|-)./g, c => c.toUpperCase()))}: {${str(v)}}`).join(', ')}},`,
    !!r.body && `\t\tBody:   []byte(${str(r.body)}),`,
    '\t})',
    '\tif err != nil {\n\t\tlog.Fatal(err)\n\t}',
    '\tfmt.Println(result.Status, string(result.Body))',
    '}',
  )

const typescript = ({ origin, policy }: Connection, r: Request) =>
  lines(
    'import { readFileSync as read } from "node:fs"',
    'import { connect } from "synod-client"\n',
    `const service = await connect(${jsStr(origin)}, {`,
    `  policy: read("${trustFileName(policy)}"),`,
    r.files && `  clientCertificate: { certificate: read("${r.files}_cert.pem"), key: read("${r.files}_privk.pem") },`,
    r.token && '  token: process.env.TOKEN,',
    '  state: "state.json",',
    '})',
    'const result = await service.call({',
    `  method: ${jsStr(r.method)},`,
    `  path: ${jsStr(r.target)},`,
    r.headers.length > 0 && `  headers: { ${r.headers.map(h => h.map(jsStr).join(': ')).join(', ')} },`,
    !!r.body && `  body: ${jsStr(r.body)},`,
    '})',
    'console.log(result.status, result.text())',
    'service.close()',
  )

function python({ origin, policy }: Connection, r: Request): string {
  const reads = r.method === 'GET' && !r.body
  return lines(
    r.token && 'import os',
    'import synod_client\n',
    'with synod_client.connect(',
    `    ${str(origin)},`,
    `    policy="${trustFileName(policy)}",`,
    r.files && `    auth=synod_client.ClientCertificate("${r.files}_cert.pem", "${r.files}_privk.pem"),`,
    r.token && '    auth=synod_client.Token(os.environ["TOKEN"]),',
    '    state="state.json",',
    ') as service:',
    `    result = service.${reads ? 'read' : 'write'}(`,
    `        ${str(r.target)},`,
    !reads && `        method=${str(r.method)},`,
    r.headers.length > 0 && `        headers={${r.headers.map(h => h.map(str).join(': ')).join(', ')}},`,
    !!r.body && `        content=${str(r.body)}.encode(),`,
    '    )',
    '    print(result.status, result.body.decode(errors="replace"))',
  )
}

export const snippets = { curl, Go: go, TypeScript: typescript, Python: python }
export type Language = keyof typeof snippets
