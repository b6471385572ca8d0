package seats

import (
	"context"
	"fmt"
	"net/http"

	"synod"
	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/govwire"
	"synod/internal/node/nodewire"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

// RefusedMax bounds the evidence that one call of Refused verifies.
const RefusedMax = 8

// Refused returns the nodes that the primary has lately refused for nothing but their measurement, the newest first.
func Refused(ctx context.Context, cl *client.Client) ([]evidence.Unlisted, error) {
	primary, _, err := ReachPrimary(ctx, cl)
	if err != nil {
		return nil, err
	}
	if primary != cl {
		defer primary.Close()
	}
	var refused, trusted nodewire.Attestations
	_, err = primary.Get(ctx, "/node/attestations/refused", &refused)
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	if err != nil || len(refused.Attestations) == 0 {
		return nil, err
	}
	_, err = primary.Get(ctx, "/node/attestations", &trusted)
	if err != nil {
		return nil, fmt.Errorf("read the evidence of the trusted nodes: %w", err)
	}
	var policy attest.Policy
	err = primary.Governance(ctx, govwire.ResourceJoinPolicy, &policy)
	if err != nil {
		return nil, fmt.Errorf("read the join policy: %w", err)
	}
	var running []attest.Quote
	for _, a := range trusted.Attestations {
		running = append(running, quoteOf(a))
	}
	judge := evidence.NewUnlistedJudge(&policy, running, trust.RootsIn(ctx))
	var found []evidence.Unlisted
	for _, a := range refused.Attestations[:min(len(refused.Attestations), RefusedMax)] {
		node, is := judge.Judge(synod.NodeID(a.NodeID), quoteOf(a))
		if is {
			found = append(found, node)
		}
	}
	return found, nil
}

func quoteOf(a nodewire.Attestation) attest.Quote {
	return attest.Quote{Format: attest.Format(a.Format), Evidence: a.Raw, Endorsements: a.Endorsements}
}
