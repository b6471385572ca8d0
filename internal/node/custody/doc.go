// Package custody holds a node's private keys, the service key, the ledger secrets and the
// submitted recovery shares. It is the only way by which one of them enters or leaves a node, and
// it keeps one invariant:
//
//	A node uses a secret for others only on tables that this same secret has authenticated.
//
// The host chooses the ledger, the snapshot, the sealed files and who responds on the network. So
// tables count for nothing until a tag under the newest ledger secret covers them. A signature
// entry has the Merkle root in the associated data of its tag, so this tag covers the whole ledger.
// The tables of a snapshot count once this ledger has the snapshot's digest.
//
// A Gate is in one of three states (proof.go):
//
//	unproven     it has secrets from a join, and its tables may be forged. Nothing leaves,
//	             and it signs no entry, so it cannot lead
//	provisional  a recovery waits for the lost service's secret. The tables are those that
//	             the first node read. On hardware, only its twins get keys and certificates
//	proven       the tables decide
//
// The ways out, and the state that each needs:
//
//	Release                         the response to a join request     provisional   join.go
//	Sign, SignRoot                  signatures of Merkle roots         provisional   sign.go
//	Certify, RenewService           certificates                       provisional   certify.go
//	SignFounding                    the signature of a recovery        provisional   certify.go
//	EndorseEpoch, EndorseFormer     endorsements of earlier keys       proven        certify.go
//	KeepRoot                        the lasting root's certificates    proven        root.go
//	IssueShares, RefreshShares      recovery shares                    proven        shares.go
//	Amend                           a new secret for nodes and members proven        rekey.go
//	Recover, RecoverUnsealed        the lost service's secrets         they prove    recover.go
//	Seal                            sealed files                       proven        sealed.go
//
// The ways in are Found, Accept, Continue (not on hardware), TakeRekey, Recover, RecoverUnsealed
// and Unseal.
//
// On hardware, a ceiling keeps keys, rekeys and node certificates from nodes without hardware evidence,
// whatever the tables say (ceiling.go). And the gate keeps a record of all code that has had the
// service key, which goes with the key, and which SignRecord shows to anybody (record.go).
//
// A node on hardware believes a commit or an acknowledgement only if its sender knows the ledger
// secret of that entry (peers.go).
//
// The packages that encrypt and decrypt entries get the ledger secrets from LedgerSecrets.
// TestKeysStayInCustody keeps the functions that export a key or sign a digest out of the rest of a node.
// docs/internals/decisions/015-key-custody.md has the rules, reasons.md the reason for each check,
// and model/ a Spin model.
//
// The package starts no goroutine. A Gate is safe for concurrent use once the replica runs.
// Reading order: gate.go, proof.go, join.go, rekey.go, recover.go, then the rest.
package custody
