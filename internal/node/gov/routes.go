package gov

import (
	"slices"

	"synod/app"
	"synod/internal/crypto/note"
)

// route is an endpoint of the dated API. Both the application and its OpenAPI documents are made from
// the routes, so that they cannot disagree.
type route struct {
	path    string
	handler handler
	since   version
	noTx    bool // it reads no table
	primary bool // only the primary knows the response to this GET

	message      string // for a POST, the type of the member's signed message; "" for a GET
	beforeActive bool   // a member may send it before it is active
	keeper       bool   // a member's keeper may send it too
	ciKey        bool   // a member's CI key may send it too, so the handler verifies the signature instead of a policy

	// The rest is only for the documents.
	id, summary string
	payload     string   // describes that of the signed message
	query       []object // parameters besides api-version
	returns     string   // with status 200: a name in schemaTypes, or contentTypeJavaScript
	noContent   string   // what status 204 means, if it occurs
}

func (g *gov) add(r route) {
	h := g.handle(r.since, r.handler)
	switch {
	case r.ciKey:
		g.app.Post(r.path, h).Hide()
	case r.message != "":
		g.app.Post(r.path, h, r.policy()).Hide()
	case r.primary:
		g.app.Get(r.path, h).ReadOnly().Forward(app.ForwardAlways).Redirect(app.RedirectToPrimary).Hide()
	case r.noTx:
		g.app.Get(r.path, h).NoTx().Hide()
	default:
		g.app.Get(r.path, h).ReadOnly().Hide()
	}
}

func (r route) policy() app.Policy {
	policy := app.ActiveMemberCOSE(r.message)
	if r.beforeActive {
		policy = app.MemberCOSE(r.message)
	}
	if r.keeper {
		return policy.OrKeeper()
	}
	return policy
}

func (g *gov) routes() []route {
	return slices.Concat(g.memberRoutes(), g.keeperRoutes(), g.noteRoutes(), g.serviceRoutes())
}

func (g *gov) memberRoutes() []route {
	return []route{
		{
			path: "/members/state-digests/{memberId}", handler: g.stateDigest,
			id: "getStateDigest", summary: "State digest that a member has to acknowledge", returns: "StateDigest",
		},
		{
			path: "/members/state-digests/{memberId}:update", handler: g.updateStateDigest,
			id: "updateStateDigest", summary: "Update the state digest to the latest signed state", returns: "StateDigest",
			message: "state_digest", beforeActive: true,
			payload: `The payload is ignored.`,
		},
		{
			path: "/members/state-digests/{memberId}:ack", handler: g.ack,
			id: "ackStateDigest", summary: "Acknowledge the state digest; the member becomes active", noContent: "Success.",
			message: "ack", beforeActive: true,
			payload: `The payload is {"stateDigest": text}.`,
		},
		{
			path: "/members/proposals:create", handler: g.createProposal,
			id: "createProposal", summary: "Submit a proposal", returns: "Proposal",
			message: "proposal", keeper: true,
			payload: `The payload is a ProposalBody. The constitution validates it and may accept it at once.`,
		},
		{
			path: "/members/proposals/{proposalId}:withdraw", handler: g.withdraw,
			id: "withdrawProposal", summary: "Withdraw a proposal, as its proposer", returns: "Proposal", noContent: "There is no such proposal.",
			message: "withdrawal",
			payload: `The payload is empty. Status 204 if there is no such proposal.`,
		},
		{
			path: "/members/proposals", handler: g.listProposals,
			id: "listProposals", summary: "All open proposals, and the last closed one", returns: "ProposalList",
		},
		{
			path: "/members/proposals/{proposalId}", handler: g.getProposal,
			id: "getProposal", summary: "State of a proposal", returns: "Proposal",
		},
		{
			path: "/members/proposals/{proposalId}/actions", handler: g.getActions,
			id: "getProposalActions", summary: "Actions of a proposal, as signed", returns: "ProposalBody",
		},
		{
			path: "/members/proposals/{proposalId}/ballots/{memberId}:submit", handler: g.submitBallot,
			id: "submitBallot", summary: "Submit a ballot", returns: "Proposal",
			message: "ballot", keeper: true,
			payload: `The payload is {"ballot": text}, a JavaScript module that exports vote(proposal, proposerId). The same ballot can be sent again; it cannot be changed.`,
		},
		{
			path: "/members/proposals/{proposalId}/ballots/{memberId}", handler: g.getBallot,
			id: "getBallot", summary: "A member's ballot", returns: contentTypeJavaScript,
		},
		{
			path: "/members/successions:submit", handler: g.submitSuccession,
			id: "submitSuccession", summary: "Publish a succession or a set of members that the member has signed", noContent: "Success.",
			message: "succession", keeper: true, beforeActive: true,
			payload: `The payload is the statement. The node stores the message, and verifiers check it.`,
		},
		{
			path: "/recovery/encrypted-shares/{memberId}", handler: g.encryptedShare,
			id: "getEncryptedShare", summary: "A member's recovery share", returns: "EncryptedShare",
		},
		{
			path: "/recovery/members/{memberId}:recover", handler: g.recover,
			id: "recover", summary: "Submit the member's recovery share", returns: "Recovery",
			message: "recovery_share", keeper: true,
			payload: `The payload is {"share": base64}, or {"encryptedShare": base64} with the share encrypted with the key of /node/recovery/share_key. Only while the service waits for shares.`,
		},
	}
}

