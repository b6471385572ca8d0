package report

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

// Outcome is the result of a step.
type Outcome string

// The outcomes of a step.
const (
	OK         Outcome = "ok"
	Failed     Outcome = "failed"
	NotReached Outcome = "not reached" // not checked, because an earlier step failed
)

// Step is one check. Steps are in the order of their execution.
type Step struct {
	Name   string  `json:"name"`
	Value  string  `json:"value,omitempty"` // the computed value
	Result Outcome `json:"result"`
	Text   string  `json:"text,omitempty"` // reason of the failure
}

// Receipt is the result of a receipt's verification. After a refusal, it has no value from the receipt.
type Receipt struct {
	Verified    bool   `json:"verified"`
	Kind        string `json:"kind"` // JSON or COSE
	IsSignature bool   `json:"is_signature"`
	Signer

	TransactionID  synod.TxID `json:"transaction_id,omitzero"`
	Root           string     `json:"root,omitempty"`
	WriteSetDigest string     `json:"write_set_digest,omitempty"`
	ClaimsDigest   string     `json:"claims_digest,omitempty"`
	NodeID         string     `json:"node_id,omitempty"`
	// Proved is the entry in the receipt of a ledger. It can be private, so reports leave it out.
	Proved *wire.Entry `json:"-"`

	Steps []Step `json:"steps"`
	Error string `json:"error,omitempty"`
	Hint  string `json:"hint,omitempty"`
}

// The names of the steps. Package receipt determines which steps are made, and their order.
const (
	stepParse    = "the receipt can be read"
	stepLeaf     = "leaf from write set, evidence and claims"
	stepRoot     = "root from leaf and siblings"
	stepSigned   = "signature over the root"
	stepNode     = "node ID is the hash of the signing key"
	stepService  = "the signer is endorsed by the service"
	stepEarlier  = "the present identity endorses the earlier one"
	stepKept     = "the earlier identity still counts"
	stepExpected = "the receipt matches the expected content"
)

var stepOf = map[receipt.Check]string{
	receipt.CheckSignature: stepSigned, receipt.CheckNode: stepNode,
	receipt.CheckService: stepService, receipt.CheckExpected: stepExpected,
}

// VerifyReceipt verifies a receipt of a trusted service: JSON, COSE, a saved one, or a wire.Record. opts has what
// the receipt must prove; its ServiceCert and Checked are not used. The error is that of package
// receipt, and the result describes it in words. If services has no usable certificate, the error
// wraps receipt.ErrTrust.
func VerifyReceipt(body []byte, services trusted.List, opts receipt.Options) (*Receipt, error) {
	s, err := unwrap(body)
	if err != nil {
		return unreadable(fmt.Errorf("%w: %w", receipt.ErrMalformed, err))
	}
	if !bytes.Equal(s.body, body) {
		return verifySaved(s, services, opts)
	}
	p, err := readProof(body)
	switch {
	case err != nil:
		return unreadable(err)
	case p != nil:
		return verifyProof(p, services, opts)
	}
	return verifyBare(body, services, opts)
}

func unreadable(err error) (*Receipt, error) {
	return &Receipt{Kind: "JSON", Steps: []Step{}, Error: "cannot read the receipt: " + err.Error()}, err
}

func verifyBare(body []byte, services trusted.List, opts receipt.Options) (*Receipt, error) {
	v := &Receipt{Kind: "JSON"}
	verify := (*checks).json
	if isCOSE(body) {
		v.Kind, verify = "COSE", (*checks).cose
	}
	c := &checks{}
	var res receipt.Result
	signer, err := findSigner(services, func(certificate []byte, directly bool) (_ []synod.TxID, err error) {
		c = &checks{}
		b, o := body, opts
		o.ServiceCert = certificate
		o.Checked = func(check receipt.Check, err error) { c.made(stepOf[check], err) }
		if directly {
			b, o.Endorsements = withoutEndorsements(body), nil
		}
		res, err = verify(c, b, o)
		return []synod.TxID{res.TxID, cmp.Or(res.SignatureTxID, res.TxID)}, err
	})
	switch {
	case errors.Is(err, receipt.ErrWrongService), errors.Is(err, receipt.ErrTrust):
		c.overrule(stepService, "fingerprint "+services.String(), err)
	case err == nil && res.TxID.IsZero() && opts.Claims != nil:
		// Anybody can cut a receipt down to its leaf. Its claims then read as zeros, whatever they were.
		err = fmt.Errorf("%w: it has none", receipt.ErrClaimsMismatch)
		c.overrule(stepExpected, "", err)
	}
	if err != nil {
		v.Steps, v.Error, v.Hint = withoutUnchecked(c.steps()), err.Error(), Hint(err)
		return v, err
	}
	if signer.Earlier != "" {
		step := stepEarlier
		if signer.succeeded {
			step = stepKept
		}
		c.plan(step, "for transaction "+res.TxID.String())
		c.made(step, nil)
	}
	v.Steps, v.Signer = c.steps(), signer
	v.Verified, v.IsSignature, v.TransactionID = true, res.IsSignature, res.TxID
	v.Root, v.NodeID = hex.EncodeToString(res.Root[:]), string(res.NodeID)
	if !res.TxID.IsZero() {
		v.WriteSetDigest = hex.EncodeToString(res.WriteSetDigest[:])
		v.ClaimsDigest = hex.EncodeToString(res.ClaimsDigest[:])
	}
	return v, nil
}

// withoutUnchecked removes the values that came from a refused receipt. The user's own values stay.
func withoutUnchecked(steps []Step) []Step {
	for i, s := range steps {
		if s.Name != stepService && s.Name != stepExpected {
			steps[i].Value = ""
		}
	}
	return steps
}

