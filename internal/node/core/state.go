package core

import (
	"context"
	"sync/atomic"
	"time"

	"synod/internal/base/ctxtime"
)

// StartupState is a node's own state (CCF: include/ccf/node_startup_state.h).
type StartupState string

// The values of StartupState.
const (
	StateInitialized          StartupState = "Initialized"
	StatePending              StartupState = "Pending"
	StatePartOfNetwork        StartupState = "PartOfNetwork"
	StateReadingPublicLedger  StartupState = "ReadingPublicLedger"
	StatePartOfPublicNetwork  StartupState = "PartOfPublicNetwork"
	StateReadingPrivateLedger StartupState = "ReadingPrivateLedger"
)

// TakesPart has the states in which a node belongs to the service.
var TakesPart = []StartupState{StatePartOfNetwork, StatePartOfPublicNetwork, StateReadingPrivateLedger}

// frontends says which front ends are open. They open in this order, and never close.
type frontends int

const (
	nodeOnly frontends = iota // only /node
	govOpen                   // also /gov
	appOpen                   // also /app
)

// stage is one point in a node's life cycle. It never changes after it is published. It is more
// than a StartupState because commits, the disk and signals advance independently: for example,
// a follower can learn that the service is open before it has read the private ledger.
type stage struct {
	startup          StartupState
	frontends        frontends
	privateHidden    bool
	filesProvisional bool
	hasRole          bool
	serviceOpen      bool
	stopNotice       bool
}

// State tells where a node is in its life cycle. Only the transitions of [LifeCycle] change it.
// Any goroutine may read it. Every request does, so a read is one atomic load and takes no lock.
type State struct {
	now    atomic.Pointer[stage]
	opened chan struct{}
}

// Startup returns the state that /node/state shows.
func (s *State) Startup() StartupState { return s.now.Load().startup }

// PrivateHidden reports whether the store has only public maps, because the service is being recovered.
func (s *State) PrivateHidden() bool { return s.now.Load().privateHidden }

// FilesProvisional reports whether the ledger files of a recovery still lack their final names.
func (s *State) FilesProvisional() bool { return s.now.Load().filesProvisional }

// HasRole reports whether this node has got its role in consensus: voter or read replica.
func (s *State) HasRole() bool { return s.now.Load().hasRole }

// ServiceOpen reports whether this node has committed the opening of the service.
func (s *State) ServiceOpen() bool { return s.now.Load().serviceOpen }

// Established reports whether the service is open, and this node has no part of a recovery left to do.
func (s *State) Established() bool {
	now := s.now.Load()
	return now.serviceOpen && !now.privateHidden && !now.filesProvisional
}

// GovOpen reports whether this node serves governance.
func (s *State) GovOpen() bool { return s.now.Load().frontends >= govOpen }

// AppOpen reports whether this node serves the application.
func (s *State) AppOpen() bool { return s.now.Load().frontends == appOpen }

// Opened returns a channel that is closed when AppOpen has become true.
func (s *State) Opened() <-chan struct{} { return s.opened }

// StopNotice reports whether the node has been told that it will stop soon.
func (s *State) StopNotice() bool { return s.now.Load().stopNotice }

// Watch calls poll several times in each period while the node is part of the service, until ctx
// ends. With a period of 0 it returns at once.
func (s *State) Watch(ctx context.Context, period time.Duration, poll func()) {
	for period > 0 && ctx.Err() == nil {
		if s.HasRole() && s.Startup() == StatePartOfNetwork {
			poll()
		}
		_ = ctxtime.Sleep(ctx, min(max(period/10, 10*time.Millisecond), 10*time.Second))
	}
}
