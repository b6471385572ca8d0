package recoverycmd

import (
	"context"
	"errors"
	"net/http"
	"time"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/consortium/signing"
	"synod/internal/member/candidate"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
)

// offerTime is how long a host may take to notice a backup, and to stop its node.
const offerTime = 10 * time.Second

var errMayOffer = errors.New("the service is open after a recovery: waiting briefly whether its host offers a backup")

// waitsForRestore ends a round in which the original service still runs at the address.
type waitsForRestore struct{ url string }

func (e waitsForRestore) Error() string {
	return "waiting for the host at " + e.url + " to offer the backup: the service there is open, and has no restore that you have yet to approve. " +
		"If it is the restored service already, repeat the command without --replace-original"
}
func (waitsForRestore) Unwrap() error { return command.ErrUndecided }
func (waitsForRestore) Hint() string {
	return "check that --url is the address of the host that has the backup, and read that host's log"
}

// awaitRestore is for --replace-original. The original runs at the address until its host has noticed the backup, and
// the command must not report that as its success.
func (a *approveCommand) awaitRestore(ctx context.Context) error {
	if !a.replaceOriginal || a.attempt.isRestore {
		return nil
	}
	network, err := a.client.Network(ctx)
	if err != nil {
		return err
	}
	status := tables.ServiceStatus(network.ServiceStatus)
	if status != tables.ServiceRecovering && status != tables.ServiceWaitingForRecoveryShares {
		err = a.checkOpenIsRestore(ctx)
	}
	a.attempt.isRestore = err == nil
	return err
}

// checkOpenIsRestore tells a member who comes late, or repeats the command, from one who has met an earlier recovery.
func (a *approveCommand) checkOpenIsRestore(ctx context.Context) error {
	_, err := a.client.Recovery(ctx)
	if synod.HasStatus(err, http.StatusNotFound) {
		return waitsForRestore{a.conn.URL}
	}
	if err != nil {
		return err
	}
	messages, err := candidate.Messages(ctx, a.client)
	if err != nil {
		return err
	}
	key := a.attempt.result.ServiceKey
	signed := candidate.SignaturesOf(messages, key, time.Now())
	isDue := false
	for _, signer := range a.signers {
		m := a.recordsOf(signer)
		isUnfinished, err := m.IsNoted(ctx, key)
		if err != nil {
			return err
		}
		record, err := m.Record(ctx, key)
		if err != nil {
			return err
		}
		isDue = isDue || a.hasYetToApprove(signed, record, isUnfinished)
	}
	if !isDue {
		return waitsForRestore{a.conn.URL}
	}
	// A second restore may follow such a recovery at once.
	all, err := seats.List(ctx, a.client)
	if err == nil && len(all) > 0 && a.mayWait(a.attempt.reached, offerTime) {
		return errMayOffer
	}
	return err
}

// hasYetToApprove is for one member, whose record of the open service may be nil.
func (a *approveCommand) hasYetToApprove(signed candidate.Signatures, record *signing.Record, isUnfinished bool) bool {
	isUnsigned := !signed.ByMembers && !signed.ByKeepers
	hasSigned := record != nil && len(record.Successions) > 0
	isLate := signed.ByMembers && record == nil && a.lost != a.attempt.result.ServiceKey || signed.Lately && !hasSigned
	isRepeated := isUnfinished && signed.Lately
	return isUnsigned || isLate || isRepeated
}

// noteRestore saves that the member has signed a restore, but has not seen it complete. Only then does a repeated command
// take the open service for its restore, and not for the original of the next one.
func (a *approveCommand) noteRestore(ctx context.Context) error {
	if !a.replaceOriginal {
		return nil
	}
	var errs []error
	for _, signer := range a.signers {
		errs = append(errs, a.recordsOf(signer).Note(ctx, signing.Candidate{Key: a.attempt.result.ServiceKey}))
	}
	return errors.Join(errs...)
}

// waitsForHosts ends a round in which a restored service takes no writes, so that the original may still take them.
type waitsForHosts struct{}

func (waitsForHosts) Error() string {
	return "waiting for the other hosts to join the restored service. Until they do, it takes no writes, and the original may still take them"
}
func (waitsForHosts) Unwrap() error { return command.ErrUndecided }
func (waitsForHosts) Hint() string {
	return "read the logs of these hosts. If a host is gone for good, members remove its seat with synod seat remove"
}

// completeRestore waits until a majority of the seats have left the original.
func (a *approveCommand) completeRestore(ctx context.Context) error {
	if !a.replaceOriginal {
		return nil
	}
	all, err := seats.List(ctx, a.client)
	if err != nil {
		return err
	}
	if len(all) > 0 {
		view, err := seats.Observe(ctx, a.client)
		if err != nil || view.WritesWait != nil { // the primary may change as nodes join
			return waitsForHosts{}
		}
	}
	var errs []error
	for _, signer := range a.signers {
		errs = append(errs, a.recordsOf(signer).Forget(ctx, a.attempt.result.ServiceKey))
	}
	return errors.Join(errs...)
}
