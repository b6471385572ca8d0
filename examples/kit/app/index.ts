// The part of the kit that runs in the service.
export { base64, hex, sha256 } from './bytes'
export { type Call, open, read, type User, write } from './endpoint'
export { badRequest, conflict, forbidden, HttpError, notFound } from './errors'
export { numberedLists, retireCounter } from './lists'
export { page } from './page'
