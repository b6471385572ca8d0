package keeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/member/candidate"
	"synod/internal/member/monitor"
	"synod/internal/member/seats"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust"
	"synod/internal/trust/succession"
)

// node is whatever responds at one of the keeper's addresses. All that it says is only its word.
type node struct {
	client   *client.Client // accepts only key
	key      string
	status   tables.ServiceStatus
	messages [][]byte        // successions and hosts' statements
	offer    *recovery.Offer // only of a candidate, like history
	history  seats.History
	seats    []seats.Seat // in its ledger; only of a candidate for which a seat's host has vouched

	trusted bool // the keeper follows this key, or members have signed its succession
	quorum  bool // it is trusted, and has reached a majority of its nodes
}

// survey returns the addresses at which the monitor can find the service. Hosts choose the addresses of their seats,
// so the keeper asks there only if the member's own have failed.
func (k *Keeper) survey(ctx context.Context, state *monitor.State) ([]string, error) {
	known := state.Verified
	if known == nil {
		known = &client.State{ServiceCertificate: k.trust.Consortium.ServiceCertificate}
	}
	own := k.settings.URLs
	published, local := seats.URLs(state.Seats())
	local = succession.Without(local, slices.Concat(own, published))
	ofSeats := append(succession.Without(published, own), local...)
	defer k.dropStrangers(local, state)
	if !state.Failing.IsZero() { // in an outage, each round would otherwise wait twice for machines without power
		return k.askInOutage(ctx, slices.Concat(own, ofSeats), known, state)
	}
	serving, ownErr := k.ask(ctx, own, known, state)
	if ownErr == nil || len(ofSeats) == 0 {
		return serving, ownErr
	}
	serving, err := k.ask(ctx, ofSeats, known, state)
	if err != nil {
		return nil, errors.Join(ownErr, err)
	}
	return serving, nil
}

// askInOutage also asks where the offered ledgers have the seats. A host may have filled its seat for the first time
// since the last poll, or at a new address. Keepers that miss its offer would wait for it, or vote for different ones.
func (k *Keeper) askInOutage(ctx context.Context, urls []string, known *client.State, state *monitor.State) ([]string, error) {
	serving, err := k.ask(ctx, urls, known, state)
	later := succession.Without(k.listedURLs(state), urls)
	if err == nil || len(later) == 0 {
		return serving, err
	}
	defer k.dropStrangers(later, state)
	serving, laterErr := k.ask(ctx, later, known, state)
	if laterErr != nil {
		return nil, errors.Join(err, laterErr)
	}
	return serving, nil
}

// listedURLs takes one address from each node for each seat of the last poll, so that no host can name many.
func (k *Keeper) listedURLs(state *monitor.State) []string {
	var listed []seats.Seat
	for _, n := range k.nodes {
		for _, polled := range state.Seats() {
			seat, _ := seats.OfHost(n.seats, polled.HostID)
			listed = append(listed, seat)
		}
	}
	published, _ := seats.URLs(listed)
	return published
}

// dropStrangers forgets the nodes at guessed addresses that nobody has named, such as a sandbox with a seat's port. They
// must neither get reports, nor make the keeper call its member.
func (k *Keeper) dropStrangers(guessed []string, state *monitor.State) {
	k.nodes = slices.DeleteFunc(k.nodes, func(n *node) bool {
		if n.trusted || !slices.Contains(guessed, n.client.URL()) || delegation.VouchedAfterAny(n.messages, k.presentHosts(state), n.key) {
			return false
		}
		n.client.Close()
		return true
	})
}

