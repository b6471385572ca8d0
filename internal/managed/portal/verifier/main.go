//go:build js && wasm

package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"syscall/js"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/internal/managed/portal/caller"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/report"
	"synod/receipt"
)

func main() {
	js.Global().Set("synodVerifier", map[string]any{
		"receipt":  js.FuncOf(verifyReceipt),
		"ledger":   js.FuncOf(verifyLedger),
		"entry":    js.FuncOf(showEntry),
		"evidence": js.FuncOf(verifyEvidence),
		"service":  js.FuncOf(verifyService),
		"audit":    js.FuncOf(auditService),
		"share":    js.FuncOf(encryptShare),
		"ownShare": js.FuncOf(checkShare),
	})
	caller.Offer()
	select {}
}

// failure is the response to a call that failed.
func failure(err error) string { return encode(map[string]string{"error": err.Error()}) }

func encode(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return `{"error":"cannot encode the result"}`
	}
	return string(b)
}

// receiptOptions are those of `synod receipt verify`.
type receiptOptions struct {
	ServiceCert  string   `json:"serviceCert"`
	Endorsements [][]byte `json:"endorsements"`
	TxID         string   `json:"tx"`
	ClaimsDigest string   `json:"claimsDigest"`
	Entry        []byte   `json:"entry"`
}

func (o *receiptOptions) options() (receipt.Options, error) {
	out := receipt.Options{Endorsements: o.Endorsements, Entry: o.Entry}
	if o.TxID != "" {
		id, err := synod.ParseTxID(o.TxID)
		if err != nil {
			return out, err
		}
		out.TxID = id
	}
	if o.ClaimsDigest != "" {
		b, err := hex.DecodeString(o.ClaimsDigest)
		if err != nil || len(b) != 32 {
			return out, fmt.Errorf("invalid claims digest: expected 64 hex digits")
		}
		out.Claims = (*[32]byte)(b)
	}
	return out, nil
}

func verifyReceipt(_ js.Value, args []js.Value) any {
	body := make([]byte, args[0].Get("length").Int())
	js.CopyBytesToGo(body, args[0])
	var o receiptOptions
	if err := json.Unmarshal([]byte(args[1].String()), &o); err != nil {
		return failure(err)
	}
	opts, err := o.options()
	if err != nil {
		return failure(err)
	}
	services, err := trusted.ParseList([]byte(o.ServiceCert))
	if err != nil {
		return failure(fmt.Errorf("the service's certificate: %w", err))
	}
	v, _ := report.VerifyReceipt(body, services, opts) // the verdict says it
	return encode(struct {
		*report.Receipt
		Entry *wire.Entry `json:"entry,omitempty"`
	}{v, v.Proved})
}

// row is one entry in the index of a ledger.
type row struct {
	TxID      string   `json:"tx"`
	SizeBytes int      `json:"size"`
	Private   int      `json:"private"`
	Signature bool     `json:"sig,omitempty"`
	Tables    []string `json:"tables"`
}

// progress is sent now and then with what was read since.
type progress struct {
	Entries   uint64 `json:"entries"`
	SizeBytes int64  `json:"bytes"`
	Rows      []row  `json:"rows"`
}

// rowsMax is how many entries are told at a time.
const rowsMax = 500

type ledgerOptions struct {
	Dir         string `json:"dir"`
	ServiceCert string `json:"serviceCert"`
	Contains    string `json:"contains"`
}

// ledgerVerdict is what `synod ledger verify -o json` prints, and why not.
type ledgerVerdict struct {
	Verified bool `json:"verified"`
	*ledgercheck.Report
	Error string `json:"error,omitempty"`
	Hint  string `json:"hint,omitempty"`
}

func verifyLedger(_ js.Value, args []js.Value) any {
	text, tell := args[0].String(), args[1]
	return js.Global().Get("Promise").New(js.FuncOf(func(_ js.Value, p []js.Value) any {
		go func() { p[0].Invoke(ledgerText(text, tell)) }()
		return nil
	}))
}

func ledgerText(text string, tell js.Value) string {
	var o ledgerOptions
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return failure(err)
	}
	var least synod.TxID
	if o.Contains != "" {
		var err error
		if least, err = synod.ParseTxID(o.Contains); err != nil {
			return failure(err)
		}
	}
	var now progress
	checker := ledgercheck.Inspect
	if o.ServiceCert != "" {
		keys, err := trusted.ParseList([]byte(o.ServiceCert))
		if err != nil {
			return failure(err)
		}
		checker = ledgercheck.Trusting(keys)
	}
	visit := func(e ledgercheck.Entry) error {
		now.add(e.Entry)
		if len(now.Rows) == rowsMax {
			tell.Invoke(encode(now))
			now.Rows = now.Rows[:0]
		}
		return nil
	}
	result, err := checker(context.Background(), ledgercheck.Options{Contains: least, Visit: visit, VisitUnsigned: true}, o.Dir)
	tell.Invoke(encode(now))
	v := ledgerVerdict{Verified: err == nil, Report: result}
	if err != nil {
		v.Error = err.Error()
		v.Hint, _ = report.LedgerHint(err)
	}
	return encode(v)
}

func (p *progress) add(e *ledger.Entry) {
	r := row{TxID: e.TxID.String(), SizeBytes: len(e.Raw), Private: len(e.Cipher), Signature: e.IsSignature(), Tables: []string{}}
	if maps, err := kv.DecodeDomain(e.PublicMaps, true); err == nil {
		for _, m := range maps {
			r.Tables = append(r.Tables, report.Printable([]byte(m.Name)))
		}
	}
	p.Entries++
	p.SizeBytes += int64(len(e.Raw))
	p.Rows = append(p.Rows, r)
}

func showEntry(_ js.Value, args []js.Value) any {
	dir, seqno := args[0].String(), args[1].Int()
	return js.Global().Get("Promise").New(js.FuncOf(func(_ js.Value, p []js.Value) any {
		go func() { p[0].Invoke(entryText(dir, seqno)) }()
		return nil
	}))
}

func entryText(dir string, seqno int) string {
	e, file, offset, err := report.FindEntry(context.Background(), dir, synod.SeqNo(seqno)) //nolint:gosec // a row that was shown
	if err != nil {
		return failure(err)
	}
	out, err := report.ShowEntry(e, file, offset)
	if err != nil {
		return failure(err)
	}
	return encode(out)
}
