package nodeapi

import (
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/core"
	"synod/internal/store/tables"
)

// apiRecovery says how far the recovery of the service has come, for those who
// have to do the next step. It is Synod's own.
func (n *API) apiRecovery(c *app.Context) error {
	info, ok, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return err
	}
	report, recovered, err := tables.GetJSON[tables.RecoveryReport](c.Tx(), tables.Recovery, tables.UnitKey())
	if err != nil {
		return err
	}
	if !ok || !recovered {
		return synod.Errorf(404, synod.CodeResourceNotFound, "This service is not a recovery of a previous service.")
	}
	conf, _, err := tables.GetJSON[tables.ServiceConfig](c.Tx(), tables.ServiceConfiguration, tables.UnitKey())
	if err != nil {
		return err
	}
	shares, _, err := tables.GetJSON[tables.RecoveryShares](c.Tx(), tables.Shares, tables.UnitKey())
	if err != nil {
		return err
	}
	members := map[string]bool{}
	for id := range shares.EncryptedShares {
		members[string(id)] = c.Tx().Has(tables.SubmittedShares, []byte(id))
	}
	out := map[string]any{
		"node_state": *n.Ready.State.Load(), "service_status": info.Status, "recovery_count": info.RecoveryCount,
		"recovered_after": report.After, "dropped_to": report.DroppedTo, "readable_to": report.ReadableTo,
		"recovery_threshold": conf.RecoveryThreshold, "members": members, "resumed": report.Resumed,
	}
	if missing, of, until, ok := n.Recovery.ResumeProgress(); ok {
		out["resume_waits_for"], out["resume_nodes"], out["resume_until"] = missing, of, until.UTC().Format(time.RFC3339)
	}
	if p := n.Private.Reading.Load(); p != nil {
		out["recovery_target_seqno"], out["last_recovered_seqno"] = p.Target, p.At()
	}
	return c.JSON(out)
}

// apiShareKey returns the public key for members who send their shares through another
// party. The answer also has the proof that the key belongs to this service.
func (n *API) apiShareKey(c *app.Context) error {
	info, _, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return err
	}
	certificate := n.ID.Endorsed.Load()
	if info.Status != tables.ServiceWaitingForRecoveryShares || certificate == nil || *n.Ready.State.Load() != core.StatePartOfPublicNetwork {
		return synod.Errorf(403, "ServiceNotWaitingForRecoveryShares", "Service is not waiting for recovery shares.")
	}
	shares, _, err := tables.GetJSON[tables.RecoveryShares](c.Tx(), tables.Shares, tables.UnitKey())
	if err != nil {
		return err
	}
	offer, err := n.Gate.OfferShareKey(certificate.PEM, n.Platform.Evidence.Quote, shares.EncryptedShares)
	if err != nil {
		return err
	}
	return c.JSON(offer)
}
