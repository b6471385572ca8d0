package client

import (
	"errors"
	"fmt"

	"synod"
	"synod/receipt"
)

// Stage names the step at which a call of a Service has failed. The clients in other languages
// use the same names.
type Stage string

// The stages, and their errors.
const (
	StageConnection Stage = "connection" // *ConnectionError
	StageIdentity   Stage = "identity"   // *IdentityError
	StageEvidence   Stage = "evidence"   // *EvidenceError
	StageRequest    Stage = "request"    // *synod.Error
	StageCommit     Stage = "commit"     // *CommitError
	StageReceipt    Stage = "receipt"    // *ReceiptError
	StageHistory    Stage = "history"    // *HistoryError
)

// StageOf returns the stage of an error, or "" for other errors, such as of an option. If one
// error wraps another, the graver stage counts.
func StageOf(err error) Stage {
	switch {
	case is[*HistoryError](err):
		return StageHistory
	case is[*IdentityError](err):
		return StageIdentity
	case is[*EvidenceError](err):
		return StageEvidence
	case is[*ReceiptError](err):
		return StageReceipt
	case is[*CommitError](err):
		return StageCommit
	case is[*ConnectionError](err):
		return StageConnection
	case is[*synod.Error](err):
		return StageRequest
	}
	return ""
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// ErrNoRoots is the error for a server that does not serve its signed roots.
var ErrNoRoots = errors.New("the server has no GET /node/root, so its history cannot be verified: " +
	"it is CCF, its release of Synod is too old, or its interface does not accept this path. Upgrade it, or use Dial, which checks less")

// ConnectionError means that no node has served the request in time. Unless a *CommitError or a
// *ReceiptError wraps it, the request had no effect.
type ConnectionError struct {
	Err error // the last failure
}

// Error returns the last failure.
func (e *ConnectionError) Error() string { return "the service is not available: " + e.Err.Error() }

// Unwrap returns the last failure.
func (e *ConnectionError) Unwrap() error { return e.Err }

// Reasons of an IdentityError. The check of a node can give others.
const (
	ReasonChanged      = "changed"       // the service has another key, and nothing proves a recovery
	ReasonNotOpen      = "not_open"      // a node has not started, or members have not finished a recovery, in time
	ReasonState        = "state"         // the State is damaged
	ReasonOtherService = "other_service" // state, pin and policy name different services
	ReasonNoSuccession = "no_succession" // the key is not the trust file's, and too few members have signed its succession in time
	ReasonFloor        = "floor"         // the history does not extend the trust file's floor, or the root that members have signed
	ReasonBehind       = "behind"        // no node has proven these roots in time
)

// IdentityError means that the server is not the trusted service.
type IdentityError struct {
	Reason  string // a short code
	Message string
	// Certificate is the service certificate that the server has shown, in PEM, or nil. Nothing
	// vouches for it.
	Certificate []byte
}

// Error returns the message.
func (e *IdentityError) Error() string { return "the service's identity is refused: " + e.Message }

// EvidenceError means that the service's evidence is invalid, or does not satisfy the policy.
type EvidenceError struct {
	Reason  string // a short code
	Message string
	// Unusable means that the fault is the caller's: the policy is malformed, or names no code and no key.
	Unusable bool
	// Certificate is as in IdentityError.
	Certificate []byte
}

// Error returns the message.
func (e *EvidenceError) Error() string {
	if e.Unusable {
		return e.Message
	}
	return "the service's evidence is refused: " + e.Message
}

// CommitError means that a request may or may not have taken effect. To find out, repeat it with
// the option Resume.
type CommitError struct {
	IdempotencyKey string      // "" outside applications, where requests have no keys
	Since          synod.SeqNo // size of the newest root when the request was first sent
	TxID           synod.TxID  // zero if no response has named one
	Err            error       // why the client has stopped
}

// Error returns the cause. It leaves out the key, which for an anonymous caller is a secret.
func (e *CommitError) Error() string {
	return "it is unknown whether the request has taken effect: " + e.Err.Error()
}

// Unwrap returns the cause.
func (e *CommitError) Unwrap() error { return e.Err }

// ReceiptError means that a receipt or a signed root is missing or invalid. The write that it was
// to prove may be committed.
type ReceiptError struct {
	TxID synod.TxID // zero for a root, and if the response names no transaction
	Err  error      // often wraps an error of package receipt
}

// Error returns the transaction and the cause.
func (e *ReceiptError) Error() string {
	if e.TxID.IsZero() {
		return "the service's proof is refused: " + e.Err.Error()
	}
	return fmt.Sprintf("transaction %s has no valid receipt: %s", e.TxID, e.Err)
}

// Unwrap returns the cause.
func (e *ReceiptError) Unwrap() error { return e.Err }

// HistoryKind says how a service has failed to extend its history.
type HistoryKind string

// The kinds of a HistoryError.
const (
	Rollback HistoryKind = "rollback"  // it has lost committed transactions
	Fork     HistoryKind = "fork"      // one key has signed two histories
	BadProof HistoryKind = "bad_proof" // its proof does not connect the two roots
)

// HistoryError means that the service's ledger does not extend the newest root that the client
// has verified. The Service then refuses all further calls.
type HistoryError struct {
	Kind        HistoryKind
	Known, Seen *receipt.SignedRoot // both signatures are verified
	// Certificate is the service certificate whose key has signed Seen, in PEM. After a recovery,
	// it is not the State's.
	Certificate []byte
	Fork        *receipt.Fork // for the kind Fork: evidence that anybody can verify
}

// Error names both roots.
func (e *HistoryError) Error() string {
	what := "its proof does not connect them"
	switch e.Kind {
	case Rollback:
		what = "it has lost committed transactions"
	case Fork:
		what = "it has signed two histories"
	case BadProof:
	}
	return fmt.Sprintf("%s: the service's root at %s does not continue its root at %s: %s. Stop using it, and tell its members",
		e.Kind, e.Seen.TxID, e.Known.TxID, what)
}
