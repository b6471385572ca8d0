package gov

import (
	"synod"
	"synod/app"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/note"
	"synod/internal/store/tables"
)

// schemaTypes has the Go type of each named schema. Generators of clients make classes with these
// names, so they must stay.
var schemaTypes = map[string]func(*app.Schemas) string{
	"Error":                generate[errorJSON],
	"TransactionId":        generate[synod.TxID],
	"Failure":              generate[tables.Failure],
	"Proposal":             generate[proposalJSON],
	"ProposalList":         generate[listJSON[proposalJSON]],
	"ProposalBody":         generate[proposalBodyJSON],
	"StateDigest":          generate[digestJSON],
	"EncryptedShare":       generate[shareJSON],
	"Recovery":             generate[recoveryJSON],
	"ServiceInfo":          generate[serviceJSON],
	"ServiceConfiguration": generate[configurationJSON],
	"JavascriptApp":        generate[applicationJSON],
	"Operation":            generate[operationJSON],
	"ModuleList":           generate[listJSON[moduleJSON]],
	"JoinPolicy":           generate[joinPolicyJSON],
	"Jwk":                  generate[jwkJSON],
	"Member":               generate[memberJSON],
	"MemberList":           generate[listJSON[memberJSON]],
	"User":                 generate[userJSON],
	"UserList":             generate[listJSON[userJSON]],
	"Node":                 generate[nodeJSON],
	"NodeList":             generate[listJSON[nodeJSON]],
	"SeatList":             generate[listJSON[seatJSON]],
	"KeeperList":           generate[listJSON[keeperMessagesJSON]],
	"NoteList":             generate[note.List],
	"CiKeyList":            generate[listJSON[note.Member]],
	"SuccessionList":       generate[listJSON[[]byte]],
	"TransactionStatus":    generate[statusJSON],
}

// errorJSON is what synod.Error writes with its own encoder.
type errorJSON struct {
	Error struct {
		Code    string              `json:"code"`
		Message string              `json:"message"`
		Details []synod.ErrorDetail `json:"details,omitempty"`
	} `json:"error"`
}

// proposalBodyJSON is the usual form of a proposal. A node returns the bytes that the proposer signed.
type proposalBodyJSON struct {
	Actions []struct {
		Name string `json:"name"`
		Args any    `json:"args,omitempty"`
	} `json:"actions"`
}

// plainSchemas have no Go type of their own.
var plainSchemas = map[string]object{
	"Id": {
		"type": "string", "pattern": "^[0-9a-fA-F]{64}$",
		"description": "SHA-256 in hexadecimal: of a certificate for members and users, of a public key for nodes, of state and signature for proposals.",
	},
	"Cose": {
		"type": "string", "format": "binary",
		"description": "A tagged COSE_Sign1 message (RFC 9052) signed with the member's key. The protected header has alg, kid (the member's ID as text), ccf.gov.msg.type, ccf.gov.msg.created_at (seconds since 1970) and, for ballots and withdrawals, ccf.gov.msg.proposal_id.",
	},
}

// constraints has what Go's types cannot say. A key is the name of a schema, followed by those of
// properties; * stands for the elements of a list or a map.
var constraints = map[string]object{
	"Proposal.proposalId":     schemaRef("Id"),
	"Proposal.proposerId":     schemaRef("Id"),
	"StateDigest.memberId":    schemaRef("Id"),
	"EncryptedShare.memberId": schemaRef("Id"),
	"Member.memberId":         schemaRef("Id"),
	"User.userId":             schemaRef("Id"),
	"Node.nodeId":             schemaRef("Id"),

	"Proposal.proposalState":        enum(tables.ProposalOpen, tables.ProposalAccepted, tables.ProposalRejected, tables.ProposalFailed, tables.ProposalWithdrawn, tables.ProposalDropped),
	"ServiceInfo.status":            enum(tables.ServiceOpening, tables.ServiceOpen, tables.ServiceWaitingForRecoveryShares, tables.ServiceRecovering),
	"Operation.forwardingRequired":  enum(app.ForwardSometimes, app.ForwardAlways, app.ForwardNever),
	"Operation.mode":                enum(app.ReadWrite, app.ReadOnly, app.Historical),
	"Operation.redirectionStrategy": enum(app.RedirectNone, app.RedirectToPrimary, app.RedirectToBackup),
	"Member.status":                 enum(tables.MemberAccepted, tables.MemberActive),
	"Member.recoveryRole":           enum(tables.RecoveryNonParticipant, tables.RecoveryParticipant, tables.RecoveryOwner),
	"Node.status":                   enum(tables.NodePending, tables.NodeTrusted, tables.NodeRetired),

	"StateDigest.stateDigest":       {"pattern": "^([0-9a-fA-F]{64})?$"},
	"EncryptedShare.encryptedShare": {"format": "byte"},
	"Jwk.keys.*.*":                  {"required": []string{"constraint", "issuer", "publicKey"}},
	"Jwk.keys.*.*.constraint":       {"nullable": true},
	"JavascriptApp.endpoints.*.*": {"anyOf": []object{
		schemaRef("Operation"),
		{"type": "object", "description": "With case=original: the record as the bundle had it."},
	}},
	"Node.quoteInfo": { // its other properties depend on the format
		"properties": object{"format": enum(attest.FormatVirtual, attest.FormatSNP, attest.FormatSGX, attest.FormatTDX, attest.FormatAzureCVM, attest.FormatAzureCVMv2)},
		"required":   []string{"format"}, "additionalProperties": true,
	},
}

