package seats

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// State says what a seat's node does.
type State string

// The states of a seat.
const (
	Voting  State = "voting"
	Joining State = "joining" // its node is trusted, but does not vote yet
	Silent  State = "silent"  // its node is trusted, but does not respond to the primary, or stores nothing
	Leaving State = "leaving" // its node is retired, but consensus has not dropped it yet
	Empty   State = "empty"
)

// View is the seats of a service, with what its primary knows of consensus.
type View struct {
	Seats   []Seat
	Primary synod.NodeID
	// WritesWait is nil unless too few of the intended nodes vote.
	WritesWait *nodewire.WritesWait
	// Voters has the nodes that count for the quorum, sorted. It includes those without a seat.
	Voters []synod.NodeID
	// Heard has the nodes that respond to the primary, and store what they get. The primary can be one of them.
	Heard map[synod.NodeID]bool
	// Stalled has the nodes that respond, but store nothing.
	Stalled map[synod.NodeID]bool
}

// Observe asks a node for the seats, and its primary for the rest.
func Observe(ctx context.Context, cl *client.Client) (*View, error) {
	all, err := List(ctx, cl)
	if err != nil {
		return nil, err
	}
	details, err := askPrimary(ctx, cl)
	if err != nil {
		return nil, err
	}
	v := &View{Seats: all, Primary: synod.NodeID(details.PrimaryID)}
	v.Heard = map[synod.NodeID]bool{}
	v.Stalled = map[synod.NodeID]bool{}
	for _, id := range slices.AppendSeq([]string{string(v.Primary)}, maps.Keys(details.Acks)) {
		switch {
		case details.Healthy(id):
			v.Heard[synod.NodeID(id)] = true
		case details.Responds(id):
			v.Stalled[synod.NodeID(id)] = true
		}
	}
	for _, config := range details.Configs {
		for id := range config.Nodes {
			v.Voters = append(v.Voters, synod.NodeID(id))
		}
	}
	v.WritesWait = details.WritesWait
	slices.Sort(v.Voters)
	v.Voters = slices.Compact(v.Voters)
	return v, nil
}

const leader = "Leader"

// askPrimary returns the primary's state in consensus. No other node knows who responds to it.
func askPrimary(ctx context.Context, cl *client.Client) (*nodewire.ConsensusDetails, error) {
	primary, details, err := ReachPrimary(ctx, cl)
	if err == nil && primary != cl {
		primary.Close()
	}
	return details, err
}

// ReachPrimary is askPrimary, with a client for further requests. That is cl, or a new one that the caller closes.
func ReachPrimary(ctx context.Context, cl *client.Client) (*client.Client, *nodewire.ConsensusDetails, error) {
	var own nodewire.Consensus
	_, err := cl.Get(ctx, "/node/consensus", &own)
	if err != nil {
		return nil, nil, err
	}
	if own.Details.LeadershipState == leader {
		return cl, &own.Details, nil
	}
	var primary nodewire.NodeInfo
	_, err = cl.Get(ctx, "/node/network/nodes/primary", &primary)
	if err != nil {
		return nil, nil, fmt.Errorf("find the primary: %w", err)
	}
	failure := errors.New("the primary has no address")
	for _, name := range slices.Sorted(maps.Keys(primary.RPCInterfaces)) {
		reached, details, err := askPublished(ctx, primary.RPCInterfaces[name].PublishedAddress, cl.ServiceCertificate())
		if err == nil {
			return reached, details, nil
		}
		failure = err
	}
	return nil, nil, fmt.Errorf("ask the primary: %w", failure)
}

// hairpinWait is the time after which a silent address may be this machine's own behind NAT.
const hairpinWait = 2 * time.Second

// askPublished is askLeader for a published address, which may work only from other machines.
func askPublished(ctx context.Context, address string, service []byte) (*client.Client, *nodewire.ConsensusDetails, error) {
	local := LocalURLOf(address)
	if local == "" {
		return askLeader(ctx, URLOf(address), service)
	}
	for _, url := range []string{URLOf(address), local} {
		brief, cancel := context.WithTimeout(ctx, hairpinWait)
		cl, details, err := askLeader(brief, url, service)
		cancel()
		if err == nil {
			return cl, details, nil
		}
	}
	return askLeader(ctx, URLOf(address), service) // the link may just be slow
}

func askLeader(ctx context.Context, url string, service []byte) (*client.Client, *nodewire.ConsensusDetails, error) {
	cl, err := client.Dial(url, client.WithServiceCertificate(service), client.WithExpiredCertificates(), client.WithRetries(0))
	if err != nil {
		return nil, nil, err
	}
	var out nodewire.Consensus
	_, err = cl.Get(ctx, "/node/consensus", &out)
	if err == nil && out.Details.LeadershipState != leader {
		err = errors.New("it has just handed over")
	}
	if err != nil {
		cl.Close()
		return nil, nil, err
	}
	return cl, &out.Details, nil
}

// StateOf returns the state of one of the view's seats.
func (v *View) StateOf(s Seat) State {
	switch {
	case s.NodeStatus == "":
		return Empty
	case s.NodeStatus != tables.NodeTrusted:
		return Leaving
	case !v.Heard[s.NodeID]:
		return Silent
	case slices.Contains(v.Voters, s.NodeID):
		return Voting
	}
	return Joining
}
