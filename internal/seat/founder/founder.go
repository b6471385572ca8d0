package founder

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/signing"
	"synod/internal/member/candidate"
	"synod/internal/member/records"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/seat/parties"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/internal/verify/report"
)

const (
	foundPause = 500 * time.Millisecond
	// reachTimeout is the time limit for each host's address while the command looks for the first node.
	reachTimeout = 3 * time.Second
)

// Founder is one member's part in a founding. All functions must be set.
type Founder struct {
	Service *parties.Service
	Signer  client.Signer
	Virtual bool // the member agrees to nodes without a TEE
	// HostSigner opens the key of the member's host. It fails if that is elsewhere.
	HostSigner func() (client.Signer, error)
	// Check compares a service with the charter. Its result is called when the member's activation is committed.
	Check func(context.Context, *client.Client) (activated func(), _ error)
	// Waiting is called when the founder begins to wait for something else.
	Waiting func(what string)

	client *client.Client
	first  *parties.Party // whose host has started the service
	waits  string         // what Waiting has last got
}

// WaitingError means that the time was up before the others had done their part.
type WaitingError struct{ For string }

// Error returns the message.
func (e *WaitingError) Error() string { return "still waiting for " + e.For }

// Found returns when the opening is committed. The caller closes the client.
func (f *Founder) Found(ctx context.Context) (*client.Client, error) {
	err := f.await(ctx, f.findFirstNode)
	if err != nil {
		return nil, err
	}
	err = f.open(ctx)
	if err != nil {
		f.client.Close()
		return nil, err
	}
	return f.client, nil
}

func (f *Founder) open(ctx context.Context) error {
	err := f.activate(ctx)
	if err != nil {
		return err
	}
	err = f.await(ctx, f.voteToOpen)
	if err != nil {
		return err
	}
	err = f.checkSeats(ctx)
	if err != nil {
		return err
	}
	return f.awaitCommit(ctx)
}

// await repeats a step until it waits for nothing.
func (f *Founder) await(ctx context.Context, step func(context.Context) (waitsFor string, err error)) error {
	for {
		waitsFor, err := step(ctx)
		if ctx.Err() != nil && f.waits != "" {
			return f.undecided(ctx)
		}
		if err != nil || waitsFor == "" {
			return err
		}
		if waitsFor != f.waits {
			f.waits = waitsFor
			f.Waiting(waitsFor)
		}
		_ = ctxtime.Sleep(ctx, foundPause) // the next step fails at once
	}
}

func (f *Founder) undecided(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), context.Canceled) {
		return ctx.Err()
	}
	return &WaitingError{For: f.waits}
}

// findFirstNode accepts only a service whose key one of the hosts has signed. Anybody else on the network could
// start one with the same charter.
func (f *Founder) findFirstNode(ctx context.Context) (waitsFor string, _ error) {
	var addresses []string
	for _, p := range f.Service.Hosts() {
		addresses = append(addresses, p.Host.Address)
		f.client, f.first = f.vouchedAt(ctx, seats.URLOf(p.Host.Address))
		if f.first != nil {
			return "", nil
		}
	}
	for _, address := range addresses {
		local := seats.LocalURLOf(address)
		if local == "" {
			continue
		}
		f.client, f.first = f.vouchedAt(ctx, local)
		if f.first != nil {
			return "", nil
		}
	}
	return "the first node, at one of " + strings.Join(addresses, ", "), nil
}

// vouchedAt returns the service at an address with the party whose host has started it, or nothing.
func (f *Founder) vouchedAt(ctx context.Context, url string) (*client.Client, *parties.Party) {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	cl, err := candidate.Reach(ctx, url)
	if err != nil {
		return nil, nil
	}
	key, _ := client.ServiceIDOf(cl.ServiceCertificate()) // Reach has read it
	messages, _ := candidate.Messages(ctx, cl)            // without them, nobody has vouched
	for _, p := range f.Service.Hosts() {
		if delegation.Vouched(messages, []string{p.Host.Key()}, "", key) {
			return cl, p
		}
	}
	cl.Close()
	return nil, nil
}

// activate compares the service with the charter first. An open service has changed since its charter, so a member who
// has made the check before does not repeat it.
func (f *Founder) activate(ctx context.Context) error {
	open, err := f.isOpen(ctx)
	if err != nil {
		return err
	}
	inactive, err := f.inactiveMembers(ctx)
	if err != nil {
		return err
	}
	isActive := !slices.Contains(inactive, f.Signer.ID())
	if open && isActive {
		return nil
	}
	activated, err := f.Check(ctx, f.client)
	if errors.As(err, new(*report.UnverifiedError)) {
		return hint.Add(err, "compare your party files, --recovery-threshold and --actions with those of "+f.first.Name+", who has started the service. If they are equal, send it no data")
	}
	if err != nil || isActive {
		return err
	}
	var tx synod.TxID
	for _, m := range append(f.ownHost(), client.NewMember(f.client, f.Signer)) {
		tx, err = m.ActivateUnchecked(ctx)
		if err != nil {
			return err
		}
	}
	err = f.client.WaitCommitted(ctx, tx)
	if err != nil {
		return err
	}
	activated()
	return nil
}

