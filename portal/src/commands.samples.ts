// An example of every command line that a page shows. The type needs one for each function
// of commands.ts. commands.test.ts writes the lines to testdata/commands.json, which
// internal/cli/portal_test.go runs. No page loads this file.
import type * as commands from './commands'

type Made = typeof commands
type Shown = { [K in keyof Made as Made[K] extends (...args: never[]) => commands.Command ? K : never]: Made[K] }

const bank = { group: 'my group', name: 'bank' }
const url = 'https://127.0.0.1:8000'
const id = 'ab'.repeat(32)
const share = 'bank-20260501-120000'
const target = 'store:default'

export const samples: { [K in keyof Shown]: Parameters<Shown[K]>[] } = {
  createNetwork: [[bank]],
  attachNetwork: [
    [bank, [url], ''],
    [bank, [url, url], url],
  ],
  scale: [[bank, 5]],
  setRunning: [
    [bank, 'Paused'],
    [bank, 'Active'],
  ],
  setDeleteProtection: [
    [bank, true],
    [bank, false],
  ],
  deleteNetwork: [
    [bank, false],
    [bank, true],
  ],
  recoverNetwork: [[bank]],
  replaceNode: [[bank, 2]],
  invite: [[bank, 'Contoso Ltd', 'member']],
  createBackup: [[bank]],
  restoreBackup: [
    [bank, { share }, false],
    [bank, { share, target }, true],
  ],
  testBackup: [
    [bank, { share }],
    [bank, { share, target }],
  ],
  deleteBackup: [
    [bank, { share }],
    [bank, { share, target }],
  ],
  startUpgrade: [[bank, '1.1']],
  showOperation: [['6f9619ff']],
  cancelOperation: [['6f9619ff']],
  followLogs: [[bank], [bank, 'app']],
  scheduleBackups: [
    [bank, { every: '24h', keep: 7, continuous: true, target }],
    [bank, { every: '', keep: 0, continuous: false }],
  ],
  networkMetrics: [[bank, '24h']],
  signIn: [[]],
  signInWithKey: [[url]],
  join: [[`${url}/portal/invite#SECRET`]],
  replaceKey: [[url, id]],
  localPortal: [[url]],
  metrics: [[url]],
  createProposal: [[url]],
  listProposals: [[url]],
  watchProposals: [[url]],
  diffProposal: [[url, id]],
  vote: [[url, id]],
  comment: [[url, id]],
  withdraw: [[url, id]],
  activate: [[url]],
  takeShares: [[url]],
  addTokenIssuer: [[url]],
  makeUser: [[]],
  renewUser: [[url]],
  lintConstitution: [[]],
  openRecovered: [[url]],
  submitShare: [[url]],
  signSuccession: [[url]],
  recoveryStatus: [[url]],
  sign: [['P-256'], ['P-384']],
  convertKey: [[]],
  approveRecovery: [[url]],
  importSeen: [[]],
  listOffers: [[url]],
  approveOffer: [
    [url, 'seats', ['alice']],
    [url, 'member', []],
  ],
  setUpKeeper: [[url, 'operator']],
  setUpKeeperFromFile: [
    [url, 'operator'],
    [url, 'hardware'],
    [url, 'seats'],
    [url, 'member'],
  ],
  runKeeper: [[]],
  keeperStatus: [[url]],
  revokeKeeper: [[url]],
  buildApp: [[]],
  callJobs: [[url]],
  publishStatement: [[url, id]],
  verifyApp: [
    [url, '0123456789abcdef', id],
    [url, '0123456789abcdef'],
  ],
  deployApp: [[url]],
  callEndpoint: [
    ['GET /accounts → bank.js#list, readonly, user_cert', url],
    ['POST /accounts → bank.js#open, readwrite, jwt', url],
  ],
  appendAndList: [[url]],
  verifyEntry: [[]],
  verifyExport: [[]],
  verifyFile: [[]],
  getIdentity: [[url]],
  verifyIdentity: [[url]],
  verifyEvidence: [[]],
  writePolicy: [[url]],
  auditService: [[]],
  verifyReceipt: [[]],
  verifyLedger: [[]],
  verifyGovernance: [[]],
  showEntry: [['2.1']],
}
