package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"synod/internal/member/candidate"
	"synod/internal/member/monitor"
	"synod/internal/member/records"
	"synod/internal/member/seats"
	"synod/internal/store/wholefile"
	"synod/internal/trust"
	"synod/internal/trust/succession"
)

// Accept is monitor.AcceptAlerts for a keeper, which may keep running. urls replaces its addresses, or is nil.
// With consent.ExpectsLoss, it returns ErrNoRestore until the keeper has met the restored service.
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
	var serving []string
	if consent.ExpectsLoss {
		serving, err = k.findRestore(ctx)
		if err != nil {
			return nil, err
		}
	} else {
		serving, _ = k.survey(ctx, &monitor.State{}) // most alerts can be accepted without a node
	}
	if len(serving) > 0 {
		k.SetURLs(serving)
	}
	accepted, err := monitor.AcceptAlerts(ctx, k.monitorConfig(), monitor.Directory(o.Dir), consent)
	if errors.Is(err, monitor.ErrOldHistory) {
		return nil, ErrNoRestore
	}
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

// ErrNoRestore means that nothing is accepted, because the keeper has not met a restored service yet.
var ErrNoRestore = errors.New("the keeper has not seen a restored service yet")

// findRestore returns the addresses at which to accept a loss. The original service runs on until its hosts have noticed
// the restore, and the keeper would raise its alert only after the member has accepted.
func (k *Keeper) findRestore(ctx context.Context) ([]string, error) {
	polled, err := monitor.Directory(k.options.Dir).Polled(ctx)
	if err != nil {
		return nil, err
	}
	published, local := seats.URLs(polled.Seats())
	named := slices.Concat(k.settings.URLs, succession.Without(published, k.settings.URLs))
	local = succession.Without(local, named)
	serving, err := k.ask(ctx, slices.Concat(named, local), polled.Verified, polled)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoRestore, err)
	}
	k.dropStrangers(local, polled)
	followed := monitor.Fingerprint(polled.Verified)
	isLater := func(n *node) bool { return n.key != followed && !slices.Contains(polled.Verified.Previous, n.key) }
	_, hasAlert := polled.Broken()
	restored := slices.IndexFunc(k.nodes, func(n *node) bool { return n.quorum && isLater(n) })
	switch {
	case hasAlert && restored >= 0:
		return []string{k.nodes[restored].client.URL()}, nil
	case hasAlert: // a resume keeps the key
		return serving, nil
	case slices.ContainsFunc(k.nodes, isLater):
		return nil, ErrNoRestore
	}
	// The keeper may follow the restore already: the member has accepted it, or the keeper had seen nothing that is lost.
	for _, n := range k.nodes {
		if !n.quorum {
			continue
		}
		err = n.readMessages(ctx)
		if err == nil && candidate.SignaturesOf(n.messages, followed, k.options.now()).Lately {
			return serving, nil
		}
	}
	return nil, ErrNoRestore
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
