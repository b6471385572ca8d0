package portal

import (
	"context"
	"strconv"
	"strings"

	"synod/internal/managed/azure"
	"synod/internal/managed/model"
)

// signedActions are what members sign, by how the path ends that it is sent to, as
// the audit log names them.
var signedActions = []struct{ ending, name string }{
	{"/proposals:create", "proposals/create"},
	{":withdraw", "proposals/withdraw"},
	{"/successions:submit", "successions/submit"},
	{"/notes:submit", "notes/submit"},
	{":submit", "ballots/submit"},
	{":update", "stateDigests/update"},
	{":ack", "stateDigests/ack"},
	{":recover", "recoveryShares/submit"},
	// The classic API.
	{"gov/proposals", "proposals/create"},
	{"/withdraw", "proposals/withdraw"},
	{"/ballots", "ballots/submit"},
	{"/update_state_digest", "stateDigests/update"},
	{"/ack", "stateDigests/ack"},
	{"/recovery_share", "recoveryShares/submit"},
}

const signedOther = "messages/send"

func signedAction(path string) string {
	for _, a := range signedActions {
		if strings.HasSuffix(path, a.ending) {
			return a.name
		}
	}
	return signedOther
}

// resultMax bounds what the audit log has of a response, in bytes: a node's code is
// the node's to choose.
const resultMax = 80

// auditSigned notes who brought a signed message to which network, and what came of
// it. Whose signature it bears, and what it says, is in the network's own ledger.
func (p *Portal) auditSigned(ctx context.Context, n model.Network, path, result string, err error) {
	status := 0
	if refused := azure.ErrorOf(err); refused != nil {
		status = refused.Status
	}
	if err != nil {
		own := problemOf(err)
		result = strconv.Itoa(own.status) + " " + own.code
	}
	by := sessionIn(ctx)
	p.c.ARM.RecordResult(ctx, status, model.AuditEntry{
		Principal: by.who.Name, Action: govern + signedAction(path) + "/action", Target: n.ID.ResourceID(),
		Result: strings.ToValidUTF8(result[:min(len(result), resultMax)], ""), RequestID: by.request,
	})
}
