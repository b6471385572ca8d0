package seat

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/words"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
)

// whileServing is the rest of a round in which the service has a quorum.
func (h *host) whileServing(ctx context.Context, service *peer) (outcome, error) {
	if service.lacksFloor {
		err := h.trustRestored(ctx, service)
		if err != nil {
			return outcome{}, err
		}
	}
	h.follow(service)
	view, err := h.observe(ctx, service.Client)
	if err != nil {
		return outcome{}, err
	}
	h.stopIfOfAnother(service)
	seat, has := seats.OfHost(view.Seats, h.id())
	if h.node != nil {
		h.stopIfLeft(view, seat)
	}
	switch {
	case !has:
		return calm("host %s has no seat: members give it one with synod seat add, if this is the key of a host", h.id()), nil
	case h.node == nil:
		return h.replace(ctx, service, view, seat)
	case seat.NodeID != "" && seat.NodeID == h.node.home.nodeID():
		h.node.seated = true
		return h.whileSeated(ctx, service.Client, view, seat)
	}
	return h.whilePending(ctx, service, view, seat)
}

// stopIfOfAnother stops a node of another service, such as the host's offer, because the trusted service has a quorum.
func (h *host) stopIfOfAnother(service *peer) {
	if h.node != nil && h.node.serviceKey() != service.key {
		h.stopNode("it is not of the service that members have signed")
	}
}

// follow moves on to the key of a service whose succession members have signed.
func (h *host) follow(service *peer) {
	if service.key == h.state.Service {
		return
	}
	replaced := slices.Concat(h.state.Replaced, service.replaces, []string{h.state.Service})
	slices.Sort(replaced)
	h.state.Replaced = slices.Compact(replaced)
	h.state.Service = service.key
	h.state.Commit.keepUpTo(service.lastKept)
	h.state.renewed = time.Time{}
}

// observe reads the seats, and saves what an offer will need.
func (h *host) observe(ctx context.Context, cl *client.Client) (*seats.View, error) {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	view, err := seats.Observe(ctx, cl)
	if err != nil {
		return nil, err
	}
	err = h.readRules(ctx, cl)
	if err != nil {
		return nil, err
	}
	seat, _ := seats.OfHost(view.Seats, h.id())
	h.state.Seat = seat.Name
	h.state.Seats = view.Seats
	return view, h.save()
}

// stopIfLeft stops a node that consensus has dropped, at the wish of its host or of members.
func (h *host) stopIfLeft(view *seats.View, seat seats.Seat) {
	id := h.node.home.nodeID()
	inSeat := seat.NodeID == id && seat.NodeStatus != ""
	wasInSeat := seat.NodeID == id || h.node.voted || seat.Name == ""
	if id != "" && wasInSeat && !inSeat && !slices.Contains(view.Voters, id) {
		h.stopNode("it has left the service")
	}
}

// replace starts a node. The seat's last node must be retired first, because the service refuses a second one at
// its address.
func (h *host) replace(ctx context.Context, service *peer, view *seats.View, seat seats.Seat) (outcome, error) {
	d, err := h.readDisk()
	if err != nil {
		return outcome{}, err
	}
	isForeign := seat.NodeID != "" && !d.hasRun(seat.NodeID)
	if isForeign && slices.Contains(view.Voters, seat.NodeID) {
		// Another disk has had the seat's vote since, so this one may lack commits that the seat has confirmed.
		h.state.Voted = false
		err = h.save()
	}
	if err != nil {
		return outcome{}, err
	}
	// Two copies of this program would otherwise retire each other's nodes for ever.
	if isForeign && seat.NodeStatus == tables.NodeTrusted && view.Heard[seat.NodeID] {
		return outcome{fmt.Sprintf("the seat's node %s still runs, at %s: waiting until it stops", short(seat.NodeID), seat.Address), time.Second}, nil
	}
	h.explainRefusal(ctx, service.Client, d)
	code, err := h.nextCode()
	if err != nil {
		return outcome{}, err
	}
	if code != "" && !slices.Contains(h.state.Allowed, code) {
		return calm("members have not allowed the node's binary, whose SHA-256 is %s: install an allowed release, or ask them to vote for add_virtual_host_data", code), nil
	}
	err = h.activate(ctx, service.Client)
	if err != nil {
		return outcome{}, err
	}
	err = h.vacate(ctx, service.Client, seat, nil)
	if err != nil {
		return outcome{}, err
	}
	return h.join(ctx, service, d)
}

