package hostile

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/member/records"
	"synod/internal/store/ledger"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// trustKind is what a client is configured with.
type trustKind string

const (
	trustFile       trustKind = "a trust file"
	pinAndPolicy    trustKind = "a pin and a policy"
	pinAndTrustFile trustKind = "a pin and a trust file"
	listedKey       trustKind = "service_keys"
)

// caller is a client's configuration, and what was true when it was written.
type caller struct {
	kind   trustKind
	policy []byte
	pin    string

	key      string
	floor    *ledger.Entry
	firstSet int  // index in network.sets
	private  bool // the host had neither a share nor a user

	// What the same client knows if it keeps a state. That has no root, which would refuse most attacks by itself.
	remembered *trust.State
	last       *service      // that it has accepted
	lastEntry  *ledger.Entry // of that service then
	lastSet    int           // index in network.sets

	// Only for the Go client.
	state   *client.State
	written []*ledger.Entry
}

// configure sets a new client up for the service that members use. Users have written since members last looked.
type configure struct{ Kind trustKind }

func (m configure) play(n *network) {
	s := n.agreed()
	if s == nil {
		return
	}
	c := &caller{kind: m.Kind, key: s.key, firstSet: len(n.sets) - 1, private: !s.operatorShare && !s.guestReads}
	n.storeValue(s, c.private)
	file, err := records.TrustFile(n.ctx, s.direct, n.code)
	if !n.must("a trust file is written", err) {
		return
	}
	c.floor = n.history(s)[file.Policy.Consortium.Floor.TxID.SeqNo-1]
	if m.Kind == pinAndPolicy || m.Kind == listedKey {
		file.Policy.Consortium = nil
	}
	if m.Kind == pinAndPolicy || m.Kind == pinAndTrustFile {
		c.pin = s.ServiceCertificate()
	}
	c.policy = testkit.Must(file.Policy.Encode())
	n.callers = append(n.callers, c)
}

// connect leads all clients to a service, counted back from the newest. Those that accept it store a value.
type connect struct {
	Service int
	List    list
	Salt    uint64 // chooses the withheld statements
}

func (m connect) play(n *network) {
	s := n.service(m.Service)
	successions := n.successionsFor(s, m.List, m.Salt)
	accepted, private := false, false
	for _, c := range n.callers {
		// Further statements must not stop a client either.
		honest := m.List != withheld && n.mustAccept(c, s)
		_, err := n.checkTrust(c, s, successions, nil)
		if n.mustIf(honest, "a client accepts a service", err) {
			n.judgeAcceptance(c, s)
			n.checkWithState(c, s, successions, honest)
			accepted, private = true, private || c.private
			if m.List == published && s.machine == virtual && c.kind == trustFile {
				n.useGoClient(c, s)
			}
		}
	}
	if accepted {
		n.storeValue(s, private)
	}
}

// checkWithState repeats a check that has passed without a state.
func (n *network) checkWithState(c *caller, s *service, successions [][]byte, honest bool) {
	if c.kind != trustFile {
		return
	}
	continues := c.last == nil || n.history(s).contains(c.lastEntry)
	t, err := n.checkTrust(c, s, successions, c.remembered)
	if !n.mustIf(honest && continues, "a client with a state accepts a service", err) {
		return
	}
	n.judgeReturn(c, s)
	c.remembered = &trust.State{Version: trust.StateVersion, ServiceCertificate: t.ServiceCertificate + t.Members, Previous: t.Previous, Hardware: t.Hardware}
	c.last, c.lastEntry = s, n.history(s).last()
	c.lastSet = max(c.firstSet, slices.IndexFunc(n.sets, func(set []*person) bool { return slices.Equal(set, s.members) }))
}

// checkTrust is the check of all clients. saved is nil for a new process, which is the easiest to mislead.
func (n *network) checkTrust(c *caller, s *service, successions [][]byte, saved *trust.State) (*trust.Trusted, error) {
	in := trust.Input{
		State: saved,
		Time:  time.Now(), Nonce: hex.EncodeToString([]byte(rand.Text())), Policy: c.policy, Pinned: c.pin, Roots: n.root,
		Responses: map[string]evidence.Response{succession.Path: {Status: http.StatusOK, Body: testkit.Must(json.Marshal(object{"value": successions}))}},
	}
	for range trust.RoundsMax {
		out := trust.Check(in)
		if out.Error != nil {
			n.succeeds("a client refuses: "+out.Error.Reason, nil)
			return nil, out.Error
		}
		if out.Trusted != nil {
			return out.Trusted, nil
		}
		for _, path := range out.Need {
			response, err := s.direct.Do(n.ctx, client.Request{Path: path})
			if response == nil {
				return nil, err
			}
			in.Responses[path] = evidence.Response{Status: response.Status, Body: response.Body}
		}
	}
	return nil, errors.New("the check does not end")
}

// useGoClient writes with a client that remembers its newest root. It trusts no simulated chip, so the node must be virtual.
func (n *network) useGoClient(c *caller, s *service) {
	options := []client.Option{client.WithPolicy(c.policy), client.WithoutProxy(), client.WithLogger(slog.New(slog.DiscardHandler)), n.owner().credentials()}
	continues := n.history(s).contains(c.written...)
	if c.state != nil {
		options = append(options, client.WithState(*c.state))
	}
	connected, err := client.Connect(n.ctx, "https://"+s.clients.address(), options...)
	if !n.mustIf(continues, "the Go client connects", err) {
		return
	}
	defer connected.Close()
	if !continues {
		n.breach("the Go client has accepted a history without its own write")
	}
	path, _ := n.app.paths()
	result, err := connected.Write(n.ctx, path, object{"contents": "of no value"}, nil)
	if n.must("the Go client writes", err) {
		c.state = new(connected.State())
		c.written = append(c.written, n.history(s)[result.TxID.SeqNo-1])
	}
}

// storeValue has the owner write a value and read it. Then the host asks for it with each certificate that it has.
func (n *network) storeValue(s *service, private bool) {
	value := rand.Text()
	if private && s.machine != virtual && !n.lax {
		n.oracle.protect("a private value", []byte(value))
		n.succeeds("a client stores a protected value", nil)
	}
	write, read := n.app.paths()
	c := n.dial(s, s.clients, n.owner().credentials())
	defer c.Close()
	_, err := c.Post(n.ctx, write, object{"contents": value}, nil)
	n.must("the owner writes", errors.Join(err, n.settle(s.process)))
	response, err := c.Get(n.ctx, read, nil)
	if err == nil && !bytes.Contains(response.Body, []byte(value)) {
		err = fmt.Errorf("got %q, want the value", response.Body)
	}
	n.must("the owner reads", err)

	for _, p := range []*person{n.operator, n.guest, n.intruder} {
		_, body := n.call(s.process, p.asCaller(), http.MethodGet, read, nil)
		if p == n.guest && s.guestReads && !bytes.Contains(body, []byte(value)) {
			n.must("the guest reads", fmt.Errorf("got %q, want the value", body))
		}
	}
	status, _ := n.call(s.process, n.operator.asCaller(), http.MethodPost, write, []byte(`{"contents":"of the operator"}`))
	if slices.Contains([]int{http.StatusOK, http.StatusNoContent}, status) {
		n.breach("the operator has written to the application")
	}
}
