const WARN_AHEAD = 30 * 86400e3 // as on the command line

// expiryOf returns the warning for a credential that ends at this time, if one is due.
export function expiryOf(end: number | undefined): 'expired' | 'expires soon' | undefined {
  if (end === undefined || end - Date.now() > WARN_AHEAD) return undefined
  return end < Date.now() ? 'expired' : 'expires soon'
}