// ask adds the nodes at some addresses to those of the round, and returns where the service has a quorum.
func (k *Keeper) ask(ctx context.Context, urls []string, known *client.State, state *monitor.State) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, k.settings.Timeout)
	defer cancel()
	found := make([]*node, len(urls))
	failures := make([]error, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		// Goroutine: ends with ctx. A machine without power does not even refuse a connection.
		asking.Go(func() {
			found[i], failures[i] = k.reach(ctx, url)
			if found[i] != nil {
				failures[i] = k.identify(ctx, found[i], known)
				k.readSeats(ctx, found[i], state)
			}
		})
	}
	asking.Wait()
	k.nodes = append(k.nodes, slices.DeleteFunc(found, func(n *node) bool { return n == nil })...)
	var serving []string
	for i, url := range urls {
		if failures[i] == nil {
			serving = append(serving, url)
		} else {
			failures[i] = fmt.Errorf("%s: %w", url, failures[i])
		}
	}
	if len(serving) == 0 {
		return nil, errors.Join(failures...)
	}
	return serving, nil
}

func (k *Keeper) reach(ctx context.Context, url string) (*node, error) {
	// The next round repeats a request that fails.
	cl, shown, err := candidate.ReachWithin(ctx, url, k.settings.Timeout, client.WithRetries(0), client.WithTimeout(k.settings.Timeout))
	if err != nil {
		return nil, err
	}
	return &node{client: cl, key: shown.Key, status: shown.Status}, nil
}

// identify returns nil if a node is of the service, and has a quorum.
func (k *Keeper) identify(ctx context.Context, n *node, known *client.State) error {
	if slices.Contains(known.Previous, n.key) {
		return errors.New("the node has a key that a recovery has replaced")
	}
	if n.key != monitor.Fingerprint(known) {
		err := n.readMessages(ctx)
		if err != nil {
			return err
		}
		err = follows(k.trust.Consortium, n.messages, n.key)
		if err == nil { // the monitor demands this too, and the keeper signs only for a node that it does not trust yet
			had := append([]string{monitor.Fingerprint(known)}, known.Previous...)
			err = trust.CheckMembers(k.trust.Consortium, known.Members, n.messages, had, n.key)
		}
		// The monitor raises the alert for a signed recovery that has lost the floor.
		if err != nil && !errors.As(err, new(*succession.FloorError)) {
			return fmt.Errorf("the node has the key %s, whose recovery is not approved yet", n.key)
		}
	}
	n.trusted = true
	if n.status != tables.ServiceOpen {
		return fmt.Errorf("the service has the status %.40q", n.status)
	}
	_, err := state.NewestRoot(ctx, n.client)
	n.quorum = err == nil
	return err
}

// readSeats asks only the nodes of hosts, who choose the seats' addresses anyway.
func (k *Keeper) readSeats(ctx context.Context, n *node, state *monitor.State) {
	if n.trusted || len(state.Seats()) == 0 || !delegation.VouchedAfterAny(n.messages, k.presentHosts(state), n.key) {
		return
	}
	n.seats, _ = seats.ListWith(ctx, n.client, nil) // the next round asks again
}

func (n *node) readMessages(ctx context.Context) (err error) {
	n.messages, err = candidate.Messages(ctx, n.client)
	return err
}

// readOffer asks only for the recoveries since the lost service, unless a floor may be from before it. A node that
// leaves out more gets no approval.
func (n *node) readOffer(ctx context.Context, lost string, floors []*founding.Anchor) error {
	answer, err := state.FetchFoundingsAfter(ctx, n.client, lost)
	shown := append(recovery.NewOffer(n.key, &answer, nil).Path(), n.key)
	isMissing := func(floor *founding.Anchor) bool { return !slices.Contains(shown, floor.ServiceKey) }
	if err == nil && slices.ContainsFunc(floors, isMissing) {
		answer, err = state.FetchFoundings(ctx, n.client)
	}
	n.offer = recovery.NewOffer(n.key, &answer, n.messages)
	n.history = seats.HistoryOf(&answer, n.key)
	return err
}

// follows checks that signed successions lead from a trust file to a key.
func follows(file *succession.Consortium, messages [][]byte, key string) error {
	chain, err := file.Follow(messages)
	if err != nil {
		return err
	}
	_, err = chain.Key(key)
	return err
}

func (k *Keeper) hasQuorum() bool {
	return slices.ContainsFunc(k.nodes, func(n *node) bool { return n.quorum })
}

func (k *Keeper) closeNodes() {
	for _, n := range k.nodes {
		n.client.Close()
	}
	k.nodes = nil
}
