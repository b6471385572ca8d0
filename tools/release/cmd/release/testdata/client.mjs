// The TypeScript client's part of job.sh: "append" saves a receipt, and "verify" checks it offline.
import assert from 'node:assert/strict'
import { readFileSync as read, writeFileSync } from 'node:fs'
import { connect, ReceiptError, verifyReceipt } from 'synod-client'

const { POLICY, SYNOD_SERVICE_CERT, SYNOD_URL, SYNOD_USER } = process.env
const serviceCertificate = read(SYNOD_SERVICE_CERT)

if (process.argv[2] === 'append') {
  const clientCertificate = { certificate: read(`${SYNOD_USER}_cert.pem`), key: read(`${SYNOD_USER}_privk.pem`) }
  // Only a policy makes the client load verifier.wasm.
  const service = await connect(SYNOD_URL, { serviceCertificate, clientCertificate, policy: read(POLICY) })
  const result = await service.write('/app/transactions?api-version=2022-05-13', { contents: 'from TypeScript' })
  writeFileSync('typescript.json', JSON.stringify(result))
  await service.close()
} else {
  const { bytes } = await verifyReceipt(read('typescript.json'), { serviceCertificate })
  await verifyReceipt(bytes, { serviceCertificate })
  bytes[bytes.length - 1] ^= 1
  await assert.rejects(verifyReceipt(bytes, { serviceCertificate }), ReceiptError)
}
