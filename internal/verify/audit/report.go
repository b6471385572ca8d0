package audit

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"strings"
	"time"
	"unicode"

	"synod"
	"synod/internal/base/printable"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/verify/report"
)

// Options are what an outsider knows, or wants to know.
type Options struct {
	// Services has the keys of which the service must have one. If neither they nor the policy name
	// a key, the report says only whether the record is consistent.
	Services trusted.List
	// Identified is the service whose history the caller has compared with a trust file's floor. A Record cannot show that.
	Identified trusted.Identity
	// Receipt is a JSON or COSE receipt to verify, of any of the service's identities.
	Receipt []byte
	// Live says that the caller has just collected the Record itself.
	Live         bool
	AllowExpired bool
	// Evidence has the policy. Without one, virtual nodes are accepted, and reported as unproven.
	Evidence evidence.Options
}

// Report is the result of an audit.
type Report struct {
	// Accepted reports whether no check failed, and Problems says which did.
	Accepted bool      `json:"accepted"`
	Problems []string  `json:"problems"`
	Address  string    `json:"address"`
	Time     time.Time `json:"time"` // of the Record
	// Fingerprint is the SHA-256 of the service's present public key, hex.
	Fingerprint string `json:"fingerprint"`
	// Trusted is Fingerprint if Compared is true.
	Trusted *string `json:"trusted"`
	// FromService reports whether a node of the trusted service has just sent the unsigned parts.
	// Otherwise they can be from anybody.
	FromService bool `json:"from_service"`
	// Unsigned names the properties that the service's key has not signed.
	Unsigned []string `json:"unsigned"`
	// Compared reports whether the fingerprint is one that the caller or its policy has named.
	Compared   bool             `json:"compared"`
	Status     string           `json:"service_status"`
	Identities []Identity       `json:"identities"` // oldest first
	Evidence   *evidence.Result `json:"evidence"`
	Code       []Code           `json:"code"`
	Proposals  []Proposal       `json:"proposals"` // those that Code names
	Receipt    *report.Receipt  `json:"receipt,omitempty"`
	// ReceiptBy is the fingerprint of the identity that has signed a verified Receipt.
	ReceiptBy  string          `json:"receipt_by,omitempty"`
	WhoCanRead *readers.Answer `json:"who_can_read"`
	// Horizon is that of the Record.
	Horizon synod.SeqNo `json:"horizon,omitempty"`
	// Notes say what is missing, and what is only the service's word.
	Notes []string `json:"notes"`
}

// listMax bounds each list in a Record whose elements are shown, and may cost a signature check.
const listMax = 1000

// Check verifies what can be verified of a Record. The error is for one that names no service, or is too large.
func Check(rec *Record, o Options) (*Report, error) {
	service, err := trusted.Parse([]byte(rec.Answers.ServiceCertificate))
	if err != nil {
		return nil, fmt.Errorf("the service's certificate: %w", err)
	}
	h := cmp.Or(rec.History, &History{})
	if n := h.longestList(); n > listMax {
		return nil, fmt.Errorf("the history has %d identities, votes or rows; an audit shows at most %d of each", n, listMax)
	}
	r := &Report{
		Address: shortName(rec.Address), Time: rec.Time, Fingerprint: service.Fingerprint(), Status: shortName(rec.Status),
		Problems: []string{}, Code: []Code{}, Proposals: []Proposal{},
		Unsigned: []string{"address", "time", "service_status", "code", "proposals", "who_can_read"},
	}
	if rec.History == nil {
		r.note("proposals, votes and endorsements are unknown: %s. Another node or interface may serve them; if none does, they are not public", rec.NoHistory)
	}
	h = r.ownHistory(rec, h)
	service = r.identities(rec, h, service.Certificate())
	o = r.followTrustFile(rec, o)
	named := len(o.Services) > 0 || o.Evidence.Policy.NamesService()
	listed := r.compare(o.Services, service.Certificate())
	r.evidence(rec, o)
	r.code(rec, h, o)
	switch {
	case o.Receipt == nil:
	case !listed || o.Evidence.Policy.ExcludesService(r.Fingerprint):
		r.Receipt = &report.Receipt{Steps: []report.Step{}, Error: "the receipt was not checked, because this is not the trusted service"}
	default:
		r.receipt(o.Receipt, service, named)
	}
	if !named {
		r.note("the fingerprint was not compared, so the checks show only whether the responses are consistent. " +
			"It is not known whose they are, and an impostor shows its own fingerprint: get it from a member")
	}
	if rec.History != nil {
		r.note("who is a member, members' names, what each proposal changed, and whether all votes are shown are unsigned, up to transaction %s. "+
			"synod ledger verify --governance checks them in a copy of the ledger", h.UpTo)
	}
	if rec.Horizon != 0 {
		r.Horizon = rec.Horizon
		r.Unsigned = append(r.Unsigned, "horizon")
		r.note("the node says that retention removes the application's transactions from 1 to %d. That no vote has gone with them rests on the service's record, "+
			"which synod ledger verify checks in a copy of the ledger", rec.Horizon)
	}
	if !o.Live {
		r.note("this is a record. Whoever made it or passed it on could have changed what is not signed, and its evidence may be old")
	}
	r.Accepted = len(r.Problems) == 0
	r.WhoCanRead = whoCanRead(rec, h, r.Accepted)
	return r, nil
}

