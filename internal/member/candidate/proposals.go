package candidate

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/govwire"
)

// EqualProposals returns the open proposals that have the actions of body.
func EqualProposals(ctx context.Context, cl *client.Client, body []byte) ([]client.Proposal, error) {
	return equalInState(ctx, cl, body, client.ProposalOpen, nil)
}

// openingsInState is equalInState for the proposal that opens the service of cl. A recovery can leave open proposals
// behind, and a keeper looks twice a second, so it reads each of those only once.
func openingsInState(ctx context.Context, cl *client.Client, body []byte, state client.ProposalState) ([]client.Proposal, error) {
	return equalInState(ctx, cl, body, state, &deadOpenings)
}

// equalInState skips the proposals in dead, and adds those that do not open the service of cl. dead may be nil.
func equalInState(ctx context.Context, cl *client.Client, body []byte, state client.ProposalState, dead *idSet) ([]client.Proposal, error) {
	all, err := cl.Proposals(ctx)
	if err != nil {
		return nil, err
	}
	var equal []client.Proposal
	for _, p := range all {
		if p.State != state || dead.has(p.ID) {
			continue
		}
		actions, err := cl.ProposalActions(ctx, p.ID)
		if hasCode(err, synod.CodeProposalNotFound) {
			continue // it has ended since it was listed
		}
		if err != nil {
			return nil, err
		}
		if sameActions(actions, body) {
			equal = append(equal, p)
		} else if dead != nil && !opens(actions, cl.ServiceCertificate()) {
			dead.add(p.ID)
		}
	}
	return equal, nil
}

// HasVoted reports whether a proposal has a member's ballot.
func HasVoted(ctx context.Context, cl *client.Client, proposalID string, member synod.MemberID) (bool, error) {
	listed, err := govwire.ReadProposal(ctx, cl.Governance, proposalID)
	if err != nil || len(listed.Voters) == listed.Ballots() {
		return slices.Contains(listed.Voters, member), err
	}
	// A node need not list the voters.
	err = cl.Governance(ctx, govwire.BallotResource(proposalID, member), nil)
	if hasCode(err, synod.CodeVoteNotFound) {
		return false, nil
	}
	return err == nil, err
}

func hasCode(err error, codes ...string) bool {
	refused, ok := errors.AsType[*synod.Error](err)
	return ok && slices.Contains(codes, refused.Code)
}

// sameActions compares proposals as JSON, without their reasons. Line endings in PEM do not count: members
// have the same certificate in files that different tools saved.
func sameActions(a, b []byte) bool {
	one, errOne := compactJSON(a)
	other, errOther := compactJSON(b)
	return errOne == nil && errOther == nil && one == other
}

func compactJSON(b []byte) (string, error) {
	var v map[string]any
	if err := json.Unmarshal(b, &v); err != nil {
		return "", err
	}
	if _, err := client.ReasonOf(b); err == nil { // a constitution may give the field another meaning
		delete(v, "reason")
	}
	out, err := json.Marshal(joinPEMLines(v))
	return string(out), err
}

var (
	onlyPEM    = regexp.MustCompile(`^[\r\n]*(-----BEGIN [A-Z ]+-----\r?\n([A-Za-z0-9+/=]+\r?\n)+-----END [A-Z ]+-----((\r?\n)+|\r?$))+$`)
	lineBreaks = strings.NewReplacer("\r", "", "\n", "")
)

// joinPEMLines gives each PEM text in a JSON value one form. Everywhere else a line break has a meaning:
// a constitution ignores an argument with one in its name, and in code it ends a comment.
func joinPEMLines(v any) any {
	switch v := v.(type) {
	case string:
		// The labels keep a text that never had line breaks, and so is no PEM, from being equal to one.
		if onlyPEM.MatchString(v) {
			return "pem:" + lineBreaks.Replace(v)
		}
		return "text:" + v
	case []any:
		for i := range v {
			v[i] = joinPEMLines(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = joinPEMLines(v[key])
		}
	}
	return v
}
