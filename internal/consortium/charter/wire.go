package charter

import (
	"errors"
	"time"

	"synod"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/attest/snp"
	"synod/internal/trust/evidence"
)

// RoundsMax is how often a caller has to call Check, at most.
const RoundsMax = 12

// ErrNoMember is wrapped by the error of Run for one of Input.Members whom the service does not know.
var ErrNoMember = errors.New("is not a member of this service")

// NoKey is the value in Own.EncryptionKeys with which a member states that it has no encryption key.
const NoKey = "none"

// Input is what a member knows, and what it has got from one node.
type Input struct {
	// ServiceCertificate, in PEM, has authenticated the connection on which the responses came.
	ServiceCertificate string `json:"service_certificate"`
	// Charter has the bytes of the file. Without it, only the keys in Members are compared.
	Charter []byte `json:"charter,omitempty"`
	// Policy has the allowed code for a charter that names none. It may be nil.
	Policy *evidence.Policy `json:"-"`
	// Members are those who are about to activate.
	Members []Own `json:"members,omitempty"`
	// AcceptChanges is the Result.Changes of an earlier check, which the member has reviewed.
	AcceptChanges string `json:"accept_changes,omitempty"`

	// These three are as in trust.Input. Only a charter that names code needs them.
	Time            time.Time `json:"time"`
	Nonce           string    `json:"nonce"`
	NodeCertificate string    `json:"node_certificate,omitempty"`

	// Responses are by path with query.
	Responses map[string]evidence.Response `json:"responses,omitempty"`
	// History returns who could ever read the service's data. Only some charters need it. It may be nil.
	History func() *readers.Answer `json:"-"`
	// Roots are for simulated chips in tests. No JSON sets them.
	Roots snp.Roots `json:"-"`
}

// Own is a member as its own files describe it.
type Own struct {
	Name string `json:"name,omitempty"`
	// ID or Certificate, in PEM, identifies the member.
	ID          synod.MemberID `json:"id,omitempty"`
	Certificate string         `json:"certificate,omitempty"`
	// EncryptionKeys has the member's public key in PEM, or NoKey, by where it was found. The service's
	// key must equal each. Without any, the key may be kept elsewhere, and is not compared.
	EncryptionKeys map[string]string `json:"encryption_keys,omitempty"`
	// WantsShare refuses a service that has no encryption key for this member.
	WantsShare bool `json:"wants_share,omitempty"`
}

// Output has exactly one of its fields. A member may activate only if Result is there and Accepted.
type Output struct {
	// Need has the paths to GET before the next round.
	Need   []string `json:"need,omitempty"`
	Result *Result  `json:"result,omitempty"`
	// Error says why nothing could be compared: the input is malformed, or the node withholds a response.
	Error string `json:"error,omitempty"`
}

// Result is the outcome of a check. Its texts are safe to print.
type Result struct {
	Accepted bool   `json:"accepted"`
	Verdict  string `json:"verdict"`
	Hint     string `json:"hint,omitempty"`
	// Hardware reports whether hardware proves the result, with code that the charter allows.
	Hardware bool `json:"hardware"`
	// CodeCompared reports whether there was a charter with code to compare the nodes with.
	CodeCompared bool `json:"-"`
	// FoundedOnHardware is the word of the founding statement that was compared with a charter.
	FoundedOnHardware bool `json:"-"`
	// Founders has the members that the charter names, if there was one.
	Founders []synod.MemberID `json:"-"`
	// Sealing says whether the service will allow sealed resume when it opens, for readers.Record.ExpectSealing.
	Sealing readers.Verdict `json:"-"`
	// Differences can be there although the result is accepted. Show them in either case.
	Differences []Difference `json:"differences"`
	// Changes is a digest of the differences, if a member may accept them with Input.AcceptChanges.
	Changes     string   `json:"changes,omitempty"`
	NotCompared []string `json:"not_compared"`
	Warnings    []string `json:"warnings"`
}

// Difference is one thing that is not as the member expects it.
type Difference struct {
	Stage Stage  `json:"stage"`
	Field string `json:"field"`
	Text  string `json:"text"`
}

// String returns the difference as one line.
func (d Difference) String() string { return d.Field + ": " + d.Text }

// Stage says what was compared.
type Stage string

// The stages. Nobody can accept a difference of the first two.
const (
	StageOwn      Stage = "own"      // the member's own files, with the present state
	StageFounding Stage = "founding" // the charter, with the founding statement
	StagePresent  Stage = "present"  // the charter, with the present state
)

// The values of Difference.Field.
const (
	FieldStatement     = "founding statement"
	FieldMembers       = "members"
	FieldEncryptionKey = "encryption key"
	FieldMemberData    = "member data"
	FieldRecoveryRole  = "recovery role"
	FieldOperator      = "operator"
	FieldThreshold     = "recovery threshold"
	FieldConstitution  = "constitution"
	FieldCode          = "code"
	FieldSealing       = "sealing"
	FieldApplication   = "application"
	FieldLedger        = "ledger"
	FieldUsers         = "users"
	FieldIssuers       = "token issuers"
	FieldSettings      = "settings"
)
