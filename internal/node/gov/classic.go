package gov

import (
	"encoding/json"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/store/tables"
)

// addClassic adds the API that CCF had until 6, and that all scripts for Azure Managed CCF
// use (CCF 6: src/node/rpc/member_frontend.h).
func (g *gov) addClassic() {
	orCertificate(classicPost[classicDigest](g, "/ack/update_state_digest", classicUpdateDigest, cose.MsgStateDigest, "empty",
		"Renew and return the state digest that the member must acknowledge"))
	classicPost[app.None](g, "/ack", g.acknowledge, cose.MsgAck, "an object with state_digest",
		"Acknowledge the state digest, and become active")
	classicGet(g, "/members", classicMembers, "All members, by ID")

	const one = "/proposals/{proposal_id}"
	classicPost[classicSummary](g, "/proposals", activeOnly(g.classicPropose), cose.MsgProposal, "an object with actions",
		"Make a proposal")
	classicPost[classicSummary](g, one+"/ballots", activeOnly(g.classicVote), cose.MsgBallot, "an object with ballot",
		"Submit a ballot")
	classicPost[classicInfo](g, one+"/withdraw", activeOnly(classicWithdraw), cose.MsgWithdrawal, "empty",
		"Withdraw an open proposal")
	classicGet(g, "/proposals", classicOpenProposals, "The open proposals, by ID")
	classicGet(g, one, classicProposal, "A proposal with its ballots")
	classicGet(g, one+"/ballots/{member_id}", classicBallotOf, "A member's ballot")
	classicRead[json.RawMessage](g, one+"/actions", classicActions, "The proposal as its proposer signed it")

	classicGet(g, "/encrypted_recovery_share/{member_id}", classicShareOf, "A member's encrypted recovery share")
	own := classicRead[classicShare](g, "/recovery_share", activeOnly(classicOwnShare), "The caller's encrypted recovery share")
	own.Policies = []app.Policy{app.MemberCOSE("encrypted_recovery_share")}
	orCertificate(own)
	orCertificate(classicPost[classicMessage](g, "/recovery_share", activeOnly(g.classicRecover), cose.MsgRecoveryShare,
		"an object with share", "Submit a recovery share"))

	classicGet(g, "/jwt_keys/all", classicKeys, "The keys of token issuers, by key ID")
	classicGet(g, "/code", classicCode, "The measurements of SGX code that members have allowed")
	g.addClassicTables()
}

// classicRead adds an endpoint that only reads. Its document names Out as the response.
func classicRead[Out any](g *gov, path string, h handler, summary string) *app.Endpoint {
	return app.Document[app.None, Out](g.app.Get(path, g.logged(h))).ReadOnly().Summary(summary, "")
}

// classicGet adds an endpoint that responds to everyone with the result of read.
func classicGet[Out any](g *gov, path string, read func(*app.Context) (Out, error), summary string) {
	classicRead[Out](g, path, func(c *app.Context) error {
		out, err := read(c)
		if err != nil {
			return err
		}
		return c.JSON(out)
	}, summary)
}

// classicPost adds an endpoint for a member's signed message. payload and summary are texts
// for the document.
func classicPost[Out any](g *gov, path string, h handler, msgType, payload, summary string) *app.Endpoint {
	const operation = `{"requestBody": {"description": "A COSE_Sign1 message of type %s. Its payload is %s.",
		"content": {"application/cose": {"schema": {"type": "string", "format": "binary"}}}}}`
	e := g.app.Post(path, g.logged(h), app.MemberCOSE(msgType))
	return app.Document[app.None, Out](e).Summary(summary, "").Document(fmt.Sprintf(operation, msgType, payload))
}

// orCertificate also accepts a member's TLS certificate instead of a signature. It is only for
// requests that the ledger does not record.
func orCertificate(e *app.Endpoint) {
	e.Policies = append([]app.Policy{app.MemberCert}, e.Policies...)
	summary, _ := app.NewSchemas().Operation(e)["summary"].(string)
	e.Summary(summary, "A member that shows its TLS certificate sends the payload unsigned")
}

// activeOnly refuses members that are not active. The dated API does this in its policy,
// with status 401.
func activeOnly(h handler) handler {
	return func(c *app.Context) error {
		info, _, err := tables.GetJSON[tables.MemberInfo](c.Tx(), tables.Members, []byte(c.Caller.ID))
		if err != nil {
			return errTable(err)
		}
		if info.Status != tables.MemberActive {
			return synod.Errorf(403, synod.CodeAuthorizationFailed, "Member %s is not active.", synod.MemberID(c.Caller.ID))
		}
		return h(c)
	}
}
