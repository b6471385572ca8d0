package trust

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/trust/evidence"
	"synod/receipt"
)

// RoundsMax is how often a caller has to call Check, at most.
const RoundsMax = 10

// Input is what a caller knows, and what it has got from a node.
type Input struct {
	Time time.Time `json:"time"`
	// Nonce is 8 to 64 random bytes in hex. It is new for each check, and the same in all its rounds.
	Nonce string `json:"nonce"`
	// Policy has the bytes of a policy file.
	Policy []byte `json:"policy,omitempty"`
	// Pinned is a certificate with the service's key, PEM. Of several, only the first counts.
	Pinned string `json:"pinned,omitempty"`
	State  *State `json:"state,omitempty"`
	// Linked says that State is not from a file: this process has accepted its key with the same policy, and
	// has linked its root to Trusted.Root. While the key stays, the successions and the floor then need no
	// new proof, for which a node would have to read old ledger files.
	Linked bool `json:"linked,omitempty"`
	// NodeCertificate is that of the TLS peer, PEM. The first round does without it, and so do browsers.
	NodeCertificate string `json:"node_certificate,omitempty"`
	// Responses are by path with query.
	Responses map[string]Response `json:"responses,omitempty"`
	// Roots are for simulated chips in tests. No JSON sets them.
	Roots snp.Roots `json:"-"`
}

// optionalMark ends the query of a request without which Check still has a verdict. Nodes ignore it.
const optionalMark = "optional=true"

// TakesAnyResponse reports whether a needed path is optional, or asks for a proof of the history. Check then also
// takes status 503: a node that lacks an old ledger file would repeat that for ever, while the next node may have it.
func TakesAnyResponse(path string) bool {
	return strings.HasSuffix(path, optionalMark) || strings.HasPrefix(path, "/node/root?") || strings.HasPrefix(path, "/node/consistency?")
}

// Response is a node's response to a GET request.
type Response = evidence.Response

// StateVersion is the version of a State's format.
const StateVersion = 1

// State is what a client remembers of a service. It can only add refusals.
type State struct {
	Version int `json:"version"`
	// ServiceCertificate is Trusted.ServiceCertificate, followed by Trusted.Members.
	ServiceCertificate string `json:"service_certificate"`
	// Previous has the fingerprints of the service's earlier keys, oldest first.
	Previous []string `json:"previous"`
	Hardware bool     `json:"hardware"`
	// Root is the newest signed root. Check does not read it.
	Root json.RawMessage `json:"root,omitempty"`
}

// Output has exactly one of its fields.
type Output struct {
	// Need has paths with queries. The caller gets them from the same node, one after the other, and calls again.
	Need    []string `json:"need,omitempty"`
	Error   *Error   `json:"error,omitempty"`
	Trusted *Trusted `json:"trusted,omitempty"`
}

// Trusted is a service that has passed all checks.
type Trusted struct {
	ServiceCertificate string `json:"service_certificate"`
	// Fingerprint is the SHA-256 of the service's key (SubjectPublicKeyInfo) in hex.
	Fingerprint string `json:"fingerprint"`
	// Matched is the fingerprint of the user's key that the service has, or has proven a recovery from.
	// It is empty if the user has named only code.
	Matched string `json:"matched,omitempty"`
	// Previous is the new value of State.Previous.
	Previous []string `json:"previous"`
	// Members is a PEM block with the members and keepers that have replaced a trust file's, or "". The caller
	// keeps it for as long as it demands a history that extends its root.
	Members string `json:"members,omitempty"`
	// Hardware reports whether hardware proves the code, and who has had the key.
	Hardware bool `json:"hardware"`
	// Recovered reports whether this check has followed a recovery that the state lacks. The caller must
	// still demand that the ledger extends its root.
	Recovered bool            `json:"recovered"`
	Steps     []evidence.Step `json:"steps"`
	// Root is set with a trust file, unless Input.Linked applies, and extends the floor. The caller must demand that
	// every root which it accepts afterwards is of the same history: the next connection can lead to another copy of the service.
	Root *receipt.SignedRoot `json:"root,omitempty"`
	// Warnings are for the user. Each says what to do.
	Warnings []string `json:"warnings,omitempty"`
}

// Stage says what is refused.
type Stage string

// The stages.
const (
	StagePolicy   Stage = "policy"   // what the caller has configured
	StageIdentity Stage = "identity" // which service this is
	StageEvidence Stage = "evidence" // what it runs
)

// The reasons. In StageEvidence, the reason can also be the name of the step that has failed, such as host_data.
const (
	ReasonMissing   = "missing"   // policy: nothing says whom to trust
	ReasonMalformed = "malformed" // any stage: it cannot be read

	ReasonState        = "state"         // identity: the state is damaged
	ReasonOtherService = "other_service" // identity: state, pin and policy name different services
	ReasonCertificate  = "certificate"   // identity: the service's key has not signed a certificate
	ReasonExpired      = "expired"       // identity: a certificate is not valid at this time
	ReasonChanged      = "changed"       // identity: another key, and no proof of a recovery
	ReasonNotOpen      = "not_open"      // identity: the node is starting, or members have not finished the recovery; ask again later

	ReasonNoSuccession = "no_succession" // identity: another key than the trust file's, and too few members have signed so far
	ReasonFloor        = "floor"         // identity: the history does not extend the trust file's floor, or the root that members have signed
	ReasonBehind       = "behind"        // identity: the node has not reached these roots, or cannot prove them; ask another one, or later

	ReasonVirtual   = "virtual"    // evidence: the policy accepts no virtual nodes
	ReasonKeyOrigin = "key_origin" // evidence: others may have the service's key
	ReasonDowngrade = "downgrade"  // evidence: hardware has proven this service, and no longer does
)

// Error is a refusal.
type Error struct {
	Stage   Stage  `json:"stage"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Temporary reports whether the same check may pass later, or at another node, without a step by the user.
func (e *Error) Temporary() bool {
	return e.Reason == ReasonNotOpen || e.Reason == ReasonNoSuccession || e.Reason == ReasonBehind
}

// messageMax bounds a message in characters, because it can quote a node.
const messageMax = 2000

func refuse(stage Stage, reason, format string, args ...any) *Error {
	return &Error{stage, reason, fmt.Sprintf("%.*s", messageMax, fmt.Sprintf(format, args...))}
}
