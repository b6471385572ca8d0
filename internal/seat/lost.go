package seat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// lostPause is the pause between two rounds while the service has no quorum.
const lostPause = time.Second

func lost(format string, a ...any) outcome { return outcome{fmt.Sprintf(format, a...), lostPause} }

// whileLost is the rest of a round in which no node has a quorum.
func (h *host) whileLost(ctx context.Context, found *survey) (outcome, error) {
	if h.lostSince.IsZero() {
		h.lostSince = time.Now()
	}
	if h.node != nil {
		_, previous := h.node.home.certificate(previousCertificateFile)
		if previous != "" && h.node.serviceKey() != h.state.Service {
			return h.offer(ctx)
		}
		why := h.reasonToGiveUp(ctx, found)
		if why == "" {
			return lost("the node has no quorum, and waits for the others"), nil
		}
		h.stopNode(why)
	}
	if time.Since(h.lostSince) < h.OfferAfter {
		return lost("looking for a node with a quorum"), nil
	}
	if !h.state.Voted {
		return lost("no node has a quorum, and this host has no ledger to offer: %v", found.failure), nil
	}
	return h.recover(ctx)
}

// reasonToGiveUp returns why the running node should make room for an offer, or "". Only another host's offer
// shows that its node has ended: a node that is merely cut off may bring the quorum back.
func (h *host) reasonToGiveUp(ctx context.Context, found *survey) string {
	isFounder := h.node.target == ""
	if h.node.serviceKey() != h.state.Service {
		return "it is not of the service in the trust file"
	}
	isJoining := !h.node.seated && !isFounder
	if isJoining && !h.keepsJoining() {
		return "the service that it was to join has no quorum"
	}
	offers := h.offersOfOthers(ctx, found)
	if len(offers) == 0 {
		return ""
	}
	if isJoining { // the recovery may need this host's offer, and must not wait for a download
		return fmt.Sprintf("the service that it was to join has no quorum, and the seat %s offers its ledger", offers[0].Seat)
	}
	if h.isQuorumGone(ctx, offers) {
		return "so many hosts offer their ledgers that the quorum cannot return"
	}
	if time.Since(h.lostSince) >= h.GiveUpAfter {
		return fmt.Sprintf("it has had no quorum for %s, and the seat %s offers its ledger", h.GiveUpAfter, offers[0].Seat)
	}
	return ""
}

// fetchPatience bounds how long a download delays the host's offer, which the other hosts may be waiting for.
const fetchPatience = 2 * time.Minute

// keepsJoining reports whether the outage is still too short to stop a node that joins.
func (h *host) keepsJoining() bool {
	lasted := time.Since(h.lostSince)
	return lasted < joinPatience || lasted < fetchPatience && h.node.isFetching()
}

// offersOfOthers asks all peers at once, or one that hangs would use up the time of the others.
func (h *host) offersOfOthers(ctx context.Context, found *survey) []*seats.Offer {
	ctx, cancel := context.WithTimeout(ctx, strangerMax)
	defer cancel()
	offers := make([]*seats.Offer, len(found.peers))
	var asking sync.WaitGroup
	for i, p := range found.peers {
		if h.state.hasTrusted(p.key) {
			continue
		}
		// Goroutine: ends with ctx.
		asking.Go(func() {
			ctx, cancel := untilSilent(ctx, silenceMax)
			defer cancel()
			offers[i], _ = seats.OfferAt(ctx, p.Client, h.state.Seats) // the next round asks again
		})
	}
	asking.Wait()
	return slices.DeleteFunc(offers, func(o *seats.Offer) bool { return o == nil || o.Seat == h.state.Seat })
}

