package keeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"synod/client"
	"synod/internal/store/tables"
	"synod/internal/verify/monitor"
	"synod/internal/verify/succession"
)

// node is whatever responds at one of the keeper's addresses. All that it says is only its word.
type node struct {
	client   *client.Client // accepts only key
	key      string
	status   tables.ServiceStatus
	messages [][]byte // successions and hosts' statements

	trusted bool // the keeper follows this key, or members have signed its succession
	quorum  bool // it is trusted, and has reached a majority of its nodes
}

// survey asks all addresses, and returns those at which the monitor can find the service.
func (k *Keeper) survey(ctx context.Context, known *client.State) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, k.settings.Timeout)
	defer cancel()
	if known == nil {
		known = &client.State{ServiceCertificate: k.trust.Consortium.ServiceCertificate}
	}
	urls := k.settings.URLs
	found := make([]*node, len(urls))
	failures := make([]error, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		// Goroutine: ends with ctx. A machine without power does not even refuse a connection.
		asking.Go(func() {
			found[i], failures[i] = k.reach(ctx, url)
			if found[i] != nil {
				failures[i] = k.identify(ctx, found[i], known)
			}
		})
	}
	asking.Wait()
	k.nodes = slices.DeleteFunc(found, func(n *node) bool { return n == nil })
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
	shown, err := client.FetchIdentity(ctx, url, k.settings.Timeout)
	if err != nil {
		return nil, err
	}
	key, err := client.ServiceIDOf(shown.ServiceCertificate)
	if err != nil {
		return nil, err
	}
	// A service whose certificates have expired is not lost. The next round repeats a request that fails.
	cl, err := client.Dial(url, client.WithServiceCertificate(shown.ServiceCertificate), client.WithExpiredCertificates(), client.WithRetries(0))
	if err != nil {
		return nil, err
	}
	return &node{client: cl, key: key, status: tables.ServiceStatus(shown.ServiceStatus)}, nil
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
		// The monitor raises the alert for a signed recovery that has lost the floor.
		if err != nil && !errors.As(err, new(*succession.FloorError)) {
			return fmt.Errorf("the node has the key %s, whose succession is not signed yet", n.key)
		}
	}
	n.trusted = true
	if n.status != tables.ServiceOpen {
		return fmt.Errorf("the service has the status %.40q", n.status)
	}
	_, err := monitor.NewestRoot(ctx, n.client)
	n.quorum = err == nil
	return err
}

func (n *node) readMessages(ctx context.Context) error {
	resp, err := n.client.Get(ctx, succession.Path, nil)
	if err != nil {
		return err
	}
	n.messages, err = succession.ParseList(resp.Body)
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
