package keeper

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"synod/internal/member/monitor"
	"synod/internal/member/records"
	"synod/internal/store/wholefile"
	"synod/internal/trust"
	"synod/internal/trust/succession"
)

// Accept is monitor.AcceptAlerts for a keeper, which may keep running. urls replaces its addresses, or is nil.
//
// If a majority has chosen a history that contradicts the keeper's record, Accept also gives that record up.
func Accept(ctx context.Context, o Options, urls []string, consent monitor.Consent) (*monitor.Accepted, error) {
	settings, err := o.load()
	if err != nil {
		return nil, err
	}
	k, err := load(o, settings)
	if err != nil {
		return nil, err
	}
	if len(urls) > 0 {
		k.SetURLs(urls)
	}
	defer k.closeNodes()
	serving, err := k.survey(ctx, &monitor.State{})
	if err == nil { // most alerts can be accepted without a node
		k.SetURLs(serving)
	}
	accepted, err := monitor.AcceptAlerts(ctx, k.monitorConfig(), monitor.Directory(o.Dir), consent)
	if monitor.LacksFloor(err) {
		accepted, err = k.acceptRestore(ctx, consent, err)
	}
	if err != nil {
		return nil, err
	}
	all, err := o.ownState().Records(k.memberKey())
	if err != nil {
		return nil, err
	}
	// A record with the followed key stays: it may have a succession that still waits for its majority.
	if accepted.Lost != nil || all.Of(accepted.Fingerprint) == nil {
		o.ownState().RemoveRecords(k.memberKey())
	}
	return accepted, nil
}

// acceptRestore accepts a recovery from a backup that is older than the trust file. The keeper has renewed that file by
// itself, so it must not bind the member. The file's members must have signed the recovery, the member must confirm the
// loss, and the alerts show which members the backup has. Without such a recovery, it returns refusal.
func (k *Keeper) acceptRestore(ctx context.Context, consent monitor.Consent, refusal error) (*monitor.Accepted, error) {
	i := slices.IndexFunc(k.nodes, func(n *node) bool {
		return n.quorum && errors.As(follows(k.trust.Consortium, n.messages, n.key), new(*succession.FloorError))
	})
	if i < 0 {
		return nil, refusal
	}
	restored := k.nodes[i]
	ctx = trust.WithRoots(ctx, k.options.Roots)
	policy, err := records.TrustFileAfterLoss(ctx, restored.client, k.trust)
	if err != nil {
		return nil, err
	}
	err = k.options.writePolicy(nextTrustFile, policy)
	if err != nil {
		return nil, err
	}
	cfg := k.monitorConfig()
	cfg.URLs = []string{restored.client.URL()}
	cfg.PolicyFile = k.options.path(nextTrustFile)
	consent.Fingerprint = cmp.Or(consent.Fingerprint, restored.key)
	accepted, err := monitor.AcceptAlerts(ctx, cfg, monitor.Directory(k.options.Dir), consent)
	if err == nil {
		err = k.options.writePolicy(trustFile, policy)
	}
	return accepted, errors.Join(err, wholefile.Remove(cfg.PolicyFile))
}
