package gov

import (
	"bytes"
	"encoding/json"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// setKeeper stores a member's delegation or revocation. It needs no vote: a keeper can do only
// a part of what its member can, and in that member's name.
func (g *gov) setKeeper(c *app.Context) error {
	row, changed, err := tables.NextKeeper(c.Tx(), c.Caller.COSE.Envelope, c.Tx().ReadVersion().SeqNo)
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "Cannot set the keeper: %s.", err)
	}
	c.Status(204)
	if !changed {
		return nil
	}
	return tables.PutJSON(c.Tx(), tables.Keepers, []byte(c.Caller.ID), row)
}

// keeperJSON is a member's delegation in the API's format.
type keeperJSON struct {
	Key     string      `json:"key,omitempty"` // the fingerprint; missing after a revocation
	Since   synod.SeqNo `json:"since"`
	Revoked synod.SeqNo `json:"revoked,omitempty"`
}

// describeKeeper returns nil for a member that has never had a keeper.
func describeKeeper(tx tables.Reader, member synod.MemberID) (*keeperJSON, error) {
	row, d, err := tables.DelegationOf(tx, member)
	if d == nil {
		return nil, err
	}
	k := &keeperJSON{Since: d.Since, Revoked: row.Revoked}
	if d.Keeper() != nil {
		k.Key = identity.ServiceKID(d.Keeper())
	}
	return k, nil
}

// byKeeper reports whether a keeper has signed the request. Authentication has read the same header.
func byKeeper(c *app.Context) bool { return govHeaderOf(c).Delegation != "" }

// govHeaderOf returns the header of the caller's message. It is empty only in an audit, for a form that CCF recorded.
func govHeaderOf(c *app.Context) cose.GovHeader {
	m, err := cose.ParseRecorded(c.Caller.COSE.Envelope)
	if err != nil {
		return cose.GovHeader{}
	}
	h, err := m.Gov()
	if err != nil {
		return cose.GovHeader{}
	}
	return h
}

// keeperBallot is the only ballot that a keeper may send. A ballot cannot be changed, so with
// any other one, a stolen keeper could take its member's vote away.
const keeperBallot = "export function vote (proposal, proposerId) { return true; }"

// checkKeeperProposal refuses a keeper that submits, or votes on, anything but the opening of a recovered service.
func checkKeeperProposal(c *app.Context, body []byte) error {
	if !byKeeper(c) {
		return nil
	}
	info, _, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return errTable(err)
	}
	if info.Status != tables.ServiceRecovering || !OnlyOpens(body) {
		return synod.Errorf(403, synod.CodeAuthorizationFailed,
			"A keeper may only propose and vote for the single action transition_service_to_open, while the service is Recovering. Use the member's own key.")
	}
	return nil
}

// openingStates has the state of the proposal that opens a recovered service, by the status of the service.
var openingStates = map[tables.ServiceStatus]tables.ProposalState{
	tables.ServiceRecovering:               tables.ProposalOpen,
	tables.ServiceWaitingForRecoveryShares: tables.ProposalAccepted,
}

// sameOpening returns the proposal that already opens a recovered service with the bytes of a new one, or nil. Members and
// keepers see a recovery at the same moment, and a second proposal would stay open on the running service.
// A message that names no service is from a tool of CCF, which expects a proposal of its own.
func (g *gov) sameOpening(c *app.Context) (*proposal, error) {
	if g.auditing() || govHeaderOf(c).Service == "" { // earlier nodes have recorded each proposal
		return nil, nil
	}
	service, _, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return nil, errTable(err)
	}
	state, isRecovery := openingStates[service.Status]
	if !isRecovery || !OnlyOpens(c.Caller.COSE.Content) {
		return nil, nil
	}
	var same *proposal
	err = tables.EachJSON(c.Tx(), tables.ProposalsInfo, func(id string, info tables.ProposalInfo) bool {
		body, _ := c.Tx().Get(tables.Proposals, []byte(id))
		if info.State == state && bytes.Equal(body, c.Caller.COSE.Content) {
			same = &proposal{id: id, info: info}
		}
		return same == nil
	})
	if err != nil {
		return nil, errTable(err)
	}
	return same, nil
}

// checkKeeperBallot is checkKeeperProposal for a ballot.
func checkKeeperBallot(c *app.Context, body []byte, ballot string) error {
	if byKeeper(c) && ballot != keeperBallot {
		return synod.Errorf(403, synod.CodeAuthorizationFailed, "A keeper's ballot must be exactly: %s", keeperBallot)
	}
	return checkKeeperProposal(c, body)
}

// OnlyOpens reports whether a proposal opens the service, and says nothing else that a constitution could
// act on. It decodes into maps, because Go matches the fields of a struct in any case, and JavaScript does not.
func OnlyOpens(body []byte) bool {
	var proposal map[string]json.RawMessage
	err := json.Unmarshal(body, &proposal)
	delete(proposal, "reason")
	if err != nil || len(proposal) != 1 {
		return false
	}
	var actions []map[string]any
	err = json.Unmarshal(proposal["actions"], &actions)
	if err != nil || len(actions) != 1 || len(actions[0]) != 2 {
		return false
	}
	args, ok := actions[0]["args"].(map[string]any)
	delete(args, "next_service_identity")
	delete(args, "previous_service_identity")
	return ok && len(args) == 0 && actions[0]["name"] == "transition_service_to_open"
}
