package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/crypto/trusted"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
	"synod/internal/verify/report"
)

// Consent is what the member agrees to. The host can present any history, so without it neither a
// new identity nor a loss is accepted.
type Consent struct {
	// Fingerprint is that of the new identity, from other members, or "".
	Fingerprint string
	// ConfirmLoss returns nil if the member accepts a loss, with the alerts that come with it. It is required.
	ConfirmLoss func(ctx context.Context, alerts []Alert, loss *Loss) error
	// ExpectsLoss makes AcceptAlerts return ErrOldHistory, instead of removing the alert about a history that its node does not have.
	ExpectsLoss bool
}

// ErrOldHistory means that the node has the known key, and has lost nothing.
var ErrOldHistory = errors.New("the node still serves the old history")

// acceptance is one call of AcceptAlerts or AcceptStateFile.
type acceptance struct {
	service
	Consent
	dir Directory

	trusted *string // the key that the node has matched
	next    string  // what the member must change, or ""
}

// Accepted is what a member has accepted.
type Accepted struct {
	Alerts        []Alert    `json:"alerts"`
	Lost          *Loss      `json:"lost,omitempty"`
	Fingerprint   string     `json:"fingerprint"`
	TransactionID synod.TxID `json:"transaction_id"` // of the root from which the history goes on
	Trusted       *string    `json:"trusted"`
	Next          string     `json:"next,omitempty"`
}

// Loss is a range of sequence numbers. Transactions after the last poll are lost too.
type Loss struct {
	First synod.SeqNo   `json:"first"`
	Last  synod.SeqNo   `json:"last"`
	Count uint64        `json:"count"`
	By    founding.Kind `json:"by"`
}

func (l *Loss) String() string {
	return fmt.Sprintf("the %s has lost transactions %d to %d (%d), and any later ones that you have not seen", l.By, l.First, l.Last, l.Count)
}

func (a *acceptance) result(state *State, loss *Loss) *Accepted {
	return &Accepted{Alerts: state.Alerts, Lost: loss, Fingerprint: Fingerprint(state.Verified), TransactionID: state.Verified.Root.TxID, Trusted: a.trusted, Next: a.next}
}

// AcceptStateFile moves the state file of a client or of the proxy to the history of the first node.
func AcceptStateFile(ctx context.Context, cfg Config, file string, consent Consent) (*Accepted, error) {
	a := &acceptance{service: service{Config: cfg}, Consent: consent}
	verified, err := readState(file)
	if err != nil {
		return nil, err
	}
	state := &State{record: record{Alerts: []Alert{}}, Verified: verified}
	loss, err := a.acceptNewHistory(ctx, state)
	if err != nil {
		return nil, err
	}
	return a.result(state, loss), wholefile.WriteJSON(file, state.Verified)
}

// AcceptAlerts removes the alerts of a directory. After a rollback, a fork or a new identity, it also
// moves the state and the anchor to the history of the first node. Only then does it need a valid cfg.
//
// The member may think for long, and the monitor must go on meanwhile. So the lock is taken only
// afterwards, and alerts that were raised in between stay.
func AcceptAlerts(ctx context.Context, cfg Config, dir Directory, consent Consent) (*Accepted, error) {
	a := &acceptance{service: service{Config: cfg}, Consent: consent, dir: dir}
	ctx = trust.WithRoots(ctx, cfg.Roots)
	state, err := a.dir.load()
	if err != nil {
		return nil, err
	}
	if state.Verified == nil {
		return nil, fmt.Errorf("no monitor has used %s: pass the --dir of synod monitor", a.dir)
	}
	before := state.Verified
	var loss *Loss
	if state.has(kindRollback, kindFork, kindIdentity) {
		loss, err = a.acceptNewHistory(ctx, state)
		if err != nil {
			return nil, err
		}
		if a.ExpectsLoss && loss == nil && Fingerprint(before) == Fingerprint(state.Verified) {
			return nil, ErrOldHistory
		}
	}
	lock, err := a.dir.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	stored, err := a.dir.load()
	if err != nil {
		return nil, err
	}
	if loss != nil || Fingerprint(before) != Fingerprint(state.Verified) {
		if !sameState(stored.Verified, before) {
			return nil, hint.Add(errors.New("nothing was accepted, because the monitor has just seen new transactions in the old history"), "a node still serves the old history: ask the operator to stop that node")
		}
		if err := a.store(ctx, state, loss); err != nil {
			return nil, err
		}
		stored.Baseline = state.Baseline
	}
	stored.Failing = time.Time{}
	stored.Alerts = slices.DeleteFunc(stored.Alerts, func(x Alert) bool {
		return slices.ContainsFunc(state.Alerts, func(named Alert) bool { return named.ID == x.ID })
	})
	return a.result(state, loss), a.dir.saveRecord(&stored.record)
}

