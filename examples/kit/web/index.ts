// The part of the kit that runs in the browser.
export { type Bytes, base64, concat, hex, sha256, unbase64, utf8 } from './bytes'
export { cbor, signCose } from './cose'
export { byId, download, el, fill, notice, onSubmit, table } from './dom'
export { createIdentity, forgetIdentity, type Identity, identities, importIdentity, publicKeyOf } from './identity'
export { identityPanel } from './panel'
export { type Answer, committed, get, receipt, ServiceError, send, serviceCertificate } from './service'
