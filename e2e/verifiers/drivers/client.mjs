// Runs the TypeScript client's verifiers for the tests in e2e/verifiers. The argument is the client's entry point.
import { createInterface } from 'node:readline'

const client = await import(process.argv[2])

const dataOf = request => Buffer.from(request.data, 'base64')
const trustOf = request => ({ serviceCertificate: request.certificate })

async function receipt(verify, request) {
  const proven = await verify(dataOf(request), { ...trustOf(request), claims: request.claims, transactionId: request.transaction })
  return { transaction_id: proven.transactionId, claims_digest: proven.claimsDigest, root: proven.root?.root }
}

const operations = {
  async connect(request) {
    const service = await client.connect(request.url, { ...trustOf(request), policy: request.policy, state: request.state })
    try {
      return { root: await service.sync(), fingerprint: service.fingerprint }
    } finally {
      service.close()
    }
  },
  json_receipt: request => receipt(client.verifyJsonReceipt, request),
  cose_receipt: request => receipt(client.verifyCoseReceipt, request),
  async root(request) {
    const newer = await client.verifyRoot(dataOf(request), trustOf(request))
    client.verifyConsistency(JSON.parse(request.older), newer, request.proof)
    return newer
  },
  fork: request => client.verifyFork(dataOf(request), trustOf(request)),
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line)
  const reply = await operations[request.operation](request).then(
    result => ({ verdict: 'verified', result }),
    error => ({ verdict: 'refused', error: String(error) }),
  )
  console.log(JSON.stringify(reply))
}
