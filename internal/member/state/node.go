package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/merkle"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
	"synod/receipt"
)

// AskMajority requests the signed root with a linearizable read, which a node serves only while a majority of
// the nodes follows its primary.
func AskMajority(ctx context.Context, cl *client.Client) (*client.Response, error) {
	return cl.Do(ctx, client.Request{Path: "/node/root", Header: http.Header{"X-Synod-Consistency": {"linearizable"}}})
}

// NewestRoot returns a root that has all that the service had committed before the call. A node that
// the host has cut off from the others cannot give it. The caller verifies the signature.
func NewestRoot(ctx context.Context, cl *client.Client) (*receipt.SignedRoot, error) {
	resp, err := AskMajority(ctx, cl)
	if err != nil {
		return nil, err
	}
	var out struct {
		Root *receipt.SignedRoot `json:"root"`
	}
	if err := json.Unmarshal(resp.Body, &out); err != nil || out.Root == nil {
		return nil, fmt.Errorf("%s shows no valid signed root", cl.URL())
	}
	return out.Root, nil
}

// WatchFrom returns the committed state of a node, once that has reached a transaction.
func WatchFrom(ctx context.Context, cl *client.Client, least synod.TxID) (*founding.Watch, error) {
	return watchFrom(ctx, cl, "/node/watch", least)
}

// WatchWithRows is WatchFrom with the rows of the rules, if the node shows them.
func WatchWithRows(ctx context.Context, cl *client.Client, least synod.TxID) (*founding.Watch, error) {
	return watchFrom(ctx, cl, "/node/watch?rows=true", least)
}

func watchFrom(ctx context.Context, cl *client.Client, path string, least synod.TxID) (*founding.Watch, error) {
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	for {
		resp, err := Get(ctx, cl, path)
		if err != nil {
			return nil, err
		}
		w := &founding.Watch{}
		err = json.Unmarshal(resp.Body, w)
		if err != nil {
			return nil, fmt.Errorf("%s sends an invalid response to %s: %w", cl.URL(), path, err)
		}
		if w.Root == nil || w.Root.TxID != w.Anchor.Committed || w.Anchor.ServiceKey != key {
			return nil, fmt.Errorf("%s reports a committed state that does not match its signed root or its identity", cl.URL())
		}
		if w.Root.TxID.SeqNo >= least.SeqNo {
			return w, verifyRoot(w.Root, cl.ServiceCertificate())
		}
		if err := ctxtime.Sleep(ctx, catchUpPause); err != nil {
			return nil, fmt.Errorf("%s stays behind transaction %s: %w", cl.URL(), least, err)
		}
	}
}

// catchUpPause is the pause for a node that is behind.
const catchUpPause = 100 * time.Millisecond

// CheckConsistency asks a node whether two verified roots belong to one history. If they do not, it returns
// the fork.
func CheckConsistency(ctx context.Context, cl *client.Client, a, b *receipt.SignedRoot) (*receipt.Fork, error) {
	if a.TxID.SeqNo > b.TxID.SeqNo {
		a, b = b, a
	}
	proof, err := readProof(ctx, cl, a.TxID.SeqNo, b.TxID.SeqNo)
	if err != nil {
		return nil, err
	}
	err = receipt.Consistent(a, b, proof)
	if errors.Is(err, receipt.ErrFork) {
		return &receipt.Fork{Older: a, Newer: b, Proof: proof}, nil
	}
	return nil, err
}

func readProof(ctx context.Context, cl *client.Client, from, to synod.SeqNo) (receipt.ConsistencyProof, error) {
	if from == to {
		return nil, nil
	}
	var out struct {
		Proof receipt.ConsistencyProof `json:"proof"`
	}
	_, err := cl.Get(ctx, fmt.Sprintf("/node/consistency?from=%d&to=%d", from, to), &out)
	return out.Proof, err
}

// EarlierRoot returns the root that a verified history had at a smaller size. It also returns what the node claims to
// be the roots of up to count sizes before that, the largest first.
func EarlierRoot(ctx context.Context, cl *client.Client, of *receipt.SignedRoot, size, count synod.SeqNo) (root [32]byte, claimed [][32]byte, err error) {
	var out struct {
		Proof   receipt.ConsistencyProof `json:"proof"`
		Earlier []byte                   `json:"earlier"`
	}
	_, err = cl.Get(ctx, fmt.Sprintf("/node/consistency?from=%d&to=%d&earlier=%d", size, of.TxID.SeqNo, count), &out)
	if err != nil {
		return root, nil, err
	}
	earlier, newer, ok := merkle.Consistency(out.Proof).Roots(uint64(size), uint64(of.TxID.SeqNo))
	if !ok || newer != of.Root {
		return root, nil, fmt.Errorf("%s does not prove its history up to transaction %d", cl.URL(), size)
	}
	for rest := out.Earlier; len(rest) >= len(root); rest = rest[len(root):] {
		claimed = append(claimed, [32]byte(rest))
	}
	return earlier, claimed, nil
}

func verifyRoot(root *receipt.SignedRoot, certificate []byte) error {
	return root.Verify(receipt.Options{ServiceCert: certificate})
}

// LastWrite returns the last transaction that wrote to a group of tables.
func LastWrite(w *founding.Watch, group string) (last synod.SeqNo) {
	for _, seqno := range w.Written[group] {
		last = max(last, seqno)
	}
	return last
}

// ReadJoinPolicy returns the join policy of a committed state. Nodes serve only their newest one, which may be
// older, newer or uncommitted. It is the right one if no write to it lies between the two states.
func ReadJoinPolicy(ctx context.Context, cl *client.Client, w *founding.Watch) (*attest.Policy, error) {
	policy := &attest.Policy{}
	resp, err := cl.Get(ctx, evidence.GovernancePath("join-policy"), policy)
	if err != nil {
		return nil, err
	}
	written := LastWrite(w, founding.GroupJoinPolicy)
	if resp.TxID.SeqNo < written {
		return nil, fmt.Errorf("the node is behind transaction %d", written)
	}
	err = cl.WaitCommitted(ctx, resp.TxID)
	if err != nil {
		return nil, err
	}
	later, err := WatchFrom(ctx, cl, resp.TxID)
	if err != nil {
		return nil, err
	}
	if LastWrite(later, founding.GroupJoinPolicy) != written || later.Anchor.Statement != w.Anchor.Statement {
		return nil, errors.New("the join policy has changed while it was read")
	}
	return policy, nil
}
