package audit

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/verify/evidence"
	"synod/internal/verify/report"
)

// Options are what an outsider knows, or wants to know.
type Options struct {
	// Fingerprint is the one that the service must have; "": it is not compared.
	Fingerprint string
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
	// Compared reports whether the fingerprint is one that the caller or its policy has named.
	Compared   bool             `json:"compared"`
	Status     string           `json:"service_status"`
	Identities []Identity       `json:"identities"` // oldest first
	Evidence   *evidence.Result `json:"evidence"`
	Code       []Code           `json:"code"`
	Proposals  []Proposal       `json:"proposals"` // those that Code names
	Receipt    *report.Receipt  `json:"receipt,omitempty"`
	// ReceiptBy is the fingerprint of the identity that has signed a verified Receipt.
	ReceiptBy string `json:"receipt_by,omitempty"`
	// Notes say what is missing, and what is only the service's word.
	Notes []string `json:"notes"`
}

// listMax bounds each list in a Record whose elements are shown, and may cost a signature check.
const listMax = 1000

// Check verifies what can be verified of a Record. The error is for one that names no service, or is too large.
func Check(rec *Record, o Options) (*Report, error) {
	service, err := identity.ParseCertPEM([]byte(rec.Answers.ServiceCertificate))
	if err != nil {
		return nil, fmt.Errorf("the service's certificate: %w", err)
	}
	h := cmp.Or(rec.History, &History{})
	if n := h.longestList(); n > listMax {
		return nil, fmt.Errorf("the history has %d identities, votes or rows; an audit shows at most %d of each", n, listMax)
	}
	r := &Report{
		Address: printable(rec.Address), Time: rec.Time, Fingerprint: fingerprint(service), Status: printable(rec.Status),
		Problems: []string{}, Code: []Code{}, Proposals: []Proposal{},
	}
	if rec.History == nil {
		r.note("proposals, votes and endorsements are unknown: %s. Another node or interface may serve them; if none does, they are not public", rec.NoHistory)
	}
	r.identities(rec, h, service)
	r.compare(o.Fingerprint, service)
	r.evidence(rec, o)
	r.code(rec, h, o)
	if o.Receipt != nil {
		r.receipt(o.Receipt)
	}
	if !r.Compared {
		r.note("the fingerprint was not compared, and an impostor shows its own: get it from a member")
	}
	if rec.History != nil {
		r.note("members' names, what each proposal changed, and whether a ballot counted for or against are the service's word, up to transaction %s. "+
			"synod ledger verify --governance checks them in a copy of the ledger", h.UpTo)
	}
	if !o.Live {
		r.note("this is a record. Whoever made it or passed it on could have changed what is not signed, and its evidence may be old")
	}
	r.Accepted = len(r.Problems) == 0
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

func fingerprint(c *x509.Certificate) string { return sha256hex.Sum(c.RawSubjectPublicKeyInfo) }

// Names reports whether a text, as people type it, is the fingerprint of a service. It accepts the
// SHA-256 of the certificate too, which 0.1.0 and 0.2.0 printed under that name.
func Names(text string, service *x509.Certificate) bool {
	digits := strings.ToLower(strings.Join(strings.Fields(strings.ReplaceAll(text, ":", " ")), ""))
	return digits == fingerprint(service) || digits == sha256hex.Sum(service.Raw)
}

// compare compares the service with the one that the caller wants.
func (r *Report) compare(want string, service *x509.Certificate) {
	switch {
	case want == "":
	case Names(want, service):
		r.Compared = true
	case slices.ContainsFunc(r.Identities, func(id Identity) bool { return Names(want, id.certificate) }):
		r.fail("the service says that %s was its fingerprint before a recovery. Anybody can say so: ask a member whether the new one is %s", want, r.Fingerprint)
	default:
		r.fail("wrong service: its fingerprint is %s, want %s", r.Fingerprint, want)
	}
}

func (r *Report) evidence(rec *Record, o Options) {
	trusted := evidence.Trusted{AllowExpired: o.AllowExpired}
	if r.Compared {
		trusted.ServiceCertificate = []byte(rec.Answers.ServiceCertificate)
	}
	e := evidence.Service(&rec.Answers, trusted, o.Evidence)
	if o.Evidence.Policy == nil && e.Format == string(attest.FormatVirtual) {
		o.Evidence.AllowVirtual = true
		e = evidence.Service(&rec.Answers, trusted, o.Evidence)
		e.Verdict = strings.Replace(e.Verdict, "; accepted as requested", "", 1)
	}
	r.Compared = e.Steps[0].Result == evidence.OK // a policy can name the service too
	if e.Hint == e.Steps[0].Hint && e.Steps[0].Result == evidence.NotCompared {
		e.Hint = "" // a note says it
	}
	for i := range e.Steps {
		s := &e.Steps[i]
		if s.Name == "fresh" && s.Result == evidence.OK && !o.Live {
			s.Result, s.Text = evidence.NotCompared, "whoever made the record chose the nonce"
		}
		s.Value, s.Text = cut(s.Value, textMax), cut(s.Text, textMax)
	}
	e.Verdict, e.Warning, e.Format = cut(e.Verdict, textMax), cut(e.Warning, textMax), printable(e.Format)
	if r.Evidence = e; !e.Accepted {
		r.fail("%s", e.Verdict)
	}
}

// The most characters of a name or a key, and of a sentence.
const (
	nameMax = 128
	textMax = 600
)

func printable(name string) string { return cut(name, nameMax) }

// cut returns one line of at most limit characters. It replaces those that could hide or move others.
func cut(text string, limit int) string {
	var out []rune
	for _, c := range text {
		if len(out) == limit {
			out[limit-1] = '…'
			break
		}
		if !unicode.IsPrint(c) {
			c = unicode.ReplacementChar
		}
		out = append(out, c)
	}
	return string(out)
}
