// Sample data for examples/registry: an invented issuer registers three releases.
import { sign1 } from '../call/signed'
import { base64, utf8 } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import { privateKeys } from '../crypto/unlocked'
import { parsePEMCertificate, publicKeyOf } from '../crypto/x509'
import { ask, isSampleName, sampleName, send, type Example } from './example'

const ISSUER = 'Sample issuer'
const releases = ['1.0', '1.1', '2.0']

// Labels of COSE headers (RFC 9052, RFC 9597), and keys of CWT claims (RFC 8392).
const label = { contentType: 3, claims: 15 }
const claim = { issuer: 1, subject: 2 }

async function issuerOf(key: Held): Promise<string> {
  const { crv, kty, x, y } = await crypto.subtle.exportKey(
    'jwk',
    await publicKeyOf(parsePEMCertificate(key.certificate)),
  )
  const encoded = base64(utf8(JSON.stringify({ crv, kty, x, y })))
  return `did:jwk:${encoded.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')}`
}

async function statement(key: Held, subject: string, text: string) {
  const claims = new Map([
    [claim.issuer, await issuerOf(key)],
    [claim.subject, subject],
  ])
  return sign1(privateKeys(key).signer, utf8(text), [label.contentType, 'text/plain'], [label.claims, claims])
}

interface Rules {
  issuers: { issuer: string; name: string; subjects: string[] }[]
}
interface Log {
  entries: { index: number; txid: string; issuerName: string; subject: string }[] // the newest first
}

export const registry: Example = {
  paths: ['/rules', '/log', '/entries/{txid}/statement'],
  promise: 'An invented issuer registers three releases, and you get a statement with its receipt.',
  effect:
    'The sample issuer can register only under a subject of its own. Its entries are public, and can never be deleted.',
  remains: 'The sample entries stay: the register deletes nothing.',
  access: { action: 'set_registry_issuer', label: 'admit it as an issuer', hint: 'the did:jwk that the page shows' },
  parties: [ISSUER],
  keyArgument: 'issuer',

  admission: async keys => [
    {
      name: 'set_registry_issuer',
      args: { issuer: await issuerOf(keys[0]!), name: ISSUER, subjects: [sampleName(keys)] },
    },
  ],

  async find(n, [key]) {
    const { issuers } = await ask<Rules>(n, '/app/rules')
    const samples = issuers.filter(i => i.name === ISSUER && i.subjects.every(isSampleName)).map(i => i.issuer)
    return {
      removal: samples.sort().map(issuer => ({ name: 'remove_registry_issuer', args: { issuer } })),
      hasRealParty: issuers.length > samples.length,
      ours: !!key && samples.includes(await issuerOf(key)),
    }
  },

  async advance(n, keys) {
    const subject = sampleName(keys)
    const log = async () => (await ask<Log>(n, `/app/log?subject=${subject}`)).entries
    for (const release of releases.slice((await log()).length))
      await send(n, '/app/entries', await statement(keys[0]!, subject, `Sample release ${release}`))
    const entries = await log()
    return {
      result: {
        title: 'Registered statements',
        columns: ['Entry', 'Issuer', 'Subject', 'Transaction'],
        rows: entries.map(e => [String(e.index), e.issuerName, e.subject, e.txid]),
        note: 'Anybody can read and verify these in the application. The file is the newest statement, with its receipt.',
        file: { name: 'statement.cose', content: await send(n, `/app/entries/${entries[0]!.txid}/statement`) },
      },
    }
  },
}