// isQuorumGone reports whether half of the node's voters are those of hosts who offer this service's ledger.
func (h *host) isQuorumGone(ctx context.Context, offers []*seats.Offer) bool {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	own, err := h.dialOwn()
	if err != nil {
		return false
	}
	defer own.Close()
	var voters map[synod.NodeID]nodewire.Voter
	_, err = own.Get(ctx, "/node/config", &voters)
	if err != nil {
		return false
	}
	// The host's own list is some seconds older than the outage, and may lack a voter.
	all, err := seats.List(ctx, own)
	if err != nil {
		return false
	}
	gone := 0
	for _, s := range all {
		_, votes := voters[s.NodeID]
		offered := slices.ContainsFunc(offers, func(o *seats.Offer) bool { return o.Seat == s.Name && o.Lost == h.state.Service })
		if votes && offered {
			gone++
		}
	}
	return gone > 0 && gone*2 >= len(voters)
}

// recover starts a node on the newest ledger of this host. It works on hard links, so an offer loses nothing.
func (h *host) recover(ctx context.Context) (outcome, error) {
	d, err := h.readDisk()
	if err != nil {
		return outcome{}, err
	}
	if d.best == nil {
		return outcome{}, errors.New("no node has a quorum, and no ledger on this disk has a signature")
	}
	previous := d.certificateOf(d.best.signer)
	if previous == nil {
		return outcome{}, fmt.Errorf("the ledger in %s is signed by the key %s, whose certificate is not on this disk", d.best.dir, d.best.signer)
	}
	dir, err := h.newHome(d, func(dir home) error {
		err := d.takeLedger(ctx, dir)
		if err != nil {
			return err
		}
		return d.takeSnapshot(ctx, dir, string(previous))
	})
	if err != nil {
		return outcome{}, fmt.Errorf("take over the ledger: %w", err)
	}
	err = h.startRecovery(dir, previous)
	return busy("no node has a quorum: started a recovery from this host's ledger, which ends at %s", d.best.last), err
}

// startRecovery starts a node on the files in a directory. previous is the certificate of the key that has signed them.
func (h *host) startRecovery(dir home, previous []byte) error {
	command := map[string]any{"type": "Recover", "recover": map[string]any{
		"previous_service_identity_file":            previousCertificateFile,
		"initial_service_certificate_validity_days": cmp.Or(h.state.ServiceDays, tables.DefaultServiceCertDays),
	}}
	return h.startNode(dir, command, map[string][]byte{previousCertificateFile: previous})
}

// offer gives the recovering node the seat, without which it cannot open, and then vouches for it.
func (h *host) offer(ctx context.Context) (outcome, error) {
	id, key := h.node.home.nodeID(), h.node.serviceKey()
	offered := lost("offering this host's ledger as the recovery %s: keepers or members decide", words.ShortID(key))
	if h.node.backup != "" {
		offered = lost("offering the backup as the recovery %s: members decide", words.ShortID(key))
	}
	if h.node.vouched {
		return offered, nil
	}
	reading := busy("the recovering node reads the ledger")
	if id == "" || key == "" {
		return reading, nil
	}
	own, err := h.dialOwn()
	if err != nil {
		return outcome{}, err
	}
	defer own.Close()
	if !servesGovernance(ctx, own) {
		return reading, nil
	}
	if h.state.Seat == "" {
		return h.learnSeat(ctx, own)
	}
	err = h.seatRecovery(ctx, own, id)
	if err != nil {
		return outcome{}, err
	}
	due := seats.HostStatements
	if h.node.backup != "" {
		due = seats.BackupStatements
	}
	statements, err := due(ctx, own, h.Host.Certificate)
	if err != nil {
		return outcome{}, err
	}
	for _, statement := range statements {
		err = h.publish(ctx, own, statement)
		if err != nil {
			return outcome{}, err
		}
	}
	h.node.vouched = true
	return offered, nil
}

func servesGovernance(ctx context.Context, cl *client.Client) bool {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	_, err := cl.Get(ctx, "/node/ready/gov", nil)
	return err == nil
}

var errNoSeatInLedger = errors.New("this host has no seat in the ledger that it has recovered")

func (h *host) seatRecovery(ctx context.Context, own *client.Client, id synod.NodeID) error {
	all, err := seats.List(ctx, own)
	if err != nil {
		return err
	}
	seat, has := seats.OfHost(all, h.id())
	if !has {
		return errNoSeatInLedger
	}
	if seat.NodeID == id {
		return nil
	}
	return h.fillSeat(ctx, own, id)
}