// isCOSE reports whether b is a COSE_Sign1 message and not text. Such a message is an
// array, with or without a tag. Text begins with an ASCII character or a byte-order mark.
func isCOSE(b []byte) bool { return len(b) > 0 && b[0] >= 0x80 && b[0] < 0xE0 }

// checks has the completed steps in order, and the planned ones.
type checks struct{ done, planned []Step }

func (c *checks) json(body []byte, opts receipt.Options) (receipt.Result, error) {
	c.plan(stepParse, fmt.Sprintf("%d bytes", len(body)))
	r, err := receipt.Parse(body)
	c.made(stepParse, err)
	if err != nil {
		c.plan(stepLeaf, "", stepRoot, "", stepSigned, "", stepNode, "", stepService, "")
		return receipt.Result{}, err
	}
	leaf := "a signature transaction: its leaf is the root"
	if r.LeafComponents != nil {
		d := r.LeafComponents.Digest()
		leaf = hex.EncodeToString(d[:])
	} else if !r.IsSignature() {
		leaf = "the receipt has only a hash, and none of these"
	}
	c.computed(leaf, r.Root(), len(r.Proof))
	c.plan(stepSigned, fmt.Sprintf("ECDSA, %d bytes", len(r.Signature)),
		stepNode, string(r.NodeID),
		stepService, anchor(opts, len(r.ServiceEndorsements)))
	c.expect(opts)
	return r.Verify(opts)
}

func (c *checks) cose(body []byte, opts receipt.Options) (receipt.Result, error) {
	c.plan(stepParse, fmt.Sprintf("%d bytes", len(body)))
	r, err := receipt.ParseCOSE(body)
	c.made(stepParse, err)
	if err != nil {
		c.plan(stepLeaf, "", stepRoot, "", stepService, "", stepSigned, "")
		return receipt.Result{}, err
	}
	first := r.Proofs[0]
	leaf := first.Digest()
	c.computed(hex.EncodeToString(leaf[:]), merkle.Path(first.Path).Root(leaf), len(first.Path))
	c.plan(stepService, anchor(opts, len(opts.Endorsements)),
		stepSigned, "by the service's own key "+r.KID)
	c.expect(opts)
	return r.Verify(opts)
}

// computed adds the steps that cannot fail, because they follow from the receipt alone.
func (c *checks) computed(leaf string, root [32]byte, siblings int) {
	c.plan(stepLeaf, leaf, stepRoot, fmt.Sprintf("%x, over %d siblings", root, siblings))
	c.made(stepLeaf, nil)
	c.made(stepRoot, nil)
}

// plan adds planned steps, as pairs of name and value.
func (c *checks) plan(pairs ...string) {
	for i := 0; i < len(pairs); i += 2 {
		c.planned = append(c.planned, Step{Name: pairs[i], Value: pairs[i+1], Result: NotReached}) //nolint:gosec // callers pass pairs
	}
}

// made records the result of a step.
func (c *checks) made(name string, err error) {
	s := Step{Name: name}
	if i := slices.IndexFunc(c.planned, func(s Step) bool { return s.Name == name }); i >= 0 {
		s = c.planned[i]
		c.planned = slices.Delete(c.planned, i, i+1)
	}
	if s.Result = OK; err != nil {
		s.Result, s.Text = Failed, err.Error()
	}
	c.done = append(c.done, s)
}

// overrule makes a step fail for a reason that package receipt cannot see. Later steps no longer count.
func (c *checks) overrule(name, value string, err error) {
	if i := slices.IndexFunc(c.done, func(s Step) bool { return s.Name == name }); i >= 0 {
		for _, later := range c.done[i+1:] {
			c.plan(later.Name, "")
		}
		c.done = c.done[:i]
	}
	c.done = append(c.done, Step{Name: name, Value: value, Result: Failed, Text: err.Error()})
}

// steps returns the completed steps, and then those that were not reached.
func (c *checks) steps() []Step {
	for i := range c.planned {
		c.planned[i].Value = ""
	}
	return append(c.done, c.planned...)
}

func (c *checks) expect(o receipt.Options) {
	var what []string
	for _, e := range []struct {
		set  bool
		name string
	}{{o.Entry != nil || o.WriteSetDigest != nil, "content"}, {o.Claims != nil, "claims"}, {!o.TxID.IsZero(), "transaction " + o.TxID.String()}} {
		if e.set {
			what = append(what, e.name)
		}
	}
	if len(what) > 0 {
		c.plan(stepExpected, strings.Join(what, ", "))
	}
}

// anchor describes the trusted key.
func anchor(o receipt.Options, endorsements int) string {
	id, _ := trusted.Parse(o.ServiceCert) // package receipt reports its faults
	s := "fingerprint " + id.Fingerprint()
	if endorsements > 0 {
		s += fmt.Sprintf(", over %d recoveries", endorsements)
	}
	return s
}

// Hint returns advice for an error of package receipt.
func Hint(err error) string {
	switch {
	case errors.Is(err, receipt.ErrMalformed):
		return "a receipt is the JSON of /app/receipt, or a COSE_Sign1 message. For that of a ledger's entry, use `synod entry verify`"
	case errors.Is(err, receipt.ErrWrongService):
		return "check that this is the certificate of the service that issued the receipt; a recovery changes a service's certificate"
	case errors.Is(err, receipt.ErrNoCertificate):
		return "the receipt does not hold the certificate of the node that signed: fetch a newer one"
	case errors.Is(err, receipt.ErrClaimsMismatch):
		return "the receipt is valid, but for other claims of the application"
	case errors.Is(err, receipt.ErrTxIDMismatch):
		return "the receipt is valid, but does not prove this transaction; that of a signature transaction names none"
	}
	return "do not rely on this receipt: it was changed, or is for another transaction"
}
