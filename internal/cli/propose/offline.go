package propose

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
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
	"synod/internal/cli/activate"
	"synod/internal/cli/command"
	"synod/internal/member/pemfile"
)

// Prepared is a governance request that waits for a signature made elsewhere,
// for instance by an HSM. The file holds nothing secret.
type Prepared struct {
	MemberID   synod.MemberID `json:"member_id"`
	Curve      string         `json:"curve"` // P-256, P-384 or P-521
	Path       string         `json:"path"`  // under /gov
	Kind       client.Kind    `json:"kind"`
	ProposalID string         `json:"proposal_id,omitempty"`
	CreatedAt  int64          `json:"created_at"`
	Service    string         `json:"service,omitempty"` // ID of the service that accepts it
	Payload    []byte         `json:"payload"`
	Digest     string         `json:"digest"` // hex; what to sign
	// Activation is what the service is compared with before a request of an activation is sent.
	Activation *activate.Expected `json:"activation,omitempty"`
}

// Unsigned returns the message that lacks only its signature.
func (r *Prepared) Unsigned() (*client.Unsigned, error) {
	curve, ok := pemfile.MemberCurves[r.Curve]
	if !ok {
		return nil, fmt.Errorf("curve %q: want P-256, P-384 or P-521", r.Curve)
	}
	return client.Prepare(r.MemberID, curve, client.Message{
		Kind: r.Kind, ProposalID: r.ProposalID, CreatedAt: r.CreatedAt, Payload: r.Payload, Service: r.Service,
	})
}

// ExplainRefusal says how to sign a proposal that the service finds too old. After a clock was ahead, a new request
// would be too old as well. file has the request.
func (r *Prepared) ExplainRefusal(cause error, file string) error {
	refused, ok := errors.AsType[*synod.Error](cause)
	if !ok || refused.Code != synod.CodeProposalCreatedTooLongAgo {
		return cause
	}
	least, err := strconv.ParseInt(refused.Message[strings.LastIndexByte(refused.Message, ' ')+1:], 10, 64)
	if err != nil || least <= time.Now().Unix() {
		return hint.Add(cause, "write a new request with --digest-out, and sign that")
	}
	later := *r
	later.CreatedAt = least
	u, err := later.Unsigned()
	if err != nil {
		return errors.Join(cause, err)
	}
	return hint.Add(cause, fmt.Sprintf("a clock is or was wrong. To date the proposal %s, set created_at in %s to %d, and sign the digest %x",
		time.Unix(least, 0).UTC().Format(time.RFC3339), file, least, u.Digest()))
}

// Offline holds the flags that ask for a prepared request.
type Offline struct {
	out *string
	// Activation goes into the request.
	Activation *activate.Expected
}

// NewOffline adds --cert and --digest-out to a command.
func NewOffline(c *cobra.Command) *Offline {
	c.Flags().String("cert", "", "with --digest-out: certificate of the signing member")
	return &Offline{
		out: c.Flags().String("digest-out", "", "write the request to be signed to this file instead of sending it"),
	}
}

// Wanted reports whether the request is to be written to a file instead of being sent.
func (o *Offline) Wanted() bool { return *o.out != "" }

// MemberIDs returns the members for whom a running command acts, by --as or by --cert.
func MemberIDs(cmd *cobra.Command) ([]synod.MemberID, error) {
	if cmd.Flag("digest-out").Value.String() != "" {
		id, _, err := readMember(cmd)
		return []synod.MemberID{id}, err
	}
	members, err := LoadMembers(cmd, nil, MemberNames(cmd))
	ids := make([]synod.MemberID, len(members))
	for i, m := range members {
		ids[i] = m.ID()
	}
	return ids, err
}

// MemberNames returns the values of a running command's --as.
func MemberNames(cmd *cobra.Command) []string {
	names, _ := cmd.Flags().GetStringArray("as") // without that flag, there are none
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// readMember reads the file of --cert.
func readMember(cmd *cobra.Command) (synod.MemberID, *ecdsa.PublicKey, error) {
	file := cmd.Flag("cert").Value.String()
	if file == "" {
		return "", nil, command.Usagef(cmd, "--digest-out requires --cert")
	}
	cert, err := pemfile.Read(file, pemfile.MemberLeaf)
	if err != nil {
		return "", nil, fmt.Errorf("read member certificate: %w", err)
	}
	return client.MemberOf([]byte(cert))
}

// WriteBallot prepares a ballot.
func (o *Offline) WriteBallot(cmd *cobra.Command, p *command.Printer, proposalID, ballot string) error {
	payload, err := json.Marshal(map[string]string{"ballot": ballot})
	if err != nil {
		return fmt.Errorf("encode ballot: %w", err)
	}
	return o.Write(cmd, p, "members/proposals/"+proposalID+"/ballots/{member}:submit",
		client.Message{Kind: client.KindBallot, ProposalID: proposalID, Payload: payload})
}

// WriteAck prepares the acknowledgement of a state digest.
func (o *Offline) WriteAck(cmd *cobra.Command, p *command.Printer, stateDigest string) error {
	if b, err := hex.DecodeString(stateDigest); err != nil || len(b) != sha256.Size {
		return command.Usagef(cmd, "--state-digest %q: want 64 hex digits", stateDigest)
	}
	payload, err := json.Marshal(map[string]string{"stateDigest": stateDigest})
	if err != nil {
		return fmt.Errorf("encode acknowledgement: %w", err)
	}
	return o.Write(cmd, p, "members/state-digests/{member}:ack", client.Message{Kind: client.KindAck, Payload: payload})
}

// Write prepares a message; {member} in the path stands for the signer.
func (o *Offline) Write(cmd *cobra.Command, p *command.Printer, path string, m client.Message) error {
	id, pub, err := readMember(cmd)
	if err != nil {
		return err
	}
	service, err := meantFor(cmd)
	if err != nil {
		return err
	}
	if m.Kind == client.KindProposal {
		if m.Payload, err = withoutVote(cmd, m.Payload); err != nil {
			return err
		}
	}
	r := Prepared{
		MemberID: id, Curve: pub.Curve.Params().Name, Path: strings.ReplaceAll(path, "{member}", string(id)), Kind: m.Kind,
		ProposalID: m.ProposalID, CreatedAt: time.Now().Unix(), Payload: m.Payload, Service: service, Activation: o.Activation,
	}
	u, err := r.Unsigned()
	if err != nil {
		return err
	}
	r.Digest = hex.EncodeToString(u.Digest())
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return fmt.Errorf("encode request: %w", err)
	}
	if err := command.Save(cmd.ErrOrStderr(), *o.out, append(text, '\n')); err != nil {
		return fmt.Errorf("write request: %w", err)
	}
	return p.Line(r, "%s", r.Digest)
}

// meantFor returns the ID of the service of --service-cert or --policy. A message without it could be replayed
// from the public ledger to every service that knows the member's key.
func meantFor(cmd *cobra.Command) (string, error) {
	cert, err := command.ServiceCertificate(cmd)
	if err != nil {
		return "", err
	}
	if cert == nil {
		return "", command.Usagef(cmd, "--digest-out must name the service, or the request would be valid in every service that knows your key: pass --service-cert or --policy")
	}
	return client.ServiceIDOf(cert)
}
