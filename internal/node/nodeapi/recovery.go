package nodeapi

import (
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/core"
	"synod/internal/node/nodewire"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
)

func (n *API) recoveryRoutes(a *app.App) {
	local(get(a, "/recovery", n.recovery, text{
		summary:     "Progress of the recovery of this service",
		description: "Status 404 if the service was never recovered.",
	})).Hide()
	local(get(a, "/recovery/share_key", n.shareKey, text{summary: "Public key that encrypts recovery shares for this service"})).Hide()
	local(get(a, "/sealing", n.Sealer.Status, text{
		summary:     "Whether members allow nodes to seal the service's secrets, and what this node sealed",
		description: "Members also get the directory and the last error.",
	}, app.MemberCert, app.NoAuth)).Hide()
}

// recovery reports the progress of a disaster recovery, for those who have to do the next step.
// It is Synod's own.
func (n *API) recovery(c *app.Context) (*nodewire.Recovery, error) {
	info, err := onlyRow[tables.ServiceInfo](c, tables.Service, notRecovered)
	if err != nil {
		return nil, err
	}
	report, err := onlyRow[tables.RecoveryReport](c, tables.Recovery, notRecovered)
	if err != nil {
		return nil, err
	}
	conf, _, err := tables.GetJSON[tables.ServiceConfig](c.Tx(), tables.ServiceConfiguration, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	shares, _, err := tables.GetJSON[tables.RecoveryShares](c.Tx(), tables.Shares, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	members := map[synod.MemberID]bool{}
	for id := range shares.EncryptedShares {
		members[id] = c.Tx().Has(tables.SubmittedShares, []byte(id))
	}
	out := &nodewire.Recovery{
		NodeState: string(n.State.Startup()), ServiceStatus: info.Status, RecoveryCount: info.RecoveryCount,
		RecoveredAfter: report.After, DroppedTo: report.DroppedTo, ReadableTo: report.ReadableTo, Resumed: report.Resumed,
		RecoveryThreshold: conf.RecoveryThreshold, Members: members,
	}
	if missing, of, until, ok := n.Recovery.ResumeProgress(); ok {
		out.ResumeWaitsFor, out.ResumeNodes, out.ResumeUntil = &missing, &of, new(until.UTC().Truncate(time.Second))
	}
	out.LastRecoveredSeqno, out.RecoveryTargetSeqno = n.privateProgress()
	return out, nil
}

// shareKey returns the public key for members who send their shares through another
// party. The response also has the proof that the key belongs to this service.
func (n *API) shareKey(c *app.Context) (*sharekey.Offer, error) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	certificate := n.ID.Endorsed.Load()
	if info.Status != tables.ServiceWaitingForRecoveryShares || certificate == nil || n.State.Startup() != core.StatePartOfPublicNetwork {
		return nil, synod.Errorf(403, "ServiceNotWaitingForRecoveryShares", "Service is not waiting for recovery shares.")
	}
	shares, _, err := tables.GetJSON[tables.RecoveryShares](c.Tx(), tables.Shares, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	return n.Custody.OfferShareKey(certificate.PEM, n.Platform.Evidence.Quote, shares.EncryptedShares)
}
