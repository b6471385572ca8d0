package recoverycmd

import (
	"context"
	"errors"
	"net/http"
	"time"

	"synod"
	"synod/internal/cli/command"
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
	return "waiting for the host at " + e.url + " to offer the backup: the service there is open, and no new restore. " +
		"If it is the restored service after all, repeat the command without --replace-original"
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
	record, err := a.recordsOf(a.signers[0]).Record(ctx, key)
	if err != nil {
		return err
	}
	signed := candidate.SignaturesOf(messages, key, time.Now())
	isUnsigned := !signed.ByMembers && !signed.ByKeepers
	isLate := signed.ByMembers && record == nil && a.lost != key
	if !isUnsigned && !isLate && !signed.Lately {
		return waitsForRestore{a.conn.URL}
	}
	// A second restore may follow such a recovery at once.
	all, err := seats.List(ctx, a.client)
	if err == nil && len(all) > 0 && a.mayWait(a.attempt.reached, offerTime) {
		return errMayOffer
	}
	return err
}
