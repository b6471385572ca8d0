package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/govwire"
)

// Ballots for and against a proposal.
const (
	BallotFor     = "export function vote (proposal, proposerId) { return true; }"
	BallotAgainst = "export function vote (proposal, proposerId) { return false; }"
)

// ProposalState is the state of a proposal.
type ProposalState string

// The states of a proposal.
const (
	ProposalOpen      ProposalState = "Open"
	ProposalAccepted  ProposalState = "Accepted"
	ProposalRejected  ProposalState = "Rejected"
	ProposalFailed    ProposalState = "Failed"
	ProposalWithdrawn ProposalState = "Withdrawn"
	ProposalDropped   ProposalState = "Dropped"
)

// Proposal describes a proposal, its votes and its result.
type Proposal struct {
	ID           string                   `json:"proposalId"`
	Proposer     synod.MemberID           `json:"proposerId"`
	State        ProposalState            `json:"proposalState"`
	BallotCount  int                      `json:"ballotCount"`
	FinalVotes   map[string]bool          `json:"finalVotes,omitempty"`
	VoteFailures map[string]ScriptFailure `json:"voteFailures,omitempty"`
	Failure      *ScriptFailure           `json:"failure,omitempty"`
	TxID         synod.TxID               `json:"-"` // transaction ID of the response with this proposal
}

// ScriptFailure is the exception of a ballot or of the constitution.
type ScriptFailure struct {
	Reason string `json:"reason"`
	Trace  string `json:"trace,omitempty"`
}

// Action is one action of a proposal.
type Action struct {
	Name string `json:"name"`
	Args any    `json:"args,omitempty"`
}

// ProposalBody returns the JSON of a proposal.
func ProposalBody(actions ...Action) ([]byte, error) {
	b, err := json.Marshal(map[string][]Action{"actions": actions})
	if err != nil {
		return nil, fmt.Errorf("encode proposal: %w", err)
	}
	return b, nil
}

// Member acts for one member of the service. It is safe for concurrent use.
type Member struct {
	client      *Client
	signer      Signer
	now         func() time.Time
	serviceOnly bool
}

// NewMember returns a Member that signs with signer. Its messages are valid only for the
// service that the client trusts.
func NewMember(c *Client, signer Signer) *Member {
	return &Member{client: c, signer: signer, now: time.Now}
}

// NewBoundMember is NewMember for a key that is used in several services. After its first
// message, a service rejects messages of this member that do not name a service. So
// nobody can submit there a message that was signed for another service.
func NewBoundMember(c *Client, signer Signer) *Member {
	m := NewMember(c, signer)
	m.serviceOnly = true
	return m
}

// ID returns the member's ID.
func (m *Member) ID() synod.MemberID { return m.signer.ID() }

// Propose submits a proposal, the JSON text of {"actions":[…]}. A service rejects a
// proposal that is older than half of its recent proposals. Their times can be ahead of
// this machine's clock, because of a wrong clock or an attempt to block other members.
// Then Propose signs the proposal again, with the earliest time that the service accepts.
//
// The body may have a byte-order mark or be UTF-16, as editors and PowerShell save it. It
// is signed as UTF-8.
func (m *Member) Propose(ctx context.Context, body []byte) (*Proposal, error) {
	body, err := textfile.Decode(body)
	if err != nil {
		return nil, fmt.Errorf("proposal: %w", err)
	}
	msg := Message{Kind: KindProposal, CreatedAt: m.now().Unix(), Payload: body}
	p, err := m.proposal(ctx, "members/proposals:create", msg)
	if least, ok := leastCreatedAt(err); ok && least > msg.CreatedAt {
		msg.CreatedAt = least
		return m.proposal(ctx, "members/proposals:create", msg)
	}
	return p, err
}

// leastCreatedAt returns the earliest accepted time from the error for an old proposal.
func leastCreatedAt(err error) (int64, bool) {
	refused, ok := errors.AsType[*synod.Error](err)
	if !ok || refused.Code != synod.CodeProposalCreatedTooLongAgo {
		return 0, false
	}
	least, parseErr := strconv.ParseInt(refused.Message[strings.LastIndexByte(refused.Message, ' ')+1:], 10, 64)
	return least, parseErr == nil
}

