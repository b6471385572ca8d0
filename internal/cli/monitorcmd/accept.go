package monitorcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
	"synod/internal/verify/anchors"
	"synod/internal/verify/evidence"
)

const acceptHelp = `Prints the alerts of --dir, and removes them. The monitor may keep running.

After a rollback, a fork or a new identity, it asks the first --url, and moves the
monitor and the anchor to that history. It names the transactions that the
recovery or the resume has lost, and asks you; without a terminal, pass their
number with --accept-loss. An identity that no policy verifies needs --fingerprint.
After that, change --service-cert to the new certificate.

With --state, it does the same for the state file of a client or of synod proxy.
End that program first.`

// acceptance is the command that accepts.
type acceptance struct {
	*service
	dir                    directory
	stateFile, fingerprint string
	loss                   uint64

	trusted *string // the key that the node has matched
	next    string  // what the member must change, or ""
}

// accepted is its result.
type accepted struct {
	Alerts        []alert    `json:"alerts"`
	Lost          *lost      `json:"lost,omitempty"`
	Fingerprint   string     `json:"fingerprint"`
	TransactionID synod.TxID `json:"transaction_id"` // of the root from which the history goes on
	Trusted       *string    `json:"trusted"`
	Next          string     `json:"next,omitempty"`
}

// lost is a range of sequence numbers. Transactions after the last poll are lost too.
type lost struct {
	First synod.SeqNo   `json:"first"`
	Last  synod.SeqNo   `json:"last"`
	Count uint64        `json:"count"`
	By    founding.Kind `json:"by"`
}

func (l *lost) String() string {
	return fmt.Sprintf("the %s has lost transactions %d to %d (%d), and any later ones that you have not seen", l.By, l.First, l.Last, l.Count)
}

func newAccept(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "accept --dir DIR | --state FILE", Short: "Accept a monitor's alerts, or a recovery that has lost transactions", Long: acceptHelp,
		Example: "  synod monitor accept --dir monitor", Args: command.Args(cobra.NoArgs),
	}
	a, p := &acceptance{service: newService(env, c)}, command.NewPrinter(env, c)
	f := c.Flags()
	f.StringVar((*string)(&a.dir), "dir", "", "directory of the monitor")
	f.StringVar(&a.stateFile, "state", "", "state file of a client or of the proxy")
	f.StringVar(&a.fingerprint, "fingerprint", "", "fingerprint of the new identity, from other members")
	f.Uint64Var(&a.loss, "accept-loss", 0, "accept the loss of this number of transactions")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if (a.dir == "") == (a.stateFile == "") {
			return command.Usagef(cmd, "pass either --dir or --state")
		}
		accept := a.acceptAlerts
		if a.dir == "" {
			accept = a.acceptState
		}
		out, err := accept(cmd)
		if err != nil {
			return err
		}
		out.Trusted, out.Next = a.trusted, a.next
		return p.Line(out, "%s", out.text())
	}
	return c
}

func (out *accepted) text() string {
	var b strings.Builder
	for _, a := range out.Alerts {
		fmt.Fprintf(&b, "accepted: %s\n", a)
	}
	if out.Lost != nil {
		fmt.Fprintf(&b, "accepted: %s\n", out.Lost)
	}
	fmt.Fprintf(&b, "service %s: goes on from %s", out.Fingerprint, out.TransactionID)
	if out.Next != "" {
		fmt.Fprintf(&b, "\nnext: %s", out.Next)
	}
	return b.String()
}

func resultOf(m *memory, loss *lost) *accepted {
	return &accepted{Alerts: m.Alerts, Lost: loss, Fingerprint: fingerprint(m.state), TransactionID: m.state.Root.TxID}
}

func (a *acceptance) acceptState(cmd *cobra.Command) (*accepted, error) {
	state, err := readState(a.stateFile)
	if err != nil {
		return nil, err
	}
	m := &memory{record: record{Alerts: []alert{}}, state: state}
	loss, err := a.moveOn(cmd, m)
	if err != nil {
		return nil, err
	}
	return resultOf(m, loss), wholefile.WriteJSON(a.stateFile, m.state)
}

