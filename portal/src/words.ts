// Names of what members sign.

// kinds are the names of signed messages.
export const kinds: Record<string, string> = {
  proposal: 'proposal',
  ballot: 'ballot',
  withdrawal: 'withdrawal',
  comment: 'comment',
  state_digest: 'request to join',
  ack: 'joining',
  recovery_share: 'recovery share',
  keeper: 'choice or revocation of a keeper',
  succession: 'approval of a recovery, or list of members',
}
