package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// askTimeout leaves time for the vote. A node is often removed because it no longer responds.
const askTimeout = 4 * time.Second

// node is a node of the service, with the entry from which on its ledger has no gap.
type node struct {
	nodewire.NodeInfo
	first synod.SeqNo // 0 if the node has not said it

	responded bool
	retention *nodewire.Retention
}

func (n *node) note(state nodewire.NodeState) {
	n.first = state.LedgerFirstSeqno
	n.responded = true
	n.retention = state.Retention
}

type nodes []node

// list returns the service's nodes. Only the one at cl has been asked yet.
func list(ctx context.Context, cl *client.Client) (nodes, error) {
	var listed nodewire.Nodes
	_, err := cl.Get(ctx, "/node/network/nodes", &listed)
	if err != nil {
		return nil, fmt.Errorf("list the nodes: %w", err)
	}
	own := stateAt(ctx, cl)
	all := make(nodes, len(listed.Nodes))
	for i, info := range listed.Nodes {
		all[i].NodeInfo = info
		if info.NodeID == own.NodeID {
			all[i].note(own)
		}
	}
	return all, nil
}

// stateAt returns the zero value for a node that does not respond.
func stateAt(ctx context.Context, cl *client.Client) nodewire.NodeState {
	var state nodewire.NodeState
	_, err := cl.Get(ctx, "/node/state", &state)
	if err != nil {
		return nodewire.NodeState{}
	}
	return state
}

// ask asks the other nodes, all at once. Anybody can be a pending node, so it leaves those out.
func (all nodes) ask(ctx context.Context, cl *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for i, n := range all {
		if n.first != 0 || n.Status == tables.NodePending {
			continue
		}
		// Goroutine: this function waits for it.
		asking.Go(func() {
			var state nodewire.NodeState
			found := command.AskNode(cl.ServiceCertificate(), n.NodeInfo, func(c *client.Client) string {
				state = stateAt(ctx, c)
				return state.NodeID
			})
			if found {
				all[i].note(state)
			}
		})
	}
	asking.Wait()
}

func (all nodes) where(matches func(node) bool) nodes {
	return slices.DeleteFunc(slices.Clone(all), func(n node) bool { return !matches(n) })
}

func (n node) isTrusted() bool { return n.Status == tables.NodeTrusted }
func (n node) isUnknown() bool { return n.first == 0 }

// first returns the earliest entry that one of the nodes is known to have, or 0.
func (all nodes) first() (first synod.SeqNo) {
	for _, n := range all {
		if !n.isUnknown() && (first == 0 || n.first < first) {
			first = n.first
		}
	}
	return first
}

func (all nodes) ids() (ids []string) {
	for _, n := range all {
		ids = append(ids, n.NodeID)
	}
	return ids
}

// named returns "node A", or "nodes A, B".
func named(ids []string) string {
	short := make([]string, len(ids))
	for i, id := range ids {
		short[i] = command.ShortID(id)
	}
	slices.Sort(short)
	if len(short) == 1 {
		return "node " + short[0]
	}
	return "nodes " + strings.Join(short, ", ")
}

// unknownText is a sentence about nodes that have not responded, or "".
func unknownText(ids []string) string {
	if len(ids) == 0 {
		return ""
	}
	return " This machine could not learn which entries are on " + named(ids) + "."
}

// copyAdvice also works after a node has left, when no other node fetches from it any more.
const copyAdvice = "copy the .committed ledger files into one of ledger.read_only_directories of a node that stays"