func (g *gov) keeperRoutes() []route {
	return []route{
		{
			path: "/members/keepers:set", handler: g.setKeeper,
			id: "setKeeper", summary: "Name or revoke the key that acts for the member in a recovery", noContent: "Success.",
			message: "keeper", beforeActive: true,
			payload: `The payload is {"version": 1, "key": base64, "since": number}. Without key, it revokes the member's keeper.`,
		},
		{
			path: "/members/keepers:report", handler: g.takeReport,
			id: "submitKeeperReport", summary: "Report, as a member's keeper, that it is alive", noContent: "Success.",
			message: "keeper_report", keeper: true, beforeActive: true,
			payload: `The payload is the report. The primary keeps the newest one in memory, and writes nothing to the ledger.`,
		},
		{
			path: "/service/keepers", handler: g.listKeepers, primary: true,
			id: "listKeepers", summary: "The members' delegations, and the newest reports of their keepers", returns: "KeeperList",
		},
	}
}

func (g *gov) noteRoutes() []route {
	return []route{
		{
			path: "/members/proposals/{proposalId}/notes:submit", handler: g.submitNote,
			id: "submitNote", summary: "Publish a comment or a source statement on an open proposal", noContent: "Success.",
			message: note.TypeComment + " or " + note.TypeStatement, ciKey: true,
			payload: `The member's CI key may sign a source statement too. The node stores the message, and readers check its payload. It is no vote.`,
		},
		{
			path: "/members/proposals/{proposalId}/notes", handler: g.listNotes,
			id: "listNotes", summary: "The comments and source statements of active members on a proposal", returns: "NoteList",
		},
		{
			path: "/members/ci-keys:set", handler: g.setCIKey,
			id: "setCiKey", summary: "Name or revoke the key that signs source statements for the member", noContent: "Success.",
			message: note.TypeCIKey,
			payload: `The payload is {"version": 1, "certificate": base64}. Without certificate, it revokes the member's CI key.`,
		},
		{
			path: "/service/ci-keys", handler: g.listCIKeys,
			id: "listCiKeys", summary: "The messages in which active members have named or revoked their CI keys", returns: "CiKeyList",
		},
	}
}

func (g *gov) serviceRoutes() []route {
	return []route{
		{
			path: "/service/constitution", handler: g.constitution,
			id: "getConstitution", summary: "The constitution in force", returns: contentTypeJavaScript,
		},
		{
			path: "/service/info", handler: g.serviceInfo,
			id: "getServiceInfo", summary: "Certificate, status and configuration of the service", returns: "ServiceInfo",
		},
		{
			path: "/service/successions", handler: g.listSuccessions,
			id: "listSuccessions", summary: "The successions and sets of members that members have signed", returns: "SuccessionList",
		},
		{
			path: "/service/javascript-app", handler: g.javascriptApp, since: v1,
			id: "getJavascriptApp", summary: "Endpoints of the JavaScript application", returns: "JavascriptApp",
			query: []object{
				parameter("query", "modules", "true: also the modules, read in the same transaction. Not in CCF.", object{"type": "string"}),
				parameter("query", "case", "original: names as the bundle had them.", enum("original")),
			},
		},
		{
			path: "/service/javascript-modules", handler: g.listModules, since: v1,
			id: "listJavascriptModules", summary: "Modules of the JavaScript application", returns: "ModuleList",
		},
		{
			path: "/service/javascript-modules/{moduleName}", handler: g.getModule, since: v1,
			id: "getJavascriptModule", summary: "Source text of a module", returns: contentTypeJavaScript,
		},
		{
			path: "/service/join-policy", handler: g.joinPolicy,
			id: "getJoinPolicy", summary: "Join policy: attestations that nodes need to join", returns: "JoinPolicy",
		},
		{
			path: "/service/jwk", handler: g.jwk,
			id: "getJwk", summary: "Token issuers and their keys", returns: "Jwk",
		},
		{
			path: "/service/members", handler: g.listMembers,
			id: "listMembers", summary: "All members", returns: "MemberList",
		},
		{
			path: "/service/members/{memberId}", handler: g.getMember,
			id: "getMember", summary: "A member", returns: "Member",
		},
		{
			path: "/service/users", handler: g.listUsers,
			id: "listUsers", summary: "All users", returns: "UserList",
		},
		{
			path: "/service/users/{userId}", handler: g.getUser,
			id: "getUser", summary: "A user", returns: "User",
		},
		{
			path: "/service/nodes", handler: g.listNodes,
			id: "listNodes", summary: "All nodes", returns: "NodeList",
		},
		{
			path: "/service/nodes/{nodeId}", handler: g.getNode,
			id: "getNode", summary: "A node", returns: "Node",
		},
		{
			path: "/service/seats", handler: g.listSeats,
			id: "listSeats", summary: "The hosts that may each keep one node in the service, and their nodes", returns: "SeatList",
		},
		{
			path: "/service/transactions/commit", handler: g.commit, noTx: true,
			id: "getCommit", summary: "The last committed transaction", returns: "TransactionStatus",
		},
		{
			path: "/service/transactions/{transactionId}", handler: g.transaction, noTx: true,
			id: "getTransaction", summary: "The status of a transaction", returns: "TransactionStatus",
		},
	}
}
