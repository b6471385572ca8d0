// A key broker. Members approve code, owners consent, and each release is committed before the secret leaves.
export { attest, challenge, release } from './kbs'
export { deposit, discard, endorse, grant, listReleases, listSecrets, listWorkloads, withdraw } from './people'
