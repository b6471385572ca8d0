package records

import (
	"bytes"
	"context"
	"fmt"
	"net/http"

	"synod"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/member/state"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Member is a member with its records, connected to one node.
type Member struct {
	State  state.Dir
	Client *client.Client
	ID     synod.MemberID
	// Signer signs and sends the statements. If it is nil, they are only recorded and returned.
	Signer *client.Member
	// Policy is the member's own policy or trust file, or nil.
	Policy *evidence.Policy
	// Refused is signing.Input.Refused.
	Refused []byte
}

// For returns the Member for a key that is on this machine.
func For(dir state.Dir, cl *client.Client, signer *client.Member) *Member {
	return &Member{State: dir, Client: cl, ID: signer.ID(), Signer: signer}
}

// Begin carries out signing.Begin.
func (m *Member) Begin(ctx context.Context, checked []succession.Member) (*signing.Output, error) {
	return m.carryOut(ctx, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.Begin(node, in, checked)
	})
}

// Succeed carries out signing.Succeed. Without want.State, it uses the saved one.
func (m *Member) Succeed(ctx context.Context, want signing.Recovery) (*signing.Output, error) {
	want = m.withState(want)
	out, err := m.carryOut(ctx, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.Succeed(node, in, want)
	})
	if err != nil || want.AcceptLoss == 0 {
		return out, err
	}
	return out, m.State.AcceptLoss(ctx, m.Client, m.Policy, want.AcceptLoss)
}

// Vote carries out signing.Vote. The caller sends the ballot afterwards.
func (m *Member) Vote(ctx context.Context, proposalID string, body []byte) (*signing.Output, error) {
	return m.carryOut(ctx, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.Vote(node, in, proposalID, body)
	})
}

// VoteUnread carries out signing.VoteUnread.
func (m *Member) VoteUnread(ctx context.Context, proposalID string, body []byte) (*signing.Output, error) {
	return m.carryOut(ctx, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.VoteUnread(node, in, proposalID, body)
	})
}

// Confirm carries out signing.Confirm.
func (m *Member) Confirm(ctx context.Context, digest string) (*signing.Output, error) {
	return m.carryOut(ctx, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.Confirm(node, in, digest)
	})
}

// SignFirmware carries out signing.SignFirmware.
func (m *Member) SignFirmware(ctx context.Context, firmware string) (*signing.Output, error) {
	return m.carryOut(ctx, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.SignFirmware(node, in, firmware)
	})
}

// Note saves what the member says about a recovery.
func (m *Member) Note(ctx context.Context, candidate signing.Candidate) error {
	return m.changeRecords(ctx, func(all *signing.Records) { all.Note(candidate) })
}

// Forget removes what Note has saved about a key.
func (m *Member) Forget(ctx context.Context, key string) error {
	return m.changeRecords(ctx, func(all *signing.Records) { all.Forget(key) })
}

// IsNoted is signing.Records.IsNoted.
func (m *Member) IsNoted(ctx context.Context, key string) (bool, error) {
	all, err := m.records(ctx)
	return err == nil && all.IsNoted(key), err
}

func (m *Member) changeRecords(ctx context.Context, change func(*signing.Records)) error {
	_, memberKey, err := m.input(ctx)
	if err != nil {
		return err
	}
	return m.State.UpdateRecords(ctx, memberKey, func(old []byte) ([]byte, error) { return changed(old, change) })
}

// MarkCopy states in the service's ledger that it is a copy. Keepers and other members do not see this one's records.
func (m *Member) MarkCopy(ctx context.Context, key string) error {
	err := m.publish(ctx, [][]byte{recovery.CopyMark(key)})
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil // such a node carries no successions either
	}
	return err
}

// Record returns the member's record of the service that has had a key, or nil. The caller must not change it.
func (m *Member) Record(ctx context.Context, key string) (*signing.Record, error) {
	all, err := m.records(ctx)
	if err != nil {
		return nil, err
	}
	return all.Of(key), nil
}

// Lineage is signing.Records.Lineage for the service that the member talks to, which has a key.
func (m *Member) Lineage(ctx context.Context, key string, named ...string) ([]string, error) {
	all, err := m.records(ctx)
	if err != nil {
		return nil, err
	}
	return all.Lineage(key, m.Client.URL(), named...), nil
}

func (m *Member) records(ctx context.Context) (*signing.Records, error) {
	_, memberKey, err := m.input(ctx)
	if err != nil {
		return nil, err
	}
	return m.State.Records(memberKey)
}

// Follow brings an existing record up to date if the service lists other members. It returns that
// change if too few members have signed it. Usually it takes one request, so it can follow each vote.
func (m *Member) Follow(ctx context.Context) (*signing.Change, error) {
	roster, err := Ask(ctx, m.Client, signing.ReadRoster)
	if err != nil {
		return nil, err
	}
	in, memberKey, err := m.inputWithRecords(roster)
	if err != nil {
		return nil, err
	}
	changed, err := signing.MembersChanged(in, roster)
	if err != nil {
		return nil, err
	}
	if !changed {
		return nil, m.noteOperators(ctx, in, memberKey, roster)
	}
	out, err := m.carryOut(ctx, signing.Follow)
	if err != nil {
		return nil, err
	}
	return out.Unproven, nil
}

// NoteOperators carries out signing.WithOperators.
func (m *Member) NoteOperators(ctx context.Context) error {
	roster, err := Ask(ctx, m.Client, signing.ReadRoster)
	if err != nil {
		return err
	}
	in, memberKey, err := m.inputWithRecords(roster)
	if err != nil {
		return err
	}
	return m.noteOperators(ctx, in, memberKey, roster)
}

