import { queries, stopListening } from '../api/live'
import * as api from '../api/portal'
import { lockNow } from '../crypto/unlocked'

// signOut ends the session, and leaves nothing that it has read in the page.
export async function signOut() {
  lockNow() // first, because the server can refuse or be away
  await api.signOut()
  stopListening()
  sessionStorage.removeItem('session')
  queries.clear()
  location.assign('/portal/')
}
