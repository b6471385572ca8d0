import { queries, stopListening } from '../api/live'
import { leaveForIssuer } from '../api/people'
import * as api from '../api/portal'
import { lockNow } from '../crypto/unlocked'

// endSession leaves nothing that the session has read in the page.
async function endSession() {
  lockNow() // first, because the server can refuse or be away
  await api.signOut()
  stopListening()
  sessionStorage.removeItem('session')
  queries.clear()
}

export async function signOut() {
  await endSession()
  location.assign('/portal/')
}

// switchAccount signs out, lets the issuer ask for an account, and returns to this page.
export async function switchAccount() {
  await endSession()
  // The session has ended, so the page that signs in comes next. Its buttons show why the issuer cannot be reached.
  await leaveForIssuer(true).catch(() => location.reload())
}
