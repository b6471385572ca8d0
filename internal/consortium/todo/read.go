package todo

import (
	"bytes"
	"context"
	"net/http"

	"synod"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

// Read returns the input for all members of a service, with its open proposals. The caller adds the recovery, the
// signatures and the keepers. After an error, the input has what was read before.
func Read(ctx context.Context, read govwire.Reader, electorate *tally.Electorate) (*Input, error) {
	in := &Input{Electorate: electorate}
	members, err := govwire.ReadMembers(ctx, read)
	if err != nil {
		return in, err
	}
	for _, m := range members {
		member := Member{ID: m.ID, HasKeeper: m.KeeperKey() != ""}
		cert, err := identity.ParseCertPEM([]byte(m.Certificate))
		if err == nil { // else it can sign nothing
			member.Key = trusted.Fingerprint(cert)
		}
		in.Members = append(in.Members, member)
	}
	info, err := govwire.ReadInfo(ctx, read)
	if err != nil {
		return in, err
	}
	in.Status = info.Status
	in.FoundedSealing = info.FoundedSealing
	in.Certificate = info.Certificate
	return in, in.readProposals(ctx, read)
}

func (in *Input) readProposals(ctx context.Context, read govwire.Reader) error {
	var listed govwire.List[struct {
		ID       string               `json:"proposalId"`
		Proposer synod.MemberID       `json:"proposerId"`
		State    tables.ProposalState `json:"proposalState"`
	}]
	err := read(ctx, govwire.ResourceProposals, &listed)
	if err != nil {
		return err
	}
	for _, p := range listed.Value {
		if p.State != tables.ProposalOpen {
			continue
		}
		err = in.readProposal(ctx, read, Proposal{ID: p.ID, Proposer: p.Proposer})
		if synod.HasStatus(err, http.StatusNotFound) { // it has just been decided
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readProposal adds a proposal, unless it can have no effect. A service can have many of those, so it skips their ballots.
func (in *Input) readProposal(ctx context.Context, read govwire.Reader, p Proposal) error {
	err := read(ctx, govwire.ProposalResource(p.ID)+"/actions", &p.Body)
	if err == nil && in.Nodes == nil && bytes.Contains(p.Body, []byte(`"node_id"`)) {
		err = in.readNodes(ctx, read)
	}
	if err != nil {
		return err
	}
	if in.hasNoEffect(p.Body) {
		in.Dead = append(in.Dead, p.ID)
		return nil
	}
	p.Votes, err = in.Electorate.Read(ctx, read, p.ID)
	if err == nil {
		in.Proposals = append(in.Proposals, p)
	}
	return err
}

func (in *Input) readNodes(ctx context.Context, read govwire.Reader) error {
	var nodes govwire.List[struct {
		ID string `json:"nodeId"`
	}]
	err := read(ctx, "service/nodes", &nodes)
	for _, n := range nodes.Value {
		in.Nodes = append(in.Nodes, n.ID)
	}
	return err
}
