package monitor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
)

const (
	// observeTimeout bounds a check of the margin. The last primary gets a part of it, because it may be dead.
	observeTimeout     = 10 * time.Second
	lastPrimaryTimeout = 3 * time.Second
	// triesOfURL is the number of connections to each of the member's addresses in a search for the primary.
	// A load balancer can be the only way to it.
	triesOfURL = 3
)

// primary is a connection to the node that was the primary at the last check.
type primary struct {
	client  *client.Client
	service string
	view    *seats.View // when it was found
}

// Primary returns the connection to the primary that the last check has found, or nil.
func (m *Margin) Primary() *client.Client {
	if m.primary == nil {
		return nil
	}
	return m.primary.client
}

// Close ends the connection. A later check makes a new one.
func (m *Margin) Close() {
	if m.primary != nil {
		m.primary.client.Close()
		m.primary = nil
	}
}

func (m *Margin) observe(ctx context.Context, service string) (*seats.View, error) {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	if m.primary != nil && m.primary.service == service {
		brief, stop := context.WithTimeout(ctx, lastPrimaryTimeout)
		defer stop()
		view, err := seats.Observe(brief, m.primary.client)
		if err == nil && view.Primary == m.primary.view.Primary {
			return view, nil
		}
	}
	m.Close()
	return m.search(ctx, service)
}

// search asks all addresses at once, because a machine without power does not even refuse a connection.
func (m *Margin) search(ctx context.Context, service string) (*seats.View, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	urls := append(slices.Repeat(m.urls, triesOfURL), m.Seats...)
	found, voters, failures := make([]*primary, len(urls)), make([]int, len(urls)), make([]error, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		// Goroutine: ends with ctx, which the first success cancels. search waits.
		asking.Go(func() {
			found[i], voters[i], failures[i] = findPrimary(ctx, url, service)
			if failures[i] == nil {
				cancel()
			}
		})
	}
	asking.Wait()
	for i, p := range found {
		m.Nodes = max(m.Nodes, voters[i])
		if p != nil {
			m.Close()
			m.primary = p
		}
	}
	if m.primary == nil {
		return nil, errors.Join(failures[:len(m.urls)]...)
	}
	return m.primary.view, nil
}

// findPrimary also returns the number of voters that the node at url knows, even if the primary cannot be reached.
func findPrimary(ctx context.Context, url, service string) (_ *primary, voters int, _ error) {
	cl, err := client.Dial(url, client.WithServiceCertificate([]byte(service)), client.WithExpiredCertificates(), client.WithRetries(0))
	if err != nil {
		return nil, 0, err
	}
	var config map[synod.NodeID]nodewire.Voter
	_, err = cl.Get(ctx, "/node/config", &config)
	if err != nil {
		cl.Close()
		return nil, 0, err
	}
	leader, _, err := seats.ReachPrimary(ctx, cl)
	if leader != cl {
		cl.Close()
	}
	if err != nil {
		return nil, len(config), fmt.Errorf("%s: %w", url, err)
	}
	view, err := seats.Observe(ctx, leader)
	if err != nil {
		leader.Close()
		return nil, len(config), err
	}
	return &primary{client: leader, service: service, view: view}, len(config), nil
}
