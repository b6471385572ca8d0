package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/member/candidate"
	"synod/internal/member/monitor"
	"synod/internal/store/tables"
	"synod/internal/verify/report"
)

// approved is a node of a candidate that has passed the check.
type approved struct {
	*node
	approval *recovery.Approval
	last     synod.TxID // of its ledger
	changed  bool       // its tables differ from those of the last poll, which only virtual nodes may
}

// whileLost is the rest of a round in which no node has proven the history.
func (k *Keeper) whileLost(ctx context.Context, out *Outcome) {
	if k.mandate.Revoked {
		out.take(errRevoked)
	}
	out.take(k.checkHosts(out.Poll.State))
	if out.State != delegation.Blocked {
		out.State = delegation.Recovering
		out.take(k.help(ctx, out))
	}
	if out.State != delegation.Blocked {
		out.Pause = min(out.Pause, lostInterval)
	}
	reported := map[string]bool{}
	for _, n := range k.nodes {
		if !reported[n.key] && (n.quorum || !n.trusted) {
			reported[n.key] = k.report(ctx, n.client, out) == nil
		}
	}
}

// help takes the next step for the best candidate, and notes what the keeper waits for.
func (k *Keeper) help(ctx context.Context, out *Outcome) error {
	if k.hasQuorum() {
		out.Reason = "enough nodes respond, but the keeper could not verify the service's history"
		return k.options.forgetOffers() // it may commit more than they have
	}
	err := k.clock.checkAge(k.options.now(), k.maxProofAge(out.Poll.State))
	if err != nil {
		return err
	}
	out.Reason = "the service is down, and the keeper waits for a recovery to start"
	candidates, refused := k.candidates(ctx, out)
	seen, err := k.noteOffers(out.Poll.State, candidates)
	if err != nil {
		return err
	}
	if len(candidates) == 0 {
		return seen.explain(out, refused)
	}
	if !k.clock.hasWaited(k.options.now(), k.settings.Wait) {
		out.Reason = fmt.Sprintf("the keeper waits until the service has been down for %s", k.settings.Wait)
		return nil
	}
	if seen != nil {
		candidates, err = seen.choose(out, candidates)
		if len(candidates) == 0 {
			return err
		}
	}
	var failures error
	for _, c := range candidates {
		out.Address = c.client.URL()
		waitsFor, err := k.step(ctx, c, out.Poll.State)
		if err == nil {
			out.Reason = fmt.Sprintf("in the recovery %s, %s", words.ShortID(c.key), waitsFor)
			return nil
		}
		out.Reason = "the last step in the recovery has failed, and the keeper tries again"
		failures = errors.Join(failures, err)
	}
	return failures
}

// maxProofAge returns the setting, unless that is the default for virtual nodes and the service has since moved to hardware.
func (k *Keeper) maxProofAge(state *monitor.State) time.Duration {
	isVirtualDefault := !k.settings.Hardware && k.settings.MaxProofAge == VirtualMaxProofAge
	if isVirtualDefault && k.isOnHardware(state) {
		return DefaultMaxProofAge
	}
	return k.settings.MaxProofAge
}

// candidates returns those that pass, in the order that all keepers prefer, and the failures of the others.
func (k *Keeper) candidates(ctx context.Context, out *Outcome) ([]approved, error) {
	var passed []approved
	var failed []failedNode
	for _, n := range k.nodes {
		if n.trusted || slices.Contains(out.Poll.Verified.Previous, n.key) {
			continue // it resumes, or has outlived its service
		}
		out.Address = n.client.URL()
		c, err := k.check(ctx, n, out.Poll.State)
		switch {
		case errors.Is(err, errNotVouched), errors.Is(err, errBackup):
			out.Reason = err.Error()
		case err != nil:
			failed = append(failed, failedNode{n, err})
		default:
			passed = append(passed, c)
		}
	}
	slices.SortStableFunc(passed, preference)
	slices.SortStableFunc(failed, longestFirst)
	if len(passed) == 0 && len(failed) > 0 {
		out.Address = failed[0].client.URL()
	}
	var failures error
	for _, f := range failed {
		failures = errors.Join(failures, f.err)
	}
	return passed, failures
}

type failedNode struct {
	*node
	err error
}

// longestFirst orders failures. The member is told the first refusal, and that of a host who lags would hide why
// the others fail. The lengths are only claims here.
func longestFirst(a, b failedNode) int {
	claimed := func(f failedNode) synod.SeqNo {
		if len(f.history) == 0 {
			return 0
		}
		return f.history[0].Previous.Last.SeqNo
	}
	return cmp.Compare(claimed(b), claimed(a))
}

// preference puts an open service first, because other keepers may have signed it, and then the longest ledger.
func preference(a, b approved) int {
	rank := func(c approved) int {
		if c.status == tables.ServiceOpen {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), b.last.Compare(a.last), cmp.Compare(a.key, b.key))
}

// stepRequestsMax bounds a step's time. Each request has the keeper's whole timeout, since a step makes up to
// thirty, and would otherwise never end over a slow link.
const stepRequestsMax = 30

// step does what a candidate needs now, unless the member has done it.
func (k *Keeper) step(ctx context.Context, c approved, state *monitor.State) (waitsFor string, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepRequestsMax*k.settings.Timeout)
	defer cancel()
	progress, err := c.client.Recovery(ctx)
	if err != nil {
		return "", err
	}
	member := client.NewMember(c.client, k.signer)
	next := candidate.ProgressOf(progress).Next(member.ID())
	waitsFor = "the keeper has sent the member's share, if there is one, and waits for the service to open"
	switch next {
	case recovery.StepVote:
		waitsFor = "the keeper has voted to open the service, and waits for other votes"
		err = candidate.VoteToOpen(ctx, c.client, member, c.approval, false)
	case recovery.StepShare:
		err = k.releaseShare(ctx, c, member)
	case recovery.StepSign:
		waitsFor = "the keeper has signed the recovery, and waits for other signatures"
		err = checkHistory(ctx, c.client, state.Verified.Root)
		if err == nil && c.changed {
			err = k.checkVotes(ctx, c, state)
		}
		if err == nil {
			err = k.sign(ctx, c.client, state)
		}
	case recovery.StepWait:
	}
	switch {
	case synod.HasStatus(err, http.StatusForbidden) && next != recovery.StepSign:
		return "the service accepts no vote or share from the keeper now", nil // usually, those of the others were enough
	case errors.Is(err, candidate.ErrRejected):
		err = refuse(delegation.RemedyApprove, "%v", err)
	case synod.HasStatus(err, http.StatusUnauthorized):
		err = refuse(delegation.RemedyApprove, "the recovering service refuses the keeper's key, which the member has revoked or replaced")
	}
	return waitsFor, err
}

func (k *Keeper) releaseShare(ctx context.Context, c approved, member *client.Member) error {
	err := checkEncryptionKey(ctx, c.client, member.ID(), k.encryptionKey)
	if err != nil {
		return err
	}
	_, err = candidate.ReleaseShare(ctx, c.client, member, k.encryptionKey, c.approval)
	if errors.As(err, new(*report.UnverifiedError)) {
		return refuse(delegation.RemedyApprove, "%v", err)
	}
	return err
}
