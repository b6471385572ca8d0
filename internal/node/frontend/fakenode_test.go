package frontend

import (
	"context"
	"errors"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
)

// fakeHost is the part of app.Node that the front end itself uses.
type fakeHost struct {
	app.Node
	node *fakeNode
}

func (h fakeHost) ViewOf(seqno synod.SeqNo) (synod.View, bool) {
	h.node.service.mu.Lock()
	defer h.node.service.mu.Unlock()
	if seqno == 0 || seqno > synod.SeqNo(len(h.node.ids)) {
		return 0, false
	}
	return h.node.ids[seqno-1].View, true
}

func (n *fakeNode) Role() consensus.Role {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.role
}

func (n *fakeNode) Submit(p *apply.Prepared) (synod.TxID, error) {
	n.mu.Lock()
	hook := n.onSubmit
	n.onSubmit = nil
	n.mu.Unlock()
	if hook != nil {
		hook()
	}
	role := n.Role()
	if !role.Leading {
		return synod.TxID{}, consensus.ErrNotPrimary
	}
	if n.refuses != nil {
		return synod.TxID{}, n.refuses
	}
	s := n.service
	s.mu.Lock()
	defer s.mu.Unlock()
	o := ordered{synod.TxID{View: role.View, SeqNo: synod.SeqNo(len(n.ids) + 1)}, p.WriteSet()}
	n.put(o)
	if s.primary == n.id {
		s.log = append(s.log, o)
	}
	return o.id, nil
}

func (n *fakeNode) SubmitAndWait(ctx context.Context, p *apply.Prepared, wantProof bool) (synod.TxID, synod.TxStatus, *consensus.Proof, error) {
	id, err := n.Submit(p)
	if err != nil {
		return id, "", nil, err
	}
	_, proof, _ := n.WaitCommitted(ctx, id, wantProof)
	return id, n.Status(id), proof, nil
}

func (n *fakeNode) WaitCommitted(ctx context.Context, id synod.TxID, _ bool) (synod.TxStatus, *consensus.Proof, error) {
	for {
		n.service.mu.Lock()
		moved := n.service.moved
		n.service.mu.Unlock()
		if status := n.Status(id); status == synod.TxCommitted || status == synod.TxInvalid {
			return status, nil, nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return "", nil, ctx.Err()
		}
	}
}

func (n *fakeNode) Committed() synod.TxID {
	n.service.mu.Lock()
	defer n.service.mu.Unlock()
	return n.committed()
}

func (n *fakeNode) committed() synod.TxID {
	if n.known == 0 {
		return synod.TxID{}
	}
	return n.ids[n.known-1]
}

func (n *fakeNode) Status(id synod.TxID) synod.TxStatus {
	n.service.mu.Lock()
	defer n.service.mu.Unlock()
	var view synod.View
	if id.SeqNo != 0 && int(id.SeqNo) <= len(n.ids) { //nolint:gosec // a test's numbers are small
		view = n.ids[id.SeqNo-1].View
	}
	return synod.StatusOf(id, view, n.committed())
}

func (n *fakeNode) Quota() consensus.Quota              { return consensus.Quota{} }
func (n *fakeNode) Uncommitted() int                    { return n.uncommitted }
func (n *fakeNode) ViewHistory(synod.View) []synod.TxID { return nil }
func (n *fakeNode) Interest()                           {}

func (n *fakeNode) Primary() (synod.NodeID, bool) {
	n.service.mu.Lock()
	defer n.service.mu.Unlock()
	return n.leader, n.leader != "" && n.leader != n.id
}

func (n *fakeNode) Address(id synod.NodeID, iface string) (string, bool) {
	if _, ok := n.service.nodes[id].ifaces[iface]; !ok {
		return "", false
	}
	return string(id) + "." + iface + ":443", true
}

func (n *fakeNode) Followers() []synod.NodeID {
	var list []synod.NodeID
	for id := range n.service.nodes {
		if id != n.id {
			list = append(list, id)
		}
	}
	return list
}

func (n *fakeNode) Trusts(id synod.NodeID) bool {
	n.service.mu.Lock()
	defer n.service.mu.Unlock()
	return n.service.nodes[id] != nil && !n.service.retired[id]
}

func (n *fakeNode) Forward(ctx context.Context, to synod.NodeID, request []byte) ([]byte, error) {
	n.mu.Lock()
	n.asked++
	l := n.link
	n.mu.Unlock()
	if l == linkDown {
		return nil, ErrUnreachable
	}
	if l == linkLosesAsk {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if r, err := parseRequest(request); err == nil && l == linkMarks {
		restoreTiming(r.req)
		r.req.Header.Set(waitHeader, "synod-once:"+r.req.Header.Get(waitHeader))
		request, err = encodeRequest(r)
		if err != nil {
			return nil, err
		}
	}
	response := n.service.nodes[to].HandleForwarded(context.Background(), n.id, request)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	switch l {
	case linkLosesResponse:
		<-ctx.Done()
		return nil, ctx.Err()
	case linkBreaks:
		return nil, context.Canceled
	case linkGarbles:
		return response[:len(response)-1], nil
	default:
		return response, nil
	}
}

func (n *fakeNode) ReadIndex(ctx context.Context) (synod.SeqNo, error) {
	n.mu.Lock()
	isolated := n.isolated
	n.mu.Unlock()
	if isolated {
		<-ctx.Done()
		return 0, ctx.Err()
	}
	s := n.service
	s.mu.Lock()
	defer s.mu.Unlock()
	if n.Role().View != s.view || s.primary == "" {
		return 0, errors.New("no majority is of this view")
	}
	n.install()
	return synod.SeqNo(n.known), nil //nolint:gosec // a test's numbers are small
}

// set changes how a node is connected.
func (n *fakeNode) set(change func(n *fakeNode)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change(n)
}

// forwardings is how often the node forwarded.
func (n *fakeNode) forwardings() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.asked
}