// store moves the anchor and the state. The alerts go last, so that a crash leaves them.
func (a *acceptance) store(ctx context.Context, next *State, loss *Loss) error {
	if loss != nil {
		if err := a.StateDir.ReplaceAnchor(ctx, &next.Baseline.Anchor, next.Verified.Previous); err != nil {
			return errors.New(state.NotSaved(err))
		}
	}
	return wholefile.WriteJSON(a.dir.path(stateFile), next.Verified)
}

// acceptNewHistory moves the state to the history that the service has now, if the member agrees. It returns
// what that history has lost, or nil.
func (a *acceptance) acceptNewHistory(ctx context.Context, state *State) (*Loss, error) {
	if err := a.Check(); err != nil {
		return nil, err
	}
	known := *state.Verified
	node, err := a.connect(ctx, a.URLs[0], &known)
	if refused, ok := errors.AsType[*client.IdentityError](err); ok && (refused.Reason == client.ReasonChanged || refused.Reason == client.ReasonOtherService) {
		if err := a.acceptIdentity(ctx, &known, err); err != nil {
			return nil, err
		}
		node, err = a.connectToSuccessor(ctx, known)
	}
	broken := errors.As(err, new(*client.HistoryError))
	if broken {
		known.Root = nil // the client refuses every history that lacks this root; acceptLoss judges this one
		node, err = a.connect(ctx, a.URLs[0], &known)
	}
	if err != nil {
		return nil, err
	}
	defer node.Close()
	verified := new(node.State())
	if a.Fingerprint != "" && !strings.EqualFold(a.Fingerprint, Fingerprint(verified)) {
		return nil, otherFingerprint(a.URLs[0], Fingerprint(verified))
	}
	var loss *Loss
	if broken {
		loss, err = a.acceptLoss(ctx, node, state)
		if err != nil {
			return nil, err
		}
		verified = new(node.State())
	}
	state.Verified = verified
	a.trusted = trustedBy(node)
	return loss, nil
}

// connectToSuccessor connects to a new identity, which has not signed the root of the state. The error
// is a *client.HistoryError if its history lacks that root.
func (a *acceptance) connectToSuccessor(ctx context.Context, s client.State) (*client.Service, error) {
	old := s.Root
	s.Root = nil
	node, err := a.connect(ctx, a.URLs[0], &s)
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	if root := node.State().Root; root.TxID.SeqNo >= old.TxID.SeqNo {
		fork, err := state.CheckConsistency(limited, node.Client(), old, root)
		if err != nil {
			node.Close()
			return nil, err
		}
		if fork == nil {
			return node, nil
		}
	}
	node.Close()
	return nil, &client.HistoryError{Kind: client.Rollback, Known: old, Seen: node.State().Root}
}

func otherFingerprint(url, shown string) error {
	return hint.Add(report.Unverified(fmt.Errorf("%s shows the fingerprint %s, not yours", url, shown)), "compare both with other members before you trust this node")
}

// acceptIdentity puts an identity into a state, if the member has named its fingerprint.
func (a *acceptance) acceptIdentity(ctx context.Context, s *client.State, refusal error) error {
	if a.Fingerprint == "" {
		return hint.Add(report.Unverified(refusal), "if members have recovered the service, get its new fingerprint from them, not from the operator, and pass it with --fingerprint")
	}
	id, err := client.FetchIdentity(ctx, a.URLs[0], a.Timeout)
	if err != nil {
		return err
	}
	if shown := fingerprintOf(id.ServiceCertificate); !strings.EqualFold(shown, a.Fingerprint) {
		return otherFingerprint(a.URLs[0], shown)
	}
	if old := Fingerprint(s); !strings.EqualFold(old, a.Fingerprint) {
		s.Previous = append(slices.Clone(s.Previous), old)
	}
	s.ServiceCertificate = string(id.ServiceCertificate)
	return a.trustConfirmed(id.ServiceCertificate)
}