// ownHost returns the member's host, if its key is beside the member's. A host can activate itself later. But that
// changes the table of members after the founders have seen it, which they would have to accept in a recovery.
func (f *Founder) ownHost() []*client.Member {
	signer, err := f.HostSigner()
	if err != nil {
		return nil
	}
	isOwn := func(p *parties.Party) bool { return p != f.first && p.Host.ID() == signer.ID() }
	if !slices.ContainsFunc(f.Service.Hosts(), isOwn) {
		return nil
	}
	return []*client.Member{client.NewBoundMember(f.client, signer)}
}

func (f *Founder) isOpen(ctx context.Context) (bool, error) {
	network, err := f.client.Network(ctx)
	if err != nil {
		return false, err
	}
	return tables.ServiceStatus(network.ServiceStatus) == tables.ServiceOpen, nil
}

func (f *Founder) inactiveMembers(ctx context.Context) ([]synod.MemberID, error) {
	members, err := f.client.Members(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(f.Service.MemberIDs(), func(id synod.MemberID) bool {
		return slices.ContainsFunc(members, func(m client.MemberInfo) bool { return m.ID == id && m.Status == string(tables.MemberActive) })
	}), nil
}

// voteToOpen waits for all founders, so that each has compared the service before a vote changes it. Only the first
// one proposes, or their votes would be split among equal proposals.
func (f *Founder) voteToOpen(ctx context.Context) (waitsFor string, _ error) {
	open, err := f.isOpen(ctx)
	if err != nil || open {
		return "", err
	}
	inactive, err := f.inactiveMembers(ctx)
	if err != nil {
		return "", err
	}
	if len(inactive) > 0 {
		return f.Service.NamesOf(inactive) + " to run synod seat found", nil
	}
	body, err := f.opening(ctx)
	if err != nil {
		return "", err
	}
	equal, err := candidate.EqualProposals(ctx, f.client, body)
	if err != nil {
		return "", err
	}
	member := client.NewMember(f.client, f.Signer)
	proposer := f.Service.MemberIDs()[:1]
	switch {
	case len(equal) > 0:
		err = f.vote(ctx, member, equal[0].ID)
	case member.ID() == proposer[0]:
		err = f.propose(ctx, member, body)
	default:
		return "the proposal of " + f.Service.NamesOf(proposer) + ", who must pass the same files and flags", nil
	}
	return "the votes of the other founders", err
}

// propose looks at the service again, because the last ballot may have closed the equal proposal just now.
func (f *Founder) propose(ctx context.Context, member *client.Member, body []byte) error {
	open, err := f.isOpen(ctx)
	if err != nil || open {
		return err
	}
	_, err = member.Propose(ctx, body)
	return err
}

func (f *Founder) vote(ctx context.Context, member *client.Member, proposal string) error {
	voted, err := candidate.HasVoted(ctx, f.client, proposal, member.ID())
	if err == nil && !voted {
		_, err = member.Vote(ctx, proposal, client.BallotFor)
	}
	open, _ := f.isOpen(ctx)
	if open {
		return nil // the votes of the others may have been enough
	}
	return err
}

func (f *Founder) opening(ctx context.Context) ([]byte, error) {
	var trusted nodewire.Nodes
	_, err := f.client.Get(ctx, "/node/network/nodes?status=Trusted", &trusted)
	if err != nil {
		return nil, err
	}
	if len(trusted.Nodes) == 0 {
		return nil, errors.New("the service lists no trusted node")
	}
	// The constitution refuses the opening if there is a second one.
	first := synod.NodeID(trusted.Nodes[0].NodeID)
	return client.ProposalBody(f.Service.Opening(f.client.ServiceCertificate(), f.first, first, f.Virtual)...)
}

// checkSeats tells a founder whose vote was not needed that the others have opened the service with these seats.
func (f *Founder) checkSeats(ctx context.Context) error {
	all, err := seats.List(ctx, f.client)
	if err != nil {
		return err
	}
	isAsMeant := func(seat seats.Seat, p *parties.Party) bool { return seat.Name == p.Name && seat.HostID == p.Host.ID() }
	if !slices.EqualFunc(all, f.Service.Hosts(), isAsMeant) {
		return hint.Add(report.Unverified(errors.New("the service is open, but its seats are not those of the party files")), "compare with synod seat list")
	}
	return nil
}

// awaitCommit waits for the commit of the opening, which the trust file's floor must include.
func (f *Founder) awaitCommit(ctx context.Context) error {
	resp, err := f.client.Get(ctx, "/node/network", nil)
	if err != nil {
		return err
	}
	return f.client.WaitCommitted(ctx, resp.TxID)
}

// TrustFile returns that of the service which Found has opened. code is nil if the founders name none.
func (f *Founder) TrustFile(ctx context.Context, code *evidence.Policy) (*signing.File, error) {
	file, err := records.TrustFile(ctx, f.client, code)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(succession.Keys(file.Policy.Consortium.Members), f.Service.MemberKeys()) {
		return nil, hint.Add(report.Unverified(errors.New("the service's members are not those of the party files")), "compare with synod member list")
	}
	return file, nil
}
