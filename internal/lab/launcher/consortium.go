package launcher

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/consortium/charter"
	"synod/internal/member/activation"
	"synod/internal/store/keyfile"
)

// Consortium is the members of a service, connected to one node.
type Consortium struct {
	Client  *client.Client
	Members []*client.Member
	// Charter is the file with which Activate compares the service. Without it, Activate compares only the members' keys.
	Charter []byte
	names   []string
}

// NewConsortium loads the keys of members. Each name is a path as in package keyfile. The caller still
// has to close c.
func NewConsortium(c *client.Client, names ...string) (*Consortium, error) {
	all := &Consortium{Client: c, names: names}
	for _, name := range names {
		cert, key, err := keyfile.Read(name)
		if err != nil {
			return nil, err
		}
		signer, err := client.NewKeySigner(cert, key)
		if err != nil {
			return nil, err
		}
		all.Members = append(all.Members, client.NewMember(c, signer))
	}
	return all, nil
}

// Activate checks the new service that n has started, and has all members acknowledge its state. It waits until
// there is a first signature to acknowledge.
func (c *Consortium) Activate(ctx context.Context, n *Node) error {
	if err := onceStarted(ctx, n, func() error { return c.check(ctx) }); err != nil {
		return err
	}
	var tasks sync.WaitGroup
	errs := make([]error, len(c.Members))
	for i, m := range c.Members {
		// Goroutines: one for each member. The caller waits.
		tasks.Go(func() {
			err := onceStarted(ctx, n, func() error {
				_, err := m.ActivateUnchecked(ctx)
				return err
			})
			if err != nil {
				errs[i] = fmt.Errorf("activate %s: %w", filepath.Base(c.names[i]), err)
			}
		})
	}
	tasks.Wait()
	return errors.Join(errs...)
}

// check makes the comparison of synod member activate.
func (c *Consortium) check(ctx context.Context) error {
	in := charter.Input{Charter: c.Charter}
	for i, name := range c.names {
		keys, err := activation.KeysBeside(name)
		if err != nil {
			return err
		}
		in.Members = append(in.Members, charter.Own{Name: filepath.Base(name), ID: c.Members[i].ID(), EncryptionKeys: keys})
	}
	result, err := activation.Check(ctx, c.Client, in)
	if err != nil {
		return err
	}
	return result.Err()
}

// onceStarted repeats a request until the node is ready for it.
func onceStarted(ctx context.Context, n *Node, request func() error) error {
	var refusal error
	err := n.Await(ctx, func() error {
		err := request()
		if isStarting(err) {
			return err
		}
		refusal = err
		return nil
	})
	return errors.Join(err, refusal)
}

// isStarting reports whether a request failed because the node is not ready for it yet.
func isStarting(err error) bool {
	if refused, ok := errors.AsType[*synod.Error](err); ok {
		return refused.Status >= http.StatusInternalServerError || refused.Code == synod.CodeFrontendNotOpen
	}
	return errors.As(err, new(*client.UnansweredError)) || errors.As(err, new(*url.Error))
}

// Pass has the first member propose actions, and the members vote until the proposal is accepted.
func (c *Consortium) Pass(ctx context.Context, actions ...client.Action) (*client.Proposal, error) {
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return nil, err
	}
	p, err := c.Members[0].Propose(ctx, body)
	for i := 0; err == nil && p.State == client.ProposalOpen && i < len(c.Members); i++ {
		p, err = c.Members[i].Vote(ctx, p.ID, client.BallotFor)
	}
	switch {
	case err != nil:
		return nil, err
	case p.State == client.ProposalAccepted:
		return p, nil
	case p.Failure != nil:
		return nil, fmt.Errorf("proposal %s is %s: %s", p.ID, p.State, p.Failure.Reason)
	}
	return nil, fmt.Errorf("proposal %s is %s after all members have voted", p.ID, p.State)
}

// Commit is Pass, and then waits until the decision is committed.
func (c *Consortium) Commit(ctx context.Context, actions ...client.Action) (*client.Proposal, error) {
	p, err := c.Pass(ctx, actions...)
	if err != nil {
		return nil, err
	}
	return p, c.Client.WaitCommitted(ctx, p.TxID)
}

// OpenAction opens the service with a certificate. previous is the certificate of the service that it
// recovers, or nil.
func OpenAction(certificate, previous []byte) client.Action {
	args := object{"next_service_identity": string(certificate)}
	if previous != nil {
		args["previous_service_identity"] = string(previous)
	}
	return client.Action{Name: "transition_service_to_open", Args: args}
}

// TrustAction admits a node that has asked to join an open service.
func TrustAction(nodeID string) client.Action {
	return client.Action{Name: "transition_node_to_trusted", Args: object{"node_id": nodeID, "valid_from": time.Now().UTC().Format(time.DateTime)}}
}

// SubmitShares submits recovery shares until the service has enough. If before is not nil, it is called
// just before each submission.
func (c *Consortium) SubmitShares(ctx context.Context, before func()) error {
	for i, m := range c.Members {
		share, err := c.share(ctx, i)
		if synod.HasStatus(err, http.StatusNotFound) {
			continue // this member has none
		}
		if err != nil {
			return err
		}
		if before != nil {
			before()
		}
		submitted, err := m.SubmitShare(ctx, share)
		if err != nil || submitted.Enough() {
			return err
		}
	}
	return fmt.Errorf("the members in %s have too few recovery shares", filepath.Dir(c.names[0]))
}

// share fetches and decrypts the recovery share of the i-th member.
func (c *Consortium) share(ctx context.Context, i int) ([]byte, error) {
	encrypted, err := c.Client.EncryptedShare(ctx, c.Members[i].ID())
	if err != nil {
		return nil, err
	}
	keyFile := c.names[i] + "_enc_privk.pem"
	key, err := textfile.ReadPEM(keyFile)
	if err != nil {
		return nil, err
	}
	// A bound share is only for a node that was checked. The caller has started this one itself.
	share, err := client.DecryptBoundShare(key, encrypted)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyFile, err)
	}
	return share, nil
}
