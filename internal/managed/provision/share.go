package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/managed/model"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// submitShare decrypts and submits the operator's recovery share. That of a service on hardware
// goes only to code that the network's release names.
func (w *worker) submitShare(ctx context.Context, c *client.Client) error {
	err := w.sendShare(ctx, c)
	if refused, ok := errors.AsType[*synod.Error](err); ok && refused.Code == "ServiceNotWaitingForRecoveryShares" {
		return nil // it has opened since it was observed
	}
	return err
}

func (w *worker) sendShare(ctx context.Context, c *client.Client) error {
	service, err := w.recoveredService(ctx, c)
	if err != nil {
		return err
	}
	op := w.m.o.Operator
	plain, err := op.Share(ctx, c)
	if err != nil {
		return err
	}
	defer clear(plain)
	if owners := w.m.o.Owners; owners != nil {
		if err := owners.Allow(ctx, w.id, keyOf(service), shareDigest(plain)); err != nil {
			if w.seen.Fresh { // a timeout would stop its nodes before an administrator can allow the restore
				w.progress = time.Now()
			}
			return err
		}
	}
	share, err := secrets.ParseShare(plain)
	if err != nil {
		return err
	}
	if !share.OnHardware() {
		_, err = op.Member(c).SubmitShare(ctx, plain)
		return err
	}
	rel := w.seen.Target
	for _, n := range w.seen.Nodes {
		if n.NodeID == w.seen.Service.Primary { // a recovery keeps the release that ran, also during an upgrade
			rel = n.Release
		}
	}
	approval, err := w.checkRecovery(ctx, c, rel)
	if err != nil {
		advice := "the policy file of release " + rel + " must name the nodes' code and minimum_tcb"
		if known, _ := w.release(rel); known.Machine != nil {
			advice = "nodes.machine.minimumTCB must name the host's CPUID and the oldest firmware that you trust"
		}
		return fmt.Errorf("the operator's share was not sent: %w; %s", err, advice)
	}
	sealed, err := approval.Seal(op.ID(), share)
	if err != nil {
		return err
	}
	_, err = op.Member(c).SubmitEncryptedShare(ctx, sealed)
	return err
}

// ofTheLedger has the doubts that the request to recover or restore answers. The server has chosen the ledger, and has
// no trusted state to compare it with. A doubt about a machine is not among them.
var ofTheLedger = []recovery.Kind{recovery.Loss, recovery.Fork, recovery.NoState, recovery.Tables, recovery.JoinPolicy, recovery.Snapshot}

// checkRecovery has the recovery reviewed with this server's own records. The release takes the place of a member's baseline.
func (w *worker) checkRecovery(ctx context.Context, c *client.Client, rel string) (*recovery.Approval, error) {
	known, ok := w.release(rel)
	if !ok {
		return nil, fmt.Errorf("this server has no release %q", rel)
	}
	policy, err := known.Code().OrMinimumTCB(w.m.o.MinimumTCB).Policy()
	if err != nil {
		return nil, err
	}
	var response founding.Answer
	if _, err := c.Get(ctx, "/node/founding", &response); err != nil {
		return nil, err
	}
	offer := recovery.NewOffer(keyOf(w.seen.Service.Certificate), &response, nil)
	baseline := recovery.Baseline{Allowed: policy}
	// If the ledger does not admit the node, the operator has not opened the service: see plan.Service.NotAdmitted.
	// So a service that asks for shares has the votes of members, who have allowed that machine.
	if w.seen.Service.Status == tables.ServiceWaitingForRecoveryShares {
		err = recovery.Lift("recovery:"+offer.Key, &baseline)
	}
	if err != nil {
		return nil, err
	}
	seen := func(string) (*recovery.Seen, error) { return &recovery.Seen{Baseline: baseline}, nil }
	verdict, err := signing.Judge(nil, offer, signing.Facts{
		Known:   recovery.Known{Key: w.lostKey(offer), Lineage: w.net.Status.Lineage(), Hardware: true},
		State:   signing.State{Seen: seen},
		Options: evidence.Options{Policy: new(evidence.Policy).Admitted(policy), Roots: w.m.o.Roots},
	})
	if err != nil {
		return nil, err
	}
	other := slices.IndexFunc(verdict.Doubts, func(d recovery.Finding) bool { return !slices.Contains(ofTheLedger, d.Kind) })
	if other >= 0 && verdict.Refusal == nil {
		return nil, &verdict.Doubts[other]
	}
	return verdict.Accept(recovery.Consent{Loss: verdict.Lost, Verdict: verdict.ID})
}

// lostKey returns the key of the recovered ledger, if the network has had it. A backup may be of any of its keys.
func (w *worker) lostKey(offer *recovery.Offer) string {
	for _, previous := range w.net.Status.PreviousIdentities {
		if slices.Contains(offer.Path(), keyOf(previous.Certificate)) {
			return keyOf(previous.Certificate)
		}
	}
	return keyOf(w.net.Status.ServiceCertificate)
}

// keyOf returns the name of a certificate's key. No statement has that of an invalid one.
func keyOf(pem string) string {
	return cmp.Or(model.ServiceKey(pem), "invalid")
}
