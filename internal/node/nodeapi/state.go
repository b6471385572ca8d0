package nodeapi

import (
	"slices"

	"synod"
	"synod/app"
	"synod/internal/node/core"
	"synod/internal/node/nodewire"
	"synod/internal/store/tree"
)

func (n *API) stateRoutes(a *app.App) {
	local(get(a, "/state", n.state, text{
		summary: "State of this node",
		description: "`state`: `Pending`, `PartOfNetwork`, `ReadingPublicLedger`, …; `node_id`, `last_signed_seqno`, `startup_seqno`, `stop_notice`; " +
			"`ledger_first_seqno`: the transaction from which on the ledger of this node has no gap, 1 if it is whole; " +
			"`progress`: a text with an estimate, while the node loads a snapshot or reads a ledger.",
	}))
	get(a, "/version", n.version, text{summary: "Version of this node, and kind of its application"}).NoTx()
	get(a, "/self_signed_certificate", n.selfSigned, text{summary: "Self-signed certificate of this node"}).NoTx()
	get(a, "/index/strategies", n.indexes, text{summary: "Names of the application's indexes"}).NoTx()
	get(a, "/ready/app", n.ready(n.State.AppOpen, core.StatePartOfNetwork), text{
		summary:     "Check whether this node serves the application",
		description: "Status 204 if ready, otherwise 503. A read replica that hears from no primary is not ready. For load balancers.",
	}).NoTx()
	get(a, "/ready/gov", n.ready(n.State.GovOpen, core.TakesPart...), text{
		summary:     "Check whether this node serves governance",
		description: "Status 204 if ready, otherwise 503.",
	}).NoTx()
}

func (n *API) state(c *app.Context) (*nodewire.NodeState, error) {
	signed, _, err := tree.Last(c.Tx())
	if err != nil {
		return nil, err
	}
	out := &nodewire.NodeState{
		NodeID: string(n.ID.Node), State: string(n.State.Startup()), StopNotice: n.State.StopNotice(),
		LastSignedSeqno: signed, StartupSeqno: n.Initial.Seqno(), LedgerFirstSeqno: n.Ledger.Oldest(), Progress: n.Progress.String(),
		Retention: n.Retention(),
	}
	out.LastRecoveredSeqno, out.RecoveryTargetSeqno = n.privateProgress()
	return out, nil
}

// privateProgress returns how far this node has read the private ledger, or nil if it is not reading it.
func (n *API) privateProgress() (last, target *synod.SeqNo) {
	if p := n.Private.Reading.Load(); p != nil {
		return new(p.At()), new(p.Target)
	}
	return nil, nil
}

func (n *API) version(*app.Context) (nodewire.Version, error) {
	out := nodewire.Version{CCFVersion: n.Version, QuickJSVersion: n.Engine.Version(), Application: "javascript", HidesMembers: true}
	out.SealingKey, _ = n.Platform.SealingSource() // members are told the reason at /node/sealing
	if n.App != nil {
		out.Application = "native"
	}
	return out, nil
}

func (n *API) selfSigned(*app.Context) (nodewire.Certificate, error) {
	return nodewire.Certificate{SelfSignedCertificate: n.ID.SelfSigned()}, nil
}

func (n *API) indexes(*app.Context) ([]nodewire.Index, error) {
	list := []nodewire.Index{}
	for _, name := range n.Host.Indexes() {
		list = append(list, nodewire.Index{Name: name})
	}
	return list, nil
}

func (n *API) ready(open func() bool, states ...core.StartupState) func(*app.Context) (app.None, error) {
	return func(c *app.Context) (app.None, error) {
		c.Status(503)
		if open() && !n.State.StopNotice() && !n.isCutOff() && slices.Contains(states, n.State.Startup()) {
			c.Status(204)
		}
		return app.None{}, nil
	}
}