// acceptAlerts does not hold the lock while the member thinks, so that the monitor goes on.
func (a *acceptance) acceptAlerts(cmd *cobra.Command) (*accepted, error) {
	m, err := a.dir.load()
	if err != nil {
		return nil, err
	}
	if m.state == nil {
		return nil, fmt.Errorf("no monitor has used %s: pass the --dir of synod monitor", a.dir)
	}
	before := m.state
	var loss *lost
	if m.has(kindRollback, kindFork, kindIdentity) {
		if loss, err = a.moveOn(cmd, m); err != nil {
			return nil, err
		}
	}
	lock, err := a.dir.lock(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	stored, err := a.dir.load()
	if err != nil {
		return nil, err
	}
	if loss != nil || fingerprint(before) != fingerprint(m.state) {
		if !same(stored.state, before) {
			return nil, hint.Add(errors.New("the monitor has seen more of the old history meanwhile: nothing was accepted"), "a node still serves it: have the operator end that node")
		}
		if err := a.store(m, loss); err != nil {
			return nil, err
		}
		stored.Seen = m.Seen
	}
	stored.Failing = time.Time{}
	stored.Alerts = slices.DeleteFunc(stored.Alerts, func(x alert) bool {
		return slices.ContainsFunc(m.Alerts, func(named alert) bool { return named.ID == x.ID })
	})
	return resultOf(m, loss), wholefile.WriteJSON(a.dir.path(recordFile), stored.record)
}

// store moves the anchor and the state. The alerts go last, so that a crash leaves them.
func (a *acceptance) store(m *memory, loss *lost) error {
	if loss != nil {
		if err := anchors.Replace(a.env.Getenv, &m.Seen.Anchor); err != nil {
			return errors.New(anchors.NotSaved(err))
		}
	}
	return wholefile.WriteJSON(a.dir.path(stateFile), m.state)
}

// moveOn moves the memory to the history that the service has now, if the member agrees. It returns
// what that history has lost, or nil.
func (a *acceptance) moveOn(cmd *cobra.Command, m *memory) (*lost, error) {
	if err := a.check(cmd); err != nil {
		return nil, err
	}
	ctx, known := cmd.Context(), *m.state
	node, err := a.connect(ctx, a.urls[0], &known)
	if refused, ok := errors.AsType[*client.IdentityError](err); ok && (refused.Reason == client.ReasonChanged || refused.Reason == client.ReasonOtherService) {
		if err := a.takeIdentity(ctx, &known, err); err != nil {
			return nil, err
		}
		node, err = a.connectToSuccessor(ctx, known)
	}
	broken := errors.As(err, new(*client.HistoryError))
	if broken {
		known.Root = nil
		node, err = a.connect(ctx, a.urls[0], &known)
	}
	if err != nil {
		return nil, err
	}
	defer node.Close()
	state := new(node.State())
	if a.fingerprint != "" && !strings.EqualFold(a.fingerprint, fingerprint(state)) {
		return nil, otherFingerprint(a.urls[0], fingerprint(state))
	}
	var loss *lost
	if broken {
		if loss, err = a.takeLoss(ctx, node, m); err != nil {
			return nil, err
		}
		state = new(node.State())
	}
	m.state, a.trusted = state, trustedBy(node)
	return loss, nil
}

// connectToSuccessor connects to a new identity, which has not signed the root of the state. The error
// is a *client.HistoryError if its history lacks that root.
func (a *acceptance) connectToSuccessor(ctx context.Context, s client.State) (*client.Service, error) {
	old := s.Root
	s.Root = nil
	node, err := a.connect(ctx, a.urls[0], &s)
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	if root := node.State().Root; root.TxID.SeqNo >= old.TxID.SeqNo {
		fork, err := relate(limited, node.Client(), old, root)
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
	return hint.Add(command.Unverified(fmt.Errorf("%s shows the fingerprint %s, not yours", url, shown)), "compare both with other members before you trust this node")
}

// takeIdentity puts an identity into a state, if the member has named its fingerprint.
func (a *acceptance) takeIdentity(ctx context.Context, s *client.State, refusal error) error {
	if a.fingerprint == "" {
		return hint.Add(command.Unverified(refusal), "if members have recovered the service, get its new fingerprint from them, not from the operator, and pass it with --fingerprint")
	}
	id, err := client.FetchIdentity(ctx, a.urls[0], a.timeout)
	if err != nil {
		return err
	}
	if shown := fingerprintOf(id.ServiceCertificate); !strings.EqualFold(shown, a.fingerprint) {
		return otherFingerprint(a.urls[0], shown)
	}
	if old := fingerprint(s); !strings.EqualFold(old, a.fingerprint) {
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
	if a.pin != "" {
		pinned, err := trusted.FirstFingerprint(a.pin)
		if err != nil {
			return err
		}
		if pinned != key {
			steps = append(steps, fmt.Sprintf("change the pin: replace %s with the new certificate (synod identity get --url %s --fingerprint %s)", a.pin, a.urls[0], key))
		}
	}
	policy, err := command.ReadPolicy(a.env, a.policy)
	if err != nil {
		return err
	}
	isKey := func(v evidence.Value) bool { return v.Value == key }
	if policy != nil && len(policy.Service) > 0 && !slices.ContainsFunc(policy.Service, isKey) {
		policy.Service = []evidence.Value{{Value: key}}
		text, err := policy.Encode()
		if err != nil {
			return err
		}
		a.confirmed = append(a.confirmed, client.WithPolicy(text))
		steps = append(steps, fmt.Sprintf("put %s into service_keys in %s", key, a.policy))
	}
	if len(steps) > 0 {
		a.next = strings.Join(steps, ", and ") + ". Until then, the new identity is refused"
	}
	return nil
}

// takeLoss has the member confirm what a node's history lacks. A loss can bring back removed
// members and code, so it adds the alerts for those.
func (a *acceptance) takeLoss(ctx context.Context, node *client.Service, m *memory) (*lost, error) {
	now, err := a.look(ctx, node.Client(), nil)
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	statement, err := statementOf(limited, node.Client(), &now.Anchor)
	if err != nil {
		return nil, err
	}
	root, err := node.Sync(limited)
	if err != nil {
		return nil, err
	}
	if fork, err := relate(limited, node.Client(), now.watch.Root, root); fork != nil || err != nil {
		return nil, cmp.Or(err, command.Unverified(fmt.Errorf("%s serves more than one history", a.urls[0])))
	}
	loss := lossOf(m, now.Anchor.Statement, statement)
	if loss == nil {
		return nil, hint.Add(command.Unverified(fmt.Errorf("%s lacks transaction %s, and no recovery or resume explains that", a.urls[0], m.state.Root.TxID)),
			"do not use this service. Keep your files, and show them to the other members")
	}
	if m.Seen != nil {
		m.compare(m.Seen, now)
	}
	m.Seen = &now.seen
	return loss, a.confirm(ctx, m, loss)
}

// lossOf returns what a founding statement admits to have lost, or nil.
func lossOf(m *memory, digest string, s *founding.Statement) *lost {
	known := founding.Anchor{}
	if m.Seen != nil {
		known = m.Seen.Anchor
	}
	known.Committed = m.state.Root.TxID
	if s.Previous == nil || digest == known.Statement {
		return nil
	}
	loss := s.Previous.Lacks(&known)
	if loss == nil {
		return nil
	}
	last := known.Committed.SeqNo
	return &lost{First: last + 1 - synod.SeqNo(loss.Lost), Last: last, Count: loss.Lost, By: s.Kind}
}

func (a *acceptance) confirm(ctx context.Context, m *memory, loss *lost) error {
	if a.loss >= loss.Count {
		return nil
	}
	for _, x := range m.Alerts {
		_, _ = fmt.Fprintln(a.env.Stderr, x)
	}
	refusal := hint.Add(command.Unverified(errors.New(command.Visible(loss.String()))),
		fmt.Sprintf("ask the operator for a longer ledger. A shorter one can bring back removed members and code. To accept the loss, pass --accept-loss %d", loss.Count))
	if a.loss > 0 || !command.IsTerminal(a.env.Stdin) {
		return refusal
	}
	_, _ = fmt.Fprintf(a.env.Stderr, "%s.\nTo accept that, type %d: ", command.Visible(loss.String()), loss.Count)
	typed := make(chan string, 1)
	// Goroutine: ends with the line, or with the process, which Ctrl-C must be able to end.
	go func() {
		line, _ := bufio.NewReader(a.env.Stdin).ReadString('\n') //nolint:errcheck // no line is no consent
		typed <- strings.TrimSpace(line)
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case line := <-typed:
		if line != strconv.FormatUint(loss.Count, 10) {
			return refusal
		}
		return nil
	}
}
