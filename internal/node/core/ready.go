package core

import (
	"context"
	"sync/atomic"
	"time"

	"synod"
)

// readiness records what this node can serve, and opens the front ends. Start and
// runReplica change it before the replica runs; after that, only the replica's goroutine
// does. Any goroutine may read it.
type readiness struct {
	*Base
	State       atomic.Pointer[StartupState]
	Hidden      atomic.Bool // the store has only public maps, because the service is being recovered
	Unsettled   atomic.Bool // a recovery's ledger files do not have their final names yet
	HasRole     atomic.Bool // this node has got its role in consensus: voter or read replica
	ServiceOpen atomic.Bool // the service is open, as far as this node knows
	GovOpen     atomic.Bool
	AppOpen     atomic.Bool
	Opened      chan struct{} // closed when the application's front end opens
	StopNotice  atomic.Bool   // set by SetStopNotice
}

// StartupState is a node's own state (CCF: include/ccf/node_startup_state.h).
type StartupState string

// The values of StartupState.
const (
	stateUninitialized        StartupState = "Uninitialized"
	StateInitialized          StartupState = "Initialized"
	StatePending              StartupState = "Pending"
	StatePartOfNetwork        StartupState = "PartOfNetwork"
	StateReadingPublicLedger  StartupState = "ReadingPublicLedger"
	StatePartOfPublicNetwork  StartupState = "PartOfPublicNetwork"
	StateReadingPrivateLedger StartupState = "ReadingPrivateLedger"
)

// TakesPart has the states in which a node belongs to the service.
var TakesPart = []StartupState{StatePartOfNetwork, StatePartOfPublicNetwork, StateReadingPrivateLedger}

func (r *readiness) SetState(s StartupState) { r.State.Store(&s) }

// HidePrivate limits this node to the public tables, as on all nodes during a recovery.
// Call it before the node takes part in consensus.
func (r *readiness) HidePrivate() {
	r.Hidden.Store(true)
	r.Machine.Hide()
}

// AwaitOpening marks the ledger files after an entry as provisional until the recovered
// service is open.
func (r *readiness) AwaitOpening(after synod.SeqNo) {
	r.Unsettled.Store(true)
	r.Ledger.BeginRecovery(after)
}

// OpenFrontends opens governance, and the application if possible, with the certificate that
// the service has endorsed. It waits until this node has its role, because earlier the node may
// lack many committed transactions. It also waits for the proof of its tables: a forged application
// would read true private data.
func (r *readiness) OpenFrontends() {
	granted := r.ID.Granted.Load()
	if granted == nil || !r.HasRole.Load() || r.Gate.Authenticated() != nil {
		return
	}
	r.ID.Endorsed.Store(granted)
	if !r.GovOpen.Swap(true) {
		r.Info(context.Background(), "Network TLS connections now accepted")
	}
	r.OpenApp()
}

// OpenApp opens the application's front end once the service is open, this node has the private
// tables, and a recovery is final. Before that, a crash could lose the writes of clients. It also
// waits for a rekey that is due after a recovery.
func (r *readiness) OpenApp() {
	if !r.ServiceOpen.Load() || r.Hidden.Load() || r.Unsettled.Load() || r.Gate.AwaitsRekey() {
		return
	}
	if !r.AppOpen.Swap(true) {
		close(r.Opened)
	}
}

// Watch calls look several times in each period while the node is part of the service, until ctx
// ends. With a period of 0 it returns at once.
func (r *readiness) Watch(ctx context.Context, period time.Duration, look func()) {
	for period > 0 && ctx.Err() == nil {
		if r.HasRole.Load() && *r.State.Load() == StatePartOfNetwork {
			look()
		}
		Sleep(ctx, min(max(period/10, 10*time.Millisecond), 10*time.Second))
	}
}