// Vote submits a ballot: the text of a module that exports vote, such as
// BallotFor.
func (m *Member) Vote(ctx context.Context, proposalID, ballot string) (*Proposal, error) {
	text, err := textfile.Decode([]byte(ballot))
	if err != nil {
		return nil, fmt.Errorf("ballot: %w", err)
	}
	payload, err := json.Marshal(map[string]string{"ballot": string(text)})
	if err != nil {
		return nil, fmt.Errorf("encode ballot: %w", err)
	}
	path := fmt.Sprintf("members/proposals/%s/ballots/%s:submit", url.PathEscape(proposalID), string(m.signer.ID()))
	return m.proposal(ctx, path, Message{Kind: KindBallot, ProposalID: proposalID, Payload: payload})
}

// Withdraw withdraws a proposal of this member. The error for an unknown proposal is a
// *synod.Error with status 404.
func (m *Member) Withdraw(ctx context.Context, proposalID string) (*Proposal, error) {
	return m.proposal(ctx, "members/proposals/"+url.PathEscape(proposalID)+":withdraw",
		Message{Kind: KindWithdrawal, ProposalID: proposalID})
}

// UpdateStateDigest makes the service record the digest of its latest state, which this
// member can then acknowledge, and returns it.
func (m *Member) UpdateStateDigest(ctx context.Context) (string, error) {
	var out struct {
		StateDigest string `json:"stateDigest"`
	}
	resp, err := m.send(ctx, "members/state-digests/"+string(m.signer.ID())+":update", Message{Kind: KindStateDigest})
	if err != nil {
		return "", fmt.Errorf("update state digest: %w", err)
	}
	if err := decode(resp, &out); err != nil {
		return "", err
	}
	return out.StateDigest, nil
}

// Ack acknowledges the state with this digest. An accepted member becomes active. Ack
// returns the ID of the transaction.
func (m *Member) Ack(ctx context.Context, stateDigest string) (synod.TxID, error) {
	payload, err := json.Marshal(map[string]string{"stateDigest": stateDigest})
	if err != nil {
		return synod.TxID{}, fmt.Errorf("encode ack: %w", err)
	}
	resp, err := m.send(ctx, "members/state-digests/"+string(m.signer.ID())+":ack", Message{Kind: KindAck, Payload: payload})
	if err != nil {
		return synod.TxID{}, fmt.Errorf("acknowledge state: %w", err)
	}
	return resp.TxID, nil
}

func (m *Member) proposal(ctx context.Context, path string, msg Message) (*Proposal, error) {
	resp, err := m.send(ctx, path, msg)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", msg.Kind, err)
	}
	if resp.Status == http.StatusNoContent {
		return nil, synod.Errorf(http.StatusNotFound, synod.CodeProposalNotFound, "Proposal %s does not exist.", msg.ProposalID)
	}
	return decodeProposal(resp)
}

func decodeProposal(resp *Response) (*Proposal, error) {
	var p Proposal
	if err := decode(resp, &p); err != nil {
		return nil, err
	}
	p.TxID = resp.TxID
	return &p, nil
}

// send signs a message and posts it. Except in the case that Propose describes, it does not
// sign a refused message again, because the caller must decide this.
func (m *Member) send(ctx context.Context, path string, msg Message) (*Response, error) {
	body, err := m.sign(msg)
	if err != nil {
		return nil, err
	}
	return m.client.Submit(ctx, path, body)
}

func (m *Member) sign(msg Message) ([]byte, error) {
	if msg.CreatedAt == 0 {
		msg.CreatedAt = m.now().Unix()
	}
	var err error
	if msg.Service, err = ServiceIDOf(m.client.serviceCert); err != nil {
		return nil, err
	}
	msg.ServiceOnly = m.serviceOnly
	return Sign(m.signer, msg)
}

// Submit posts a signed governance message (see Unsigned.Finish) to a path
// under /gov, such as members/proposals:create. If the primary changes and the message had
// no effect, Submit posts it again.
func (c *Client) Submit(ctx context.Context, path string, message []byte) (*Response, error) {
	return c.resend(func() (*Response, error) {
		return c.Do(ctx, Request{
			Method: http.MethodPost,
			Path:   govwire.Path(path),
			Header: http.Header{"Content-Type": {"application/cose"}},
			Body:   message,
		})
	})
}

