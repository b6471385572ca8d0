package app

import "synod"

// HorizonHeader has the ID of the horizon, in each response with the code HistoryGone. The transaction after it is the
// first that the service has.
const HorizonHeader = "x-synod-horizon"

// Horizon returns the last transaction that the members have let go, or zero. Up to it, reads of the application's past
// fail with 410 HistoryGone. It only moves forward.
func (c *Context) Horizon() synod.TxID {
	// Node cannot get this method: programs have their own implementations of it.
	n, ok := c.node.(interface{ Horizon() synod.TxID })
	if !ok {
		return synod.TxID{}
	}
	return n.Horizon()
}

// HistoryGone returns the error for a read of the application's past that reaches down to the horizon.
func HistoryGone(horizon synod.TxID) *synod.Error {
	return synod.Errorf(410, synod.CodeHistoryGone,
		"The members have let the application's transactions up to %s go. The first one that the service has is number %d.", horizon, horizon.SeqNo+1)
}

// A HorizonStep removes from the state what must not outlive the transactions up to horizon. transact runs a handler as
// a transaction without a request, and again after a conflict. Other writes wait for each one, so keep them small.
type HorizonStep func(horizon synod.SeqNo, transact func(Handler) error) error

// BeforeHorizon sets what the primary does before it moves the horizon. An application needs it only if its rows have
// copies of past transactions. The step can run several times, and the horizon waits until it returns nil.
func (a *App) BeforeHorizon(step HorizonStep) *App { a.horizonStep = step; return a }

// HorizonStep returns the step set with BeforeHorizon, or nil. a may be nil. It is for nodes.
func (a *App) HorizonStep() HorizonStep {
	if a == nil {
		return nil
	}
	return a.horizonStep
}