func (h *History) longestList() int {
	rows, votes := 0, 0
	for _, table := range h.Rows {
		rows += len(table)
	}
	for _, p := range h.Proposals {
		votes += len(p.Votes)
	}
	return max(rows, votes, len(h.Services), len(h.Endorsements))
}

func (r *Report) note(format string, a ...any) {
	r.Notes = append(r.Notes, cut(fmt.Sprintf(format, a...), textMax))
}

func (r *Report) fail(format string, a ...any) {
	r.Problems = append(r.Problems, cut(fmt.Sprintf(format, a...), textMax))
}

// ownHistory returns h, or an empty history if h does not end with the present key. That is no
// fault while a recovery has not committed its first transaction.
func (r *Report) ownHistory(rec *Record, h *History) *History {
	if len(h.Services) == 0 || identity.SameKey(h.Services[len(h.Services)-1].Certificate, rec.Answers.ServiceCertificate) {
		return h
	}
	const problem = "the history ends with the key of another service, so it is not shown"
	if rec.Status == string(tables.ServiceOpen) {
		r.fail(problem)
	} else {
		r.note(problem)
	}
	return &History{}
}

// compare reports whether the service is among those that the caller wants, if it wants any.
func (r *Report) compare(want trusted.List, service *x509.Certificate) bool {
	if _, ok := want.Match(service); ok || len(want) == 0 {
		return true
	}
	for _, id := range r.Identities {
		if _, ok := want.Match(id.certificate); ok {
			r.fail("the service says that %s was its fingerprint before a recovery. Anybody can say so: ask a member whether the new one is %s", id.Fingerprint, r.Fingerprint)
			return false
		}
	}
	r.fail("wrong service: its fingerprint is %s, want %s", r.Fingerprint, want)
	return false
}

func (r *Report) evidence(rec *Record, o Options) {
	known := evidence.Trusted{Services: o.Services, AllowExpired: o.AllowExpired}
	e := evidence.Service(&rec.Answers, known, o.Evidence)
	if o.Evidence.Policy == nil && e.Format == string(attest.FormatVirtual) {
		o.Evidence.AllowVirtual = true
		e = evidence.Service(&rec.Answers, known, o.Evidence)
		e.Verdict = strings.Replace(e.Verdict, "; accepted as requested", "", 1)
	}
	r.Trusted, r.Compared = e.Trusted, e.Trusted != nil
	r.FromService = r.Compared && o.Live
	if !o.Live {
		e.AsRecorded()
	}
	if e.Hint == e.Steps[0].Hint && e.Steps[0].Result == evidence.NotCompared {
		e.Hint = "" // a note says it
	}
	for i := range e.Steps {
		s := &e.Steps[i]
		s.Value, s.Text = cut(s.Value, textMax), cut(s.Text, textMax)
	}
	e.Verdict, e.Warning, e.Format = cut(e.Verdict, textMax), cut(e.Warning, textMax), shortName(e.Format)
	if r.Evidence = e; !e.Accepted {
		r.fail("%s", e.Verdict)
	}
}

// The most characters of a name or a key, and of a sentence.
const (
	nameMax = 128
	textMax = 600
)

func shortName(name string) string { return cut(name, nameMax) }

// cut returns one line of at most limit characters. It replaces those that could hide or move others.
func cut(text string, limit int) string {
	var out []rune
	for _, c := range text {
		if len(out) == limit {
			out[limit-1] = '…'
			break
		}
		if !printable.Is(c) {
			c = unicode.ReplacementChar
		}
		out = append(out, c)
	}
	return string(out)
}