// gov fetches a document of the governance API.
func (c *Client) gov(ctx context.Context, path string, out any) (*Response, error) {
	return c.Get(ctx, govwire.Path(path), out)
}

// Governance fetches the document at a path below /gov, such as service/users or
// service/javascript-app?case=original. It stores the document in a *[]byte unchanged,
// and decodes it as JSON into any other type.
func (c *Client) Governance(ctx context.Context, path string, out any) error {
	text, raw := out.(*[]byte)
	if raw {
		out = nil
	}
	resp, err := c.gov(ctx, path, out)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if raw {
		*text = resp.Body
	}
	return nil
}

// Proposal fetches one proposal.
func (c *Client) Proposal(ctx context.Context, id string) (*Proposal, error) {
	if err := checkID("proposal", id); err != nil {
		return nil, err
	}
	resp, err := c.gov(ctx, "members/proposals/"+id, nil)
	if err != nil {
		return nil, fmt.Errorf("proposal %s: %w", id, err)
	}
	return decodeProposal(resp)
}

// Proposals fetches all proposals that the service lists.
func (c *Client) Proposals(ctx context.Context) ([]Proposal, error) {
	var out govwire.List[Proposal]
	if _, err := c.gov(ctx, govwire.ResourceProposals, &out); err != nil {
		return nil, fmt.Errorf("proposals: %w", err)
	}
	return out.Value, nil
}

// ProposalActions returns a proposal's JSON as it was submitted.
func (c *Client) ProposalActions(ctx context.Context, id string) (json.RawMessage, error) {
	if err := checkID("proposal", id); err != nil {
		return nil, err
	}
	resp, err := c.gov(ctx, "members/proposals/"+id+"/actions", nil)
	if err != nil {
		return nil, fmt.Errorf("actions of proposal %s: %w", id, err)
	}
	return resp.Body, nil
}

// MemberInfo describes a member.
type MemberInfo struct {
	ID                  synod.MemberID  `json:"memberId"`
	Status              string          `json:"status"` // Accepted or Active
	Data                json.RawMessage `json:"memberData"`
	Certificate         string          `json:"certificate"`
	PublicEncryptionKey string          `json:"publicEncryptionKey"`
	RecoveryRole        string          `json:"recoveryRole"`
}

// Members fetches the members of the service.
func (c *Client) Members(ctx context.Context) ([]MemberInfo, error) {
	var out govwire.List[MemberInfo]
	if _, err := c.gov(ctx, govwire.ResourceMembers, &out); err != nil {
		return nil, fmt.Errorf("members: %w", err)
	}
	return out.Value, nil
}

// Kinds of applications; see Client.Application.
const (
	ApplicationJavaScript = "javascript" // what members deploy with set_js_app
	ApplicationNative     = "native"     // linked with the node, whatever members deploy
)

// Application returns the kind of application that a node runs: ApplicationJavaScript or
// ApplicationNative. It is "" for nodes of CCF, which do not report it.
func (c *Client) Application(ctx context.Context) (string, error) {
	var out struct {
		Application string `json:"application"`
	}
	if _, err := c.Get(ctx, pathVersion, &out); err != nil {
		return "", fmt.Errorf("application: %w", err)
	}
	return out.Application, nil
}

// Network is a node's description of its service.
type Network struct {
	ServiceStatus      string          `json:"service_status"` // Opening, Open, …
	ServiceCertificate string          `json:"service_certificate"`
	CurrentView        *uint64         `json:"current_view"`
	PrimaryID          *synod.NodeID   `json:"primary_id"`
	RecoveryCount      int             `json:"recovery_count"`
	ServiceData        json.RawMessage `json:"service_data"`
}

// Network fetches a node's description of its service.
func (c *Client) Network(ctx context.Context) (*Network, error) {
	var out Network
	if _, err := c.Get(ctx, "/node/network", &out); err != nil {
		return nil, fmt.Errorf("network: %w", err)
	}
	return &out, nil
}

var errID = errors.New("want 64 hex digits")

// checkID makes sure that only a valid ID becomes part of a path.
func checkID(what, id string) error {
	if len(id) != 64 || strings.Trim(id, "0123456789abcdefABCDEF") != "" {
		return fmt.Errorf("%s ID %q: %w", what, id, errID)
	}
	return nil
}
