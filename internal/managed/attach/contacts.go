package attach

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

const (
	// contactTimeout bounds the first requests to an address in a round.
	contactTimeout = 2 * time.Second
	// nodesMax and interfacesMax bound the addresses that other parties can make the server try.
	nodesMax      = 64
	interfacesMax = 4
)

// contacts knows the addresses of a service.
type contacts struct {
	named     []string // by the owner
	published []string // by the hosts, in the last list of nodes
	// proven have shown the service's certificate. An empty seat's address stays, because its host may offer a ledger there.
	proven []string

	certificate string                    // that the clients trust
	clients     map[string]*client.Client // by address
}

// contact is a node that has responded in this round.
type contact struct {
	*client.Client
	address   string
	nodeID    string
	consensus nodewire.ConsensusDetails
}

func (c *contact) leads() bool { return c.consensus.LeadershipState == "Leader" }

func addressesOf(nodes []model.NodeStatus) (addresses []string) {
	for _, n := range nodes {
		if n.Address != "" {
			addresses = append(addresses, n.Address)
		}
	}
	return addresses
}

// union keeps the order, so the owner's addresses are preferred.
func union(lists ...[]string) (all []string) {
	for _, address := range slices.Concat(lists...) {
		if !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

// urls returns the addresses at which a node of the service is expected.
func (c *contacts) urls() []string {
	urls := union(c.named, c.proven)
	for i, address := range urls {
		urls[i] = seats.URLOf(address)
	}
	return urls
}

func (c *contacts) close() {
	for _, cl := range c.clients {
		cl.Close()
	}
	c.clients = nil
}

// learn takes the published addresses of the trusted nodes, and reports whether there is a new one.
func (c *contacts) learn(nodes []nodewire.NodeInfo, all []seats.Seat) (isNew bool) {
	known := union(c.named, c.proven, c.published)
	c.published = nil
	for _, n := range nodes {
		names := slices.Sorted(maps.Keys(n.RPCInterfaces))
		for _, name := range names[:min(len(names), interfacesMax)] {
			address := n.RPCInterfaces[name].PublishedAddress
			if n.Status == tables.NodeTrusted && seats.URLOf(address) != "" {
				c.published = append(c.published, address)
				isNew = isNew || !slices.Contains(known, address)
			}
		}
	}
	c.proven = slices.DeleteFunc(c.proven, func(address string) bool {
		return !slices.Contains(c.published, address) && !slices.ContainsFunc(all, func(s seats.Seat) bool { return s.Address == address })
	})
	return isNew
}

// reach asks all addresses at once. It returns the nodes that have the certificate, the best informed one first.
func (c *contacts) reach(ctx context.Context, certificate string) []*contact {
	if certificate != c.certificate {
		c.close()
		c.certificate = certificate
	}
	addresses := union(c.named, c.proven, c.published)
	found := make([]*contact, len(addresses))
	kept := map[string]*client.Client{}
	var asking sync.WaitGroup
	for i, address := range addresses {
		cl, err := c.take(address)
		if err != nil {
			continue
		}
		kept[address] = cl
		// Goroutines: one for each address, with a timeout. reach waits.
		asking.Go(func() { found[i] = ask(ctx, cl, address) })
	}
	asking.Wait()
	c.close()
	c.clients = kept
	found = slices.DeleteFunc(found, func(one *contact) bool { return one == nil })
	for _, one := range found {
		c.proven = union(c.proven, []string{one.address})
	}
	slices.SortStableFunc(found, byKnowledge)
	return found
}

// take returns the client for an address, which close then leaves open.
func (c *contacts) take(address string) (*client.Client, error) {
	cl, isOpen := c.clients[address]
	if isOpen {
		delete(c.clients, address)
		return cl, nil
	}
	return client.Dial(seats.URLOf(address), client.WithServiceCertificate([]byte(c.certificate)), client.WithExpiredCertificates(),
		client.WithoutProxy(), client.WithDialer(notify.Guard{Allowed: c.named}.Dial), client.WithRetries(0))
}

// ask returns nil unless a node of the service responds.
func ask(ctx context.Context, cl *client.Client, address string) *contact {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	var consensus nodewire.Consensus
	_, err := cl.Get(ctx, "/node/consensus", &consensus)
	if err != nil { // after an election, a node fails the next request of each open session
		_, err = cl.Get(ctx, "/node/consensus", &consensus)
	}
	if err != nil {
		return nil
	}
	var self nodewire.NodeInfo
	_, err = cl.Get(ctx, "/node/network/nodes/self", &self)
	if err != nil {
		return nil
	}
	return &contact{Client: cl, address: address, nodeID: self.NodeID, consensus: consensus.Details}
}

// byKnowledge orders by the view, and within it the primary first, and then the nodes that know the primary.
func byKnowledge(a, b *contact) int {
	rank := func(c *contact) []uint64 {
		role := uint64(0)
		switch {
		case c.leads():
			role = 2
		case c.consensus.PrimaryID != "":
			role = 1
		}
		return []uint64{min(role, 1), uint64(c.consensus.CurrentView), role}
	}
	return slices.Compare(rank(b), rank(a))
}