func (m *Member) noteOperators(ctx context.Context, in signing.Input, memberKey string, roster signing.Roster) error {
	next, err := signing.WithOperators(in, roster)
	if err != nil || next == nil {
		return err
	}
	return m.State.UpdateRecords(ctx, memberKey, func(old []byte) ([]byte, error) {
		if !bytes.Equal(old, in.Records) {
			return old, nil // another command has just moved the record on
		}
		return next, nil
	})
}

// CheckPrevious is signing.CheckPrevious with the member's records.
func (m *Member) CheckPrevious(ctx context.Context, key string) error {
	in, memberKey, err := m.input(ctx)
	if err != nil {
		return err
	}
	in.Records, err = m.State.RecordsText(memberKey)
	if err != nil {
		return err
	}
	_, err = Ask(ctx, m.Client, func(node *evidence.Gatherer) (struct{}, error) {
		return struct{}{}, signing.CheckPrevious(node, in, key)
	})
	return err
}

// Review is signing.Review with the member's records. Without want.State, it uses the saved one.
func (m *Member) Review(ctx context.Context, want signing.Recovery) (*signing.Reviewed, error) {
	want = m.withState(want)
	in, memberKey, err := m.input(ctx)
	if err != nil {
		return nil, err
	}
	in.Records, err = m.State.RecordsText(memberKey)
	if err != nil {
		return nil, err
	}
	return Ask(ctx, m.Client, func(node *evidence.Gatherer) (*signing.Reviewed, error) { return signing.Review(node, in, want) })
}

func (m *Member) withState(want signing.Recovery) signing.Recovery {
	if want.Seen == nil {
		want.State = m.State.ForReview()
	}
	return want
}

// input returns the member's input without its records, and the key that names them.
func (m *Member) input(ctx context.Context) (in signing.Input, memberKey string, err error) {
	roster, err := Ask(ctx, m.Client, signing.ReadRoster)
	if err != nil {
		return in, "", err
	}
	return m.inputFrom(roster)
}

func (m *Member) inputFrom(roster signing.Roster) (in signing.Input, memberKey string, err error) {
	cert := roster.Certificate(m.ID)
	if cert == nil {
		return in, "", &signing.Error{Reason: signing.ReasonNotMember, Message: fmt.Sprintf("the service has no member %s", m.ID)}
	}
	in = signing.Input{Service: string(m.Client.ServiceCertificate()), Address: m.Client.URL(), Member: identity.CertPEM(cert.Raw), Policy: m.Policy}
	in.Refused = m.Refused
	in.Keeper = m.Signer != nil && m.Signer.IsKeeper()
	return in, trusted.Fingerprint(cert), nil
}

func (m *Member) inputWithRecords(roster signing.Roster) (in signing.Input, memberKey string, err error) {
	in, memberKey, err = m.inputFrom(roster)
	if err != nil {
		return in, "", err
	}
	in.Records, err = m.State.RecordsText(memberKey)
	return in, memberKey, err
}

// carryOut decides, saves the records, and only then signs.
func (m *Member) carryOut(ctx context.Context, decide func(*evidence.Gatherer, signing.Input) (*signing.Output, error)) (*signing.Output, error) {
	in, memberKey, err := m.input(ctx)
	if err != nil {
		return nil, err
	}
	in.Roots = trust.RootsIn(ctx)
	var out *signing.Output
	var original *signing.Original // that still runs
	err = m.State.UpdateRecords(ctx, memberKey, func(old []byte) ([]byte, error) {
		in.Records = old
		out, err = Ask(ctx, m.Client, func(node *evidence.Gatherer) (*signing.Output, error) { return decide(node, in) })
		if err != nil {
			return nil, err
		}
		original = firstRunning(ctx, out.Replaces)
		if original != nil {
			// Otherwise a repeated command would sign as soon as the original is out of reach for a moment.
			return withCopy(old, in.Service)
		}
		return out.Records, ctx.Err() // a request that was interrupted shows nothing
	})
	if err != nil {
		return nil, err
	}
	if original != nil {
		return nil, &signing.Error{Reason: signing.ReasonCopy, Message: "the original service still runs at " + original.Address + ", so this one is a copy"}
	}
	return out, m.publish(ctx, out.Statements)
}

func firstRunning(ctx context.Context, originals []signing.Original) *signing.Original {
	for _, original := range originals {
		if isRunning(ctx, original) {
			return &original
		}
	}
	return nil
}

// withCopy returns records in which the service with a certificate is a copy.
func withCopy(records []byte, certificate string) ([]byte, error) {
	service, err := trusted.Parse([]byte(certificate))
	if err != nil {
		return nil, err
	}
	return changed(records, func(all *signing.Records) { all.Note(signing.Candidate{Key: service.Fingerprint(), Copy: true}) })
}

func changed(records []byte, change func(*signing.Records)) ([]byte, error) {
	all, err := signing.ParseRecords(records)
	if err != nil {
		return nil, err
	}
	change(all)
	return all.Encode()
}

// publish signs and sends statements, and waits for their commit.
func (m *Member) publish(ctx context.Context, statements [][]byte) error {
	if m.Signer == nil {
		return nil
	}
	var sent []synod.TxID
	for _, statement := range statements {
		tx, err := m.Signer.SubmitSuccession(ctx, statement)
		if err != nil {
			return err
		}
		sent = append(sent, tx)
	}
	for _, tx := range sent {
		err := m.Client.WaitCommitted(ctx, tx)
		if err != nil {
			return err
		}
	}
	return nil
}
