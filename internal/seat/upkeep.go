package seat

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
)

// whileSeated is the rest of a round in which the seat has the host's node.
func (h *host) whileSeated(ctx context.Context, cl *client.Client, view *seats.View, seat seats.Seat) (outcome, error) {
	switch view.StateOf(seat) {
	case seats.Leaving, seats.Empty:
		return busy("waiting until the node %s has left consensus", short(seat.NodeID)), nil
	case seats.Joining, seats.Silent:
		if !h.node.voted && h.stopIfStranded(ctx) {
			return busy("looking for another node to join through"), nil
		}
		if view.Stalled[seat.NodeID] {
			return calm("the node %s responds to the primary, but stores no new entries: check this host's disk", short(seat.NodeID)), nil
		}
		return outcome{fmt.Sprintf("waiting until the node %s votes: the other nodes must reach its address for nodes", short(seat.NodeID)), 2 * busyPause}, nil
	case seats.Voting:
	}
	h.node.voted = true
	h.state.Voted = true
	h.restart = 0
	delete(h.failures, h.node.code)
	err := h.save()
	if err != nil {
		return outcome{}, err
	}
	h.callJobs(ctx)
	h.renewTrust(ctx, cl)
	// A directory that cannot be removed, for example, must not keep the host from renewals and upgrades.
	untidy := h.tidy(ctx, cl)
	err = h.renewCertificate(ctx, cl, seat.NodeID)
	if err != nil {
		return outcome{}, errors.Join(err, untidy)
	}
	out, err := h.changeCode(ctx, cl, view, seat)
	return out, errors.Join(err, untidy)
}

// readRules reads what members allow.
func (h *host) readRules(ctx context.Context, cl *client.Client) error {
	var policy attest.Policy
	err := cl.Governance(ctx, govwire.ResourceJoinPolicy, &policy)
	if err != nil {
		return fmt.Errorf("read the join policy: %w", err)
	}
	info, err := govwire.ReadInfo(ctx, cl.Governance)
	if err != nil {
		return fmt.Errorf("read the service's configuration: %w", err)
	}
	h.state.Allowed = policy.Virtual.HostData
	h.state.NodeDays = info.Limits().NodeCertificateDays
	h.state.ServiceDays = info.Limits().ServiceCertificateDays
	return nil
}

// tidy deletes the records of nodes that have left, and the files of this host's earlier nodes. Those stay until
// the new node has the whole ledger, because they may be the only copy of a part.
func (h *host) tidy(ctx context.Context, cl *client.Client) error {
	ctx, cancel := untilSilent(ctx, stepTimeout)
	defer cancel()
	var removable nodewire.Nodes
	_, err := cl.Get(ctx, "/node/network/removable_nodes", &removable)
	if err != nil {
		return err
	}
	for _, n := range removable.Nodes {
		// Another host may be faster, and a record that stays does no harm.
		_, _ = cl.Do(ctx, client.Request{Method: http.MethodDelete, Path: "/node/network/nodes/" + n.NodeID})
	}
	own, err := h.dialOwn()
	if err != nil {
		return err
	}
	defer own.Close()
	err = h.setAside(ctx, own)
	if err != nil {
		return err
	}
	var state nodewire.NodeState
	_, err = own.Get(ctx, "/node/state", &state)
	if err != nil || state.LedgerFirstSeqno != 1 {
		return err
	}
	return h.removeOtherHomes()
}

// renewCertificate renews the node's certificate when a third of its life is left, or if it has not begun
// because the clock was ahead when it was made.
func (h *host) renewCertificate(ctx context.Context, cl *client.Client, id synod.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	var record struct {
		Certificate string `json:"certificate"`
	}
	err := cl.Governance(ctx, "service/nodes/"+string(id), &record)
	if err != nil {
		return err
	}
	cert, err := identity.ParseCertPEM([]byte(record.Certificate))
	if err != nil {
		return fmt.Errorf("the node's certificate: %w", err)
	}
	begun := !time.Now().Before(cert.NotBefore)
	if begun && time.Until(cert.NotAfter) > cert.NotAfter.Sub(cert.NotBefore)/3 {
		return nil
	}
	err = h.act(ctx, cl, "set_node_certificate_validity", h.certifying(id))
	if err == nil {
		h.say(ctx, slog.LevelInfo, "renewed the node's certificate")
	}
	return err
}

// changeCode vacates the seat if the host has other code that members allow. The next rounds replace the node.
func (h *host) changeCode(ctx context.Context, cl *client.Client, view *seats.View, seat seats.Seat) (outcome, error) {
	votes := fmt.Sprintf("the node %s votes in the seat %s", short(seat.NodeID), seat.Name)
	code, err := h.nextCode()
	if err != nil {
		return outcome{}, err
	}
	if code == h.node.code || !slices.Contains(h.state.Allowed, code) {
		return calm("%s", votes), nil
	}
	var others []synod.NodeID
	for _, other := range view.Seats {
		if view.StateOf(other) != seats.Voting {
			return calm("%s, and moves to the code %s once the seat %s votes too", votes, words.ShortID(code), other.Name), nil
		}
		if other.Name != seat.Name {
			others = append(others, other.NodeID)
		}
	}
	if len(view.Voters) < 2 {
		return calm("%s, and cannot move to the code %s, because it is the only voter", votes, words.ShortID(code)), nil
	}
	err = h.vacate(ctx, cl, seat, others)
	return busy("vacated the seat, to move to the code %s", words.ShortID(code)), err
}
