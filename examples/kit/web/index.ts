// The part of the kit that runs in the browser.
export {
  type Bytes,
  base64,
  coseSigner,
  hex,
  ReceiptError,
  RequestError,
  type Result,
  sha256,
  unbase64,
  utf8,
  verifyByKey,
} from './client'
export { byId, download, el, fill, notice, onSubmit, table } from './dom'
export { createIdentity, forgetIdentity, type Identity, identities, importIdentity, publicKeyOf } from './identity'
export { identityPanel } from './panel'
export { get, receipt, send, serviceCertificate } from './service'
