import { queries, stopListening } from '../api/live'
import * as api from '../api/portal'

// signOut ends the session, and leaves nothing that it has read in the page.
export async function signOut() {
  await api.signOut()
  stopListening()
  sessionStorage.removeItem('session')
  queries.clear()
  location.assign('/portal/')
}