// descriptions has keys like those of constraints.
var descriptions = map[string]string{
	"Error":                                         "Body of every error.",
	"TransactionId":                                 "View and sequence number.",
	"Proposal.ballotSubmitters":                     "IDs of the members who have submitted a ballot, sorted; only if there are any.",
	"Proposal.finalVotes":                           "By member; only once the proposal has been resolved.",
	"Proposal.voteFailures":                         "By member: the ballots that failed; only once the proposal has been resolved.",
	"ProposalBody":                                  "Actions of a proposal; the constitution defines them.",
	"ProposalBody.actions.*.args":                   "Any JSON value, null if there is none.",
	"EncryptedShare.encryptedShare":                 "The share, encrypted with the member's encryption key (RSA-OAEP, SHA-256).",
	"StateDigest.stateDigest":                       "Can be empty until the member updates it.",
	"ServiceInfo.certificate":                       "PEM",
	"ServiceInfo.serviceData":                       "Any JSON value, null if there is none.",
	"ServiceInfo.coseOnlySignatures":                "Only if members have ever chosen them. `chosen` is their present choice, and `inForce` says that the last signature is COSE-only.",
	"ServiceInfo.foundedWithSealedResume":           "Only if the founding has allowed sealed resume, and no vote has set it since. Not in CCF.",
	"ServiceConfiguration.oneShareChosen":           "A vote has chosen the recovery threshold of 1. Not in CCF.",
	"JavascriptApp.endpoints":                       "By path.",
	"JavascriptApp.endpoints.*":                     "By method.",
	"JavascriptApp.modules":                         "With modules=true: source text by name. Left out above 8 MiB, or if one is not UTF-8: then get them one by one.",
	"Operation.openApi":                             "Any JSON value, null if there is none.",
	"JoinPolicy.tdx":                                "Intel TDX. Missing if members have set nothing. Not in CCF.",
	"JoinPolicy.tdx.minimumTcbEvaluationDataNumber": "The lowest tcbEvaluationDataNumber of Intel's collateral. Without it, no node may join.",
	"JoinPolicy.tdx.gracePeriod":                    "Firmware with the status OutOfDate may join before the day `until`, if its TCB date is `tcbDate` or later. Missing if there is none.",
	"JoinPolicy.azureCvm":                           "Azure's confidential VMs. Their firmware is judged by snp. Missing if members have set nothing. Not in CCF.",
	"JoinPolicy.snp.hostData":                       "Policies by their digest.",
	"JoinPolicy.snp.chipIds":                        "The only chips that may join. Missing if all may. Not in CCF.",
	"JoinPolicy.snp.platformFlags":                  "The values that flags of a machine must have. Missing if there are none. Not in CCF.",
	"JoinPolicy.snp.tcbVersions":                    "By CPUID.",
	"JoinPolicy.snp.uvmEndorsements":                "By DID.",
	"JoinPolicy.snp.uvmEndorsements.*":              "By feed.",
	"Jwk.keys":                                      "By key ID.",
	"Jwk.keys.*.*.publicKey":                        "PEM",
	"Jwk.caCertBundles.*":                           "PEM",
	"Member.memberData":                             "Any JSON value, null if there is none.",
	"Member.certificate":                            "PEM",
	"Member.publicEncryptionKey":                    "PEM",
	"User.certificate":                              "PEM",
	"User.userData":                                 "Any JSON value, null if there is none.",
	"Node.nodeData":                                 "Any JSON value, null if there is none.",
	"Node.certificate":                              "PEM",
	"Node.reader":                                   "True if the node never votes and never becomes primary. Absent for other nodes.",
	"Node.rpcInterfaces":                            "By name.",
}
