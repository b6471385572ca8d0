package app

import (
	"encoding/json"
	"sort"
	"strings"
)

// Policy is an authentication policy. The policies of an endpoint are tried in the order of
// their declaration, and the first accepting policy identifies the caller. A node does not start with an
// endpoint that has no policy: an open one says NoAuth.
type Policy struct {
	name    string
	msgType string
	keeper  bool
	headers COSEHeaders
	allOf   []Policy
	custom  func(*Context) (any, error)
}

// The policies of CCF, by the names that bundles use.
var (
	UserCert   = Policy{name: "user_cert"}       // client certificate of a user, within its dates
	MemberCert = Policy{name: "member_cert"}     // client certificate of a member
	AnyCert    = Policy{name: "any_cert"}        // any client certificate within its dates
	JWT        = Policy{name: "jwt"}             // bearer token of a registered issuer
	UserCOSE   = Policy{name: "user_cose_sign1"} // body signed by a user
	NoAuth     = Policy{name: "no_auth"}         // every caller, not identified
)

// COSEHeaders has the names of the protected headers in signed messages of users. An empty
// name means ccf.msg.type or ccf.msg.created_at.
type COSEHeaders struct {
	MsgType   string // text: the message type
	CreatedAt string // number: seconds since the epoch
}

// TypedUserCOSE accepts a body signed by a user, of the given message type.
func TypedUserCOSE(msgType string, headers COSEHeaders) Policy {
	return Policy{name: "typed_user_cose_sign1", msgType: msgType, headers: headers}
}

// MemberCOSE accepts a body signed by a member, of the given
// ccf.gov.msg.type ("" for any).
func MemberCOSE(msgType string) Policy {
	return Policy{name: "member_cose_sign1", msgType: msgType}
}

// ActiveMemberCOSE is MemberCOSE for members whose status is Active.
func ActiveMemberCOSE(msgType string) Policy {
	return Policy{name: "active_member_cose_sign1", msgType: msgType}
}

// OrKeeper makes a MemberCOSE or ActiveMemberCOSE policy also accept the member's keeper, as that member.
// It is for governance: members expect that a keeper's key is good for nothing but a recovery.
func (p Policy) OrKeeper() Policy {
	p.keeper = true
	return p
}

// AcceptsKeeper reports whether the policy is from OrKeeper.
func (p Policy) AcceptsKeeper() bool { return p.keeper }

// AllOf accepts a caller that all policies accept.
func AllOf(policies ...Policy) Policy {
	names := make([]string, len(policies))
	for i, p := range policies {
		names[i] = p.name
	}
	sort.Strings(names)
	return Policy{name: strings.Join(names, "+"), allOf: policies}
}

// Custom accepts a caller if check returns an identity without an error. The identity becomes
// Caller.Custom. With an error, the next policy is tried, and the client sees the error's text
// as the reason. A *synod.Error ends the request with that error.
func Custom(name string, check func(*Context) (any, error)) Policy {
	return Policy{name: name, custom: check}
}

// PolicyByName returns the policy for a name in a JavaScript bundle, and whether it exists
// (CCF: include/ccf/endpoints/authentication/js.h).
func PolicyByName(name string) (Policy, bool) {
	for _, p := range []Policy{UserCert, MemberCert, AnyCert, JWT, UserCOSE, NoAuth} {
		if p.name == name {
			return p, true
		}
	}
	return Policy{}, false
}

// Name returns the policy's name, as in request.caller.policy and in error details. For AllOf
// it is the sorted names, joined by "+".
func (p Policy) Name() string { return p.name }

// MessageType returns the message type that a COSE policy requires, or "".
func (p Policy) MessageType() string { return p.msgType }

// Headers returns the names of the protected headers that a TypedUserCOSE policy reads.
func (p Policy) Headers() COSEHeaders { return p.headers }

// Parts returns the policies of an AllOf, or nil.
func (p Policy) Parts() []Policy { return p.allOf }

// Check returns the function of a Custom policy, or nil.
func (p Policy) Check() func(*Context) (any, error) { return p.custom }

// Caller is the authenticated sender of a request. Fields that the accepting policy does not
// provide are empty.
type Caller struct {
	Policy string          // Policy.Name
	ID     string          // hex user or member ID
	Data   json.RawMessage // user_data or member_data; nil if none
	Cert   []byte          // DER certificate
	KeyID  string          // hex SHA-256 of the public key of a TLS client certificate; a renewal keeps it
	JWT    *JWTIdentity
	COSE   *COSEIdentity
	AllOf  map[string]*Caller // by policy name
	Custom any
}

// JWTIdentity has the content of a verified token.
type JWTIdentity struct {
	KeyIssuer string
	Header    json.RawMessage
	Payload   json.RawMessage
}

// COSEIdentity has the content of a verified COSE_Sign1 body.
type COSEIdentity struct {
	Content    []byte // payload
	Envelope   []byte // the whole message as received
	Signature  []byte // raw r||s
	MsgType    string // value of ccf.gov.msg.type, or of the header named in COSEHeaders; "" if absent
	ProposalID string // value of ccf.gov.msg.proposal_id, or ""
	CreatedAt  uint64 // value of ccf.gov.msg.created_at, or of the header named in COSEHeaders: seconds since the epoch
	HasCreated bool   // whether created_at was present
}
