package recoverycmd

import (
	"context"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/verify/records"
	"synod/internal/verify/signing"
)

// readPolicy reads the file of --policy, once.
func (r *recoveryCheck) readPolicy() (err error) {
	if r.policy == nil {
		r.policy, err = command.ReadPolicy(r.env, r.policyFile)
	}
	return err
}

// checksCode reports whether the founding statement is to be verified. A trust file need not name code.
func (r *recoveryCheck) checksCode() bool {
	return r.policy.NamesCode() || (r.policy != nil && !command.IsTrustFile(r.policy))
}

// findPrevious takes the lost service's certificate from the node, if the members' trust file leads to its key.
func (r *recoveryCheck) findPrevious(ctx context.Context, cl *client.Client, members []synod.MemberID) error {
	if r.previous != "" || !command.IsTrustFile(r.policy) {
		return nil
	}
	var lost nodewire.PreviousIdentity
	_, err := cl.Get(ctx, "/node/service/previous_identity", &lost)
	if err != nil {
		return fmt.Errorf("ask the node which service it recovers: %w", err)
	}
	offered, err := trusted.Parse([]byte(lost.PreviousServiceIdentity))
	if err != nil {
		return fmt.Errorf("the node's previous identity: %w", err)
	}
	for _, id := range members {
		member := records.Member{Getenv: r.env.Getenv, Client: cl, ID: id, Policy: r.policy}
		err = member.CheckPrevious(ctx, offered.Fingerprint())
		if signing.ReasonOf(err) == signing.ReasonNoPrevious {
			return hint.Add(command.Unverified(err), "ask the operator for the newest ledger. If this is the one that members want, pass your own copy of its certificate with --previous-identity")
		}
		if err != nil {
			return err
		}
		r.found = &offered
	}
	return nil
}

// previousKey returns the key of the lost service, or "" if the member has not named it.
func (r *recoveryCheck) previousKey() (string, error) {
	switch {
	case r.found != nil:
		return r.found.Fingerprint(), nil
	case r.previous == "":
		return "", nil
	}
	return trusted.FirstFingerprint(r.previous)
}

// checkFloor refuses a ledger that lacks the floor of the member's trust file, before it gets a vote or a share.
func (r *recoveryCheck) checkFloor(s *founding.Statement) error {
	if !command.IsTrustFile(r.policy) || r.policy.Service[0].Value == s.ServiceKey {
		return nil
	}
	loss := s.Previous.Lacks(&founding.Anchor{Committed: r.policy.Consortium.Floor.TxID})
	if loss == nil || loss.Lost <= r.acceptLoss {
		return nil
	}
	err := fmt.Errorf("the ledger that ends at %s lacks %s, the floor of the trust file", loss.Last, loss.Anchor)
	return hint.Add(command.Unverified(err), lossAdvice(loss))
}

func lossAdvice(loss *founding.LossError) string {
	return fmt.Sprintf("ask the operator for a longer ledger. A shorter one can bring back removed members and code. To accept the loss, pass --accept-loss %d", loss.Lost)
}

// checkByTrustFile is for a trust file without code. The statement is then the node's word, but it still
// shows an operator's mistake.
func (r *recoveryCheck) checkByTrustFile(ctx context.Context, cl *client.Client) error {
	command.Warn(r.env, "the trust file names no code, so nothing proves which code recovers the service: its operator can read the shares that it gets")
	response, err := fetchFounding(ctx, cl)
	if err != nil || response.Current == nil {
		return err
	}
	s, err := founding.Parse(response.Current.Statement)
	if err != nil || s.Previous == nil {
		return err
	}
	previous, err := r.previousKey()
	if err != nil {
		return err
	}
	anchor, err := r.anchorOf(previous)
	if err != nil {
		return err
	}
	if anchor != nil {
		loss := s.Previous.Lacks(anchor)
		if loss != nil && loss.Lost > r.acceptLoss {
			return hint.Add(command.Unverified(loss), lossAdvice(loss))
		}
	}
	err = r.checkFloor(s)
	if err != nil {
		return err
	}
	// A member who takes part signs the succession without another look at the tables.
	reported := &founding.Checked{Statement: *s, Digest: founding.Digest(response.Current.Statement)}
	if anchor != nil && anchor.ServiceKey == s.Previous.ServiceKey {
		reported.Seen = anchor
	}
	command.Warn(r.env, "these digests are only the node's word:")
	r.showDigests(reported)
	return nil
}
