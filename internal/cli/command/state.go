package command

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptrace"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/member/changes"
	"synod/internal/member/state"
	"synod/internal/trust/evidence"
)

// stateTimeout bounds a check that can only warn.
const stateTimeout = 5 * time.Second

// Conflict returns how the service contradicts the trusted state, or nil.
func (n *Conn) Conflict() *state.ConflictError { return n.conflict }

// followed returns the policy that has accepted the service's key, or nil.
func (n *Conn) followed() *evidence.Policy {
	if n.Policy == "" {
		return nil
	}
	return n.policy
}

// mayRefuse is false for a pin, which is the user's own choice, and for the recovery commands, which are the way back.
func (n *Conn) mayRefuse() bool {
	return n.ServiceCert == "" && !n.ReportsConflict && n.command.Flags().Lookup("policy").Annotations[ownPolicy] == nil
}

// checkState compares the service with the trusted state, and then advances that. It refuses only on a member's
// machine, because nobody else can accept a loss. The command must send its requests with the returned context.
func (n *Conn) checkState(ctx context.Context, cl *client.Client) (context.Context, error) {
	dir := n.env.State()
	err := n.followState(ctx, cl)
	conflict, contradicts := errors.AsType[*state.ConflictError](err)
	switch {
	case !n.mayRefuse() || errors.Is(err, state.ErrNoHistory):
	case contradicts && conflict.OfMember:
		return nil, hint.Add(Unverified(conflict), conflict.Advice())
	case errors.Is(err, state.ErrUnchecked) && dir.HasRecord(cl, n.followed()):
		return nil, err // or a host would break just these requests
	}
	unanswered := errors.Is(err, state.ErrUnchecked) || (contradicts && conflict.Unanswered && !n.ReportsConflict)
	if !unanswered {
		n.warnOfState(err)
		return ctx, nil
	}
	if contradicts {
		n.conflict = conflict
		err = fmt.Errorf("%w: %s", conflict, conflict.Advice())
	} else if !dir.HasSeen(cl, n.followed()) {
		return ctx, nil
	}
	// If the node is down, the command's own request says so. If it responds to that, the host may be hiding a rollback.
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotFirstResponseByte: func() { n.warnOfFailure(err) }}), nil
}

func (n *Conn) followState(ctx context.Context, cl *client.Client) error {
	if !n.mayRefuse() {
		limited, cancel := context.WithTimeout(ctx, stateTimeout)
		defer cancel()
		ctx = limited
	}
	visit, err := n.env.State().Check(ctx, cl, n.followed())
	if err == nil {
		_ = visit.Advance(ctx) // a command that only reads needs no directory, and the others warn at their end
	}
	return err
}

// WarnOfConflict tells a member if the service contradicts the trusted state, and leaves that as it is.
func (n *Conn) WarnOfConflict(ctx context.Context, cl *client.Client, policy *evidence.Policy) {
	dir := n.env.State()
	if !dir.HasRecord(cl, policy) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	_, err := dir.Check(ctx, cl, policy)
	n.warnOfState(err)
}

// warnOfState warns of a conflict once, however often the command connects.
func (n *Conn) warnOfState(err error) {
	conflict, contradicts := errors.AsType[*state.ConflictError](err)
	switch {
	case err == nil || n.conflict != nil:
	case contradicts:
		n.conflict = conflict
		if !n.ReportsConflict {
			Warn(n.env, "%s: %s", conflict, conflict.Advice())
		}
	case errors.Is(err, state.ErrUnchecked):
		n.warnOfFailure(err)
	default:
		n.warnOfFailure(fmt.Errorf("%w: %w", state.ErrUnchecked, err))
	}
}

// warnOfFailure may be called by the goroutines of several requests.
func (n *Conn) warnOfFailure(err error) {
	n.failureWarning.Do(func() { Warn(n.env, "%s", err) })
}

// saveAnchor ends a member's command.
func (n *Conn) saveAnchor(ctx context.Context, cl *client.Client) {
	if n.conflict != nil {
		return
	}
	err := changes.Refresh(ctx, n.env.State(), cl)
	if err != nil {
		Warn(n.env, "%s", state.NotSaved(err))
	}
}

// EntryStateFile returns the file in which synod entry remembers the ledger with a key.
func EntryStateFile(env *Env, key string) string { return env.State().Path("entry", key+".json") }
