package js

import (
	"encoding/json"
	"log/slog"
	"time"

	"synod"
	"synod/app"
)

// Limits are the limits for one call of a script. For applications they apply as set, even
// if they are very small. Governance uses the higher value of each limit and its default
// (CCF: include/ccf/service/tables/jsengine.h).
type Limits struct {
	HeapBytes  int64
	StackBytes int64
	Execution  time.Duration
}

// DefaultLimits returns CCF's limits: 100 MiB of heap, 1 MiB of stack, 5 s.
func DefaultLimits() Limits {
	return Limits{HeapBytes: 100 << 20, StackBytes: 1 << 20, Execution: 5 * time.Second}
}

// atLeastDefaults raises each limit to the default.
func (l Limits) atLeastDefaults() Limits {
	d := DefaultLimits()
	return Limits{
		HeapBytes:  max(l.HeapBytes, d.HeapBytes),
		StackBytes: max(l.StackBytes, d.StackBytes),
		Execution:  max(l.Execution, d.Execution),
	}
}

// Access defines which tables a script may read and write (CCF:
// src/js/permissions_checks.h).
type Access int

// The access modes.
const (
	AppReadWrite Access = iota // endpoint of mode readwrite
	AppReadOnly                // endpoint of mode readonly or historical
	GovReadOnly                // validate, resolve, ballots
	GovReadWrite               // apply
)

// Exception is an exception of a script, or the violation of a limit.
type Exception struct {
	Reason  string // String() of an Error, or the JSON of another object
	Trace   string // "    at f (/m.js:27)\n" for each frame, or ""
	Timeout bool   // the time limit was reached
	// NotLoaded reports that the function was not called, because its module does not
	// compile, throws an exception during its evaluation, or does not export the function.
	NotLoaded bool
}

// Error returns the reason.
func (e *Exception) Error() string { return e.Reason }

// Config has the settings of an Engine. The zero value is the default engine without a log.
type Config struct {
	// Log receives what scripts print, with the attribute "tag" = "app" or
	// "gov": log and info at Info, warn at Warn, error four above Error.
	Log *slog.Logger
	// Now is the clock of all time limits, and of Date in governance. Applications see app.Context.Now.
	// If it is nil, it is time.Now. Then the limits of applications are in real time, and those of
	// other scripts in CPU time.
	Now func() time.Time
	// Ahead, if set, returns the difference between the scripts' time and time.Now.
	Ahead func() time.Duration
	// MemoryBytes bounds the memory of all instances together; 0 means no bound. Governance may use
	// half as much more. See Busy for a call that lacks room.
	MemoryBytes int64
	// SpareBytes, if set, returns how much more running scripts may use at the moment.
	SpareBytes func() int64
}

// GovCall is a call of a function of the constitution or of a ballot.
type GovCall struct {
	Module   string // name in stack traces, e.g. public:ccf.gov.constitution[0]
	Source   string // text of the module; it cannot import others
	Function string // name of the exported function
	Args     []any  // encoded as JSON
	Access   Access // GovReadWrite; all other values mean GovReadOnly
	Tx       app.Tx
	Effects  *Effects // required for GovReadWrite
	Limits   Limits   // raised to the defaults if lower
	// Within is an additional, lower time limit; 0 means none.
	Within time.Duration
	// HeapWithin, if set, lowers the limit of the heap to so many bytes, also below the default.
	// With Within, that holds for compiling too.
	HeapWithin int64
	// Spent, if set, is increased by the time that counted toward the limit.
	Spent *time.Duration
	// Caller identifies the sender of the request. Calls with the same Caller run one after
	// the other.
	Caller string
	// IgnoreRejections lets the call succeed although a rejection has no handler. All jobs still run.
	IgnoreRejections bool
}

// Effects has the actions of `apply` that go beyond its transaction's writes. If a function
// is nil, the script's call fails. The functions run during the script's call, and an error
// becomes an InternalError there. They must not call the engine.
type Effects struct {
	TriggerLedgerRekey           func() error
	TriggerRecoverySharesRefresh func() error
	TriggerLedgerChunk           func() error
	TriggerSnapshot              func() error
	// TransitionServiceToOpen gets certificates in PEM. previous is nil if it was not
	// given.
	TransitionServiceToOpen func(previous, next []byte) error
	// SetSealedResume is specific to Synod. It sets whether nodes may store the service's
	// keys on their disks, sealed to their platform.
	SetSealedResume             func(allowed bool) error
	LatestLedgerSecretSeqno     func() (synod.SeqNo, error)
	GenerateEndorsedCertificate func(csrPEM, validFrom string, days int) (string, error)
	GenerateNetworkCertificate  func(validFrom string, days int) (string, error)
	SetJWTPublicSigningKeys     func(issuer string, metadata, jwks json.RawMessage) error
	RemoveJWTPublicSigningKeys  func(issuer string) error
}

// AppHost serves ccf.consensus and ccf.historical for applications.
type AppHost interface {
	LastCommitted() synod.TxID
	Status(synod.TxID) synod.TxStatus
	// ViewOf returns the view of a sequence number, and whether it is known.
	ViewOf(synod.SeqNo) (synod.View, bool)
	// History returns the past transactions of the service, or nil if they are not
	// available.
	History() app.History
}