// vacate retires the seat's node, if it is trusted. The service refuses if one of the others has left.
func (h *host) vacate(ctx context.Context, cl *client.Client, seat seats.Seat, others []synod.NodeID) error {
	if seat.NodeStatus != tables.NodeTrusted {
		return nil
	}
	return h.act(ctx, cl, "vacate_seat", map[string]any{"seat": seat.Name, "node_id": seat.NodeID, "others": others})
}

// join starts a node with the files that it need not fetch.
func (h *host) join(ctx context.Context, service *peer, d *disk) (outcome, error) {
	reused, err := h.reusable(ctx, service, d)
	if err != nil {
		return outcome{}, err
	}
	dir, err := h.newHome(d, func(dir home) error { return reused.linkInto(ctx, dir) })
	if err != nil {
		return outcome{}, err
	}
	command := map[string]any{"type": "Join", "join": map[string]any{
		"target_rpc_address": strings.TrimSuffix(strings.TrimPrefix(service.URL(), "https://"), "/"), "fetch_recent_snapshot": reused.snapshot == "",
	}}
	err = h.startNode(dir, command, map[string][]byte{ServiceCertificateFile: service.ServiceCertificate()})
	if err != nil {
		return outcome{}, err
	}
	h.node.target = service.URL()
	return busy("started a node that joins through %s, with %s", service.URL(), reused), nil
}

// whilePending fills the seat once the old node has left consensus, and the new one has passed the join policy.
func (h *host) whilePending(ctx context.Context, service *peer, view *seats.View, seat seats.Seat) (outcome, error) {
	id := h.node.home.nodeID()
	switch {
	case h.stopIfStranded(ctx):
		return busy("looking for another node to join through"), nil
	case seat.NodeStatus == tables.NodeTrusted:
		h.stopNode("another node has the seat")
		return busy("the seat has the node %s", short(seat.NodeID)), nil
	case view.StateOf(seat) == seats.Leaving:
		return busy("waiting until the old node %s has left consensus", short(seat.NodeID)), nil
	case id == "" || !isKnown(ctx, service.Client, id):
		return busy("waiting until the new node has asked to join"), nil
	}
	err := h.fillSeat(ctx, service.Client, id)
	return busy("filled the seat %s with the node %s", seat.Name, short(id)), err
}

func isKnown(ctx context.Context, cl *client.Client, id synod.NodeID) bool {
	ctx, cancel := untilSilent(ctx, silenceMax)
	defer cancel()
	_, err := cl.Get(ctx, "/node/network/nodes/"+string(id), nil)
	return err == nil
}

// strandedAfter is the time after a node's start from which the host looks whether its target is still there.
const strandedAfter = 5 * time.Second

// stopIfStranded stops a node that has not joined, and whose target stays away. It would ask that one address for ever.
func (h *host) stopIfStranded(ctx context.Context) bool {
	if h.node.target == "" || time.Since(h.node.started) < strandedAfter {
		return false
	}
	for _, url := range []string{h.OwnURL, h.node.target} {
		p, err := reach(ctx, url) // a node has the service's certificate only once it has joined
		if err != nil {
			continue
		}
		p.Close()
		if p.key == h.state.Service {
			h.node.strandedSince = time.Time{}
			return false
		}
	}
	if h.node.strandedSince.IsZero() {
		h.node.strandedSince = time.Now()
	}
	if time.Since(h.node.strandedSince) < joinPatience || h.node.isFetching() {
		return false
	}
	h.stopNode("the node through which it joins is gone")
	return true
}

func short(id synod.NodeID) string { return words.ShortID(string(id)) }
