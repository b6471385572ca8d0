package gov

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

func (g *gov) createProposal(c *app.Context) error { return g.create(c, (*proposal).response) }

// create records a proposal that the constitution accepts as valid. It then
// resolves the proposal, because some need no ballots (CCF:
// src/node/gov/handlers/proposals.h).
func (g *gov) create(c *app.Context, response func(*proposal) any) error {
	tx, caller := c.Tx(), c.Caller
	if err := tables.CheckProposalSize(len(caller.COSE.Content)); err != nil {
		return synod.Errorf(413, synod.CodeInvalidInput, "The proposal %s. Send less at a time.", err)
	}
	err := checkKeeperProposal(c, caller.COSE.Content)
	if err != nil {
		return err
	}
	same, err := g.sameOpening(c)
	if err != nil {
		return err
	}
	if same != nil {
		return c.JSON(response(same))
	}
	digest := sha256.Sum256(caller.COSE.Signature)
	id, err := g.proposalID(tx, digest)
	if err != nil {
		return err
	}
	constitution, err := currentConstitution(c, "proposals")
	if err != nil {
		return err
	}
	if err := g.checkText(c, synod.CodeProposalFailedToValidate, "Proposal failed to validate: it"); err != nil {
		return g.refuseText(c, constitution, err)
	}
	if err := g.validate(c, constitution, string(caller.COSE.Content)); err != nil {
		return err
	}
	// This read causes a conflict if the same request runs twice at the same state.
	if tx.Has(tables.Proposals, []byte(id)) {
		return internal("Proposal ID collision.")
	}
	if err := g.checkOpen(tx, synod.MemberID(caller.ID), len(caller.COSE.Content)); err != nil {
		return err
	}
	p := &proposal{
		id: id, body: caller.COSE.Content,
		info: tables.ProposalInfo{ProposerID: synod.MemberID(caller.ID), State: tables.ProposalOpen},
	}
	tx.Put(tables.Proposals, []byte(id), p.body)
	if err := recordHistory(c); err != nil {
		return err
	}
	if err := g.checkReplay(tx, caller.COSE.CreatedAt, caller.COSE.Signature, id); err != nil {
		return err
	}
	err = g.checkUsers(tx, p)
	if err != nil {
		return err
	}
	err = g.checkRoot(p)
	if err != nil {
		return err
	}
	err = g.suspend(tx, p)
	if err != nil {
		return errTable(err)
	}
	if err := g.resolve(c, p, constitution, ""); err != nil {
		return err
	}
	return c.JSON(response(p))
}

// Open proposals stay in the memory of every node. So their number and their total size are
// limited for each member. This does not limit the size of a single one.
const (
	openMax      = 250
	openBytesMax = 64 << 20
)

// checkOpen refuses a proposal if its member has too many open ones.
func (g *gov) checkOpen(tx app.Tx, member synod.MemberID, size int) error {
	if g.auditing() {
		return nil
	}
	count, bytes := 0, 0
	err := tables.EachJSON(tx, tables.ProposalsInfo, func(id string, info tables.ProposalInfo) bool {
		if info.ProposerID == member && info.State == tables.ProposalOpen {
			body, _ := tx.Get(tables.Proposals, []byte(id))
			count, bytes = count+1, bytes+len(body)
		}
		return true
	})
	if err != nil {
		return errTable(err)
	}
	if count < openMax && (count == 0 || bytes+size <= openBytesMax) {
		return nil
	}
	return synod.Errorf(403, synod.CodeAuthorizationFailed,
		"This member has too many open proposals: %d with %d bytes; the maximum is %d with %d bytes. Withdraw some first.", count, bytes, openMax, openBytesMax)
}

// proposalID returns the ID of a proposal. It binds the signed request to the state at that
// time: it is the SHA-256 of the Merkle root at the read version and the digest of the
// request's signature.
func (g *gov) proposalID(tx app.Tx, signature [32]byte) (string, error) {
	root, err := g.node.RootAt(tx.ReadVersion().SeqNo)
	if err != nil {
		e := internal("Proposal failed to bind to state.")
		e.Cause = err
		return "", e
	}
	id := sha256.Sum256(append(root[:], signature[:]...))
	return hex.EncodeToString(id[:]), nil
}

// validate asks the constitution whether the proposal is valid.
func (g *gov) validate(c *app.Context, constitution script, body string) error {
	value, failure, err := g.call(c, run{script: constitution, function: "validate", args: []any{body}})
	if err != nil {
		return notRun(c, "Failed to execute validation", err)
	}
	if failure != nil {
		if err := tooLarge(c, failure, len(body)); err != nil {
			return err
		}
		return internal("Failed to execute validation: %s %s", failure.Reason, failure.Trace)
	}
	if len(value) == 0 || value[0] != '{' && value[0] != '[' {
		return internal("Validation failed to return an object")
	}
	// A JSON array also passes as an object, but lacks the expected fields.
	var result struct {
		Valid       json.RawMessage `json:"valid"`
		Description json.RawMessage `json:"description"`
	}
	if value[0] == '{' {
		if err := json.Unmarshal(value, &result); err != nil {
			return internal("Validation failed to return an object")
		}
	}
	if string(result.Valid) != "true" {
		var description string // stays "" if it is not a string
		_ = json.Unmarshal(result.Description, &description)
		// The shipped constitutions catch the exception, and would blame the proposal's syntax.
		if strings.HasSuffix(description, js.ReasonOutOfMemory) {
			if err := tooLarge(c, &tables.Failure{Reason: js.ReasonOutOfMemory}, len(body)); err != nil {
				return err
			}
		}
		return synod.Errorf(400, synod.CodeProposalFailedToValidate, "Proposal failed to validate: %s", description)
	}
	return nil
}

// recordHistory stores the signed request for auditors.
func recordHistory(c *app.Context) error {
	return tables.PutJSON(c.Tx(), tables.COSEHistory, []byte(c.Caller.ID), tables.Bytes(c.Caller.COSE.Envelope))
}