// trustConfirmed trusts a certificate for the rest of this command. A state file cannot carry that trust
// to the next one, so it also notes what the member must change.
func (a *acceptance) trustConfirmed(cert []byte) error {
	key := fingerprintOf(cert)
	a.confirmed = []client.Option{client.WithServiceCertificate(cert)}
	var steps []string
	if a.ServiceCertFile != "" {
		pinned, err := trusted.FirstFingerprint(a.ServiceCertFile)
		if err != nil {
			return err
		}
		if pinned != key {
			steps = append(steps, fmt.Sprintf("change the pin: replace %s with the new certificate (synod identity get --url %s --fingerprint %s)", a.ServiceCertFile, a.URLs[0], key))
		}
	}
	policy, _, err := a.readPolicy()
	if err != nil {
		return err
	}
	isKey := func(v evidence.Value) bool { return v.Value == key }
	// A trust file stays as it is: no fingerprint stands in for the members' signatures.
	if policy.NamesService() && policy.Consortium == nil && !slices.ContainsFunc(policy.Service, isKey) {
		policy.Service = []evidence.Value{{Value: key}}
		text, err := policy.Encode()
		if err != nil {
			return err
		}
		a.confirmed = append(a.confirmed, client.WithPolicy(text))
		steps = append(steps, fmt.Sprintf("put %s into service_keys in %s", key, a.PolicyFile))
	}
	if len(steps) > 0 {
		a.next = strings.Join(steps, ", and ") + ". Until then, the new identity is refused"
	}
	return nil
}

// acceptLoss has the member confirm what a node's history lacks. A loss can bring back removed
// members and code, so it adds the alerts for those.
func (a *acceptance) acceptLoss(ctx context.Context, node *client.Service, stored *State) (*Loss, error) {
	now, err := a.observe(ctx, node.Client(), nil, knowledge{dir: a.dir, keys: node.State().Previous})
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	statement, err := statementOf(limited, node.Client(), &now.Anchor)
	if err != nil {
		return nil, err
	}
	root, err := node.Sync(limited)
	if err != nil {
		return nil, err
	}
	if fork, err := state.CheckConsistency(limited, node.Client(), now.watch.Root, root); fork != nil || err != nil {
		return nil, cmp.Or(err, report.Unverified(fmt.Errorf("%s serves more than one history", a.URLs[0])))
	}
	loss := lossOf(stored, now.Anchor.Statement, statement)
	if loss == nil {
		return nil, hint.Add(report.Unverified(fmt.Errorf("%s lacks transaction %s, and no recovery or resume explains that", a.URLs[0], stored.Verified.Root.TxID)),
			"do not use this service. Keep your files, and show them to the other members")
	}
	if stored.Baseline != nil {
		err = a.judgeRecovery(limited, node.Client(), stored, now)
		if err != nil {
			return nil, err
		}
		a.compare(&stored.record, stored.Baseline, now)
	}
	stored.Baseline = &now.baseline
	return loss, a.ConfirmLoss(ctx, stored.Alerts, loss)
}

// lossOf returns what a founding statement admits to have lost, or nil.
func lossOf(state *State, digest string, s *founding.Statement) *Loss {
	known := founding.Anchor{}
	if state.Baseline != nil {
		known = state.Baseline.Anchor
	}
	known.Committed = state.Verified.Root.TxID
	if s.Previous == nil || digest == known.Statement {
		return nil
	}
	loss := s.Previous.Lacks(&known)
	if loss == nil {
		return nil
	}
	last := known.Committed.SeqNo
	return &Loss{First: last + 1 - synod.SeqNo(loss.Lost), Last: last, Count: loss.Lost, By: s.Kind}
}
