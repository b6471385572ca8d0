// Names of what members sign.

// kinds are the names of signed messages.
export const kinds: Record<string, string> = {
  proposal: 'proposal',
  ballot: 'ballot',
  withdrawal: 'withdrawal',
  comment: 'comment',
  state_digest: 'request for the state digest',
  ack: 'acceptance of the state',
  recovery_share: 'recovery share',
  keeper: 'revocation of a keeper',
  succession: 'succession or list of members',
}
