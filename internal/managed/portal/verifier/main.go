//go:build js && wasm

package main

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"syscall/js"

	"synod/internal/base/textfile"
	"synod/internal/ledgerapp/wire"
	"synod/internal/managed/portal/caller"
	"synod/internal/store/ledger"
	"synod/internal/verify/report"
	"synod/receipt"
)

func main() {
	var files ledgerFiles
	js.Global().Set("synodVerifier", map[string]any{
		"receipt":  js.FuncOf(verifyReceipt),
		"digest":   js.FuncOf(startDigest),
		"ledger":   js.FuncOf(files.verify),
		"entry":    js.FuncOf(files.entry),
		"evidence": js.FuncOf(verifyEvidence),
		"service":  js.FuncOf(verifyService),
		"audit":    js.FuncOf(auditService),
		"round":    js.FuncOf(runRound),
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
	offlineTrust
	Endorsements [][]byte `json:"endorsements"`
	TxID         string   `json:"tx"`
	ClaimsDigest string   `json:"claimsDigest"`
	Entry        []byte   `json:"entry"`
}

func (o *receiptOptions) options() (receipt.Options, error) {
	out := receipt.Options{Endorsements: o.Endorsements, Entry: o.Entry}
	if o.TxID != "" {
		id, err := parseExpected(o.TxID)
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

// hidesEntry reports whether a receipt has only the digest of a ledger's entry.
func hidesEntry(body []byte) bool {
	text, err := textfile.Decode(body)
	if err != nil {
		return false
	}
	record, err := wire.ParseRecord(text)
	return err == nil && record.IsHidden()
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
	services, err := o.keys()
	if err != nil {
		return advised(err)
	}
	v, err := report.VerifyReceipt(body, services, opts) // the verdict has the error too
	if o.TrustFile != nil && errors.Is(err, receipt.ErrWrongService) {
		v.Hint = "check that the trust file is of this service. If that was recovered after the file was written, add the saved successions"
	}
	var decoded *decodedEntry
	if v.Verified && o.Entry != nil {
		if decoded, err = decodeEntry(o.Entry, ledger.Place{}); err != nil {
			return failure(err)
		}
	}
	return encode(struct {
		*report.Receipt
		Entry     *wire.Entry   `json:"entry,omitempty"`
		Hidden    bool          `json:"hidden,omitempty"`
		Notarized *notarized    `json:"notarized,omitempty"`
		Decoded   *decodedEntry `json:"decoded,omitempty"`
	}{v, v.Proved, v.Verified && hidesEntry(body), notarizedBy(v.Proved), decoded})
}
