package command

import (
	"context"
	"errors"
	"net/http"

	"synod"
	"synod/client"
	"synod/internal/member/state"
)

// NoQuorumHint says what to do about a service in which nothing can be committed.
const NoQuorumHint = "ask whoever runs the nodes to check them, in a managed network with synod network health NAME. " +
	"If most nodes are lost, that person must start a recovery: see docs/operate/disaster-recovery.md"

// ErrQuorumUnknown is the error of ConfirmQuorum for a node of an early release, or of CCF.
var ErrQuorumUnknown = errors.New("this node's release cannot ask the other nodes")

// ConfirmQuorum returns nil if a majority of the nodes commits the service's newest state. It does not rely on
// the node's own view, because a primary that is cut off still takes itself for the primary.
func ConfirmQuorum(ctx context.Context, cl *client.Client) error {
	_, err := state.AskMajority(ctx, cl)
	if synod.HasStatus(err, http.StatusNotFound) || synod.HasStatus(err, http.StatusBadRequest) {
		return ErrQuorumUnknown
	}
	if err != nil {
		return err
	}
	// Followers with a full or stuck disk still confirm the primary, but commit nothing.
	newest, err := cl.Get(ctx, "/node/network", nil)
	if err != nil || newest.TxID.IsZero() {
		return err
	}
	return cl.WaitCommitted(ctx, newest.TxID)
}
