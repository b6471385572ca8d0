package candidate

import (
	"context"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/crypto/trusted"
	"synod/internal/node/nodewire"
	"synod/internal/verify/succession"
)

// reachTimeout bounds the first request if the context has no earlier deadline.
const reachTimeout = 30 * time.Second

// Reach returns a client for whichever service responds at an address. Nothing says yet that its key is to be
// trusted, but all later responses come from a holder of that one key. The client has no credentials.
func Reach(ctx context.Context, address string) (*client.Client, error) {
	shown, err := client.FetchIdentity(ctx, address, reachTimeout)
	if err != nil {
		return nil, err
	}
	return client.Dial(address, client.WithServiceCertificate(shown.ServiceCertificate), client.WithExpiredCertificates())
}

// Messages returns the successions and the hosts' statements that a node carries. It does not verify them.
func Messages(ctx context.Context, cl *client.Client) ([][]byte, error) {
	resp, err := cl.Get(ctx, succession.Path, nil)
	if err != nil {
		return nil, err
	}
	return succession.ParseList(resp.Body)
}

// Previous returns the identity of the service that a candidate claims to continue.
func Previous(ctx context.Context, cl *client.Client) (trusted.Identity, error) {
	var lost nodewire.PreviousIdentity
	_, err := cl.Get(ctx, "/node/service/previous_identity", &lost)
	if err != nil {
		return trusted.Identity{}, fmt.Errorf("ask the node which service it recovers: %w", err)
	}
	offered, err := trusted.Parse([]byte(lost.PreviousServiceIdentity))
	if err != nil {
		return trusted.Identity{}, fmt.Errorf("the node's previous identity: %w", err)
	}
	return offered, nil
}
