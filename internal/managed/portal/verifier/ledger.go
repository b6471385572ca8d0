//go:build js && wasm

package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"syscall/js"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/report"
)

// row is one entry in the index of a ledger.
type row struct {
	TxID      string   `json:"tx"`
	SizeBytes int      `json:"size"`
	Private   int      `json:"private"`
	Signature bool     `json:"sig,omitempty"`
	Signed    bool     `json:"signed"`
	Pruned    bool     `json:"pruned,omitempty"` // retention has removed it
	Tables    []string `json:"tables"`
}

// update tells the page how far a verification has come, with the rows since the last update.
type update struct {
	Text    string `json:"text"`
	Percent int    `json:"percent"`
	Rows    []row  `json:"rows,omitempty"`
}

type ledgerOptions struct {
	offlineTrust
	Dir      string  `json:"dir"`
	Contains *string `json:"contains"`
	Rows     bool    `json:"rows"` // the page lists the entries
}

// ledgerVerdict is what `synod ledger verify -o json` prints, and why not.
type ledgerVerdict struct {
	Verified   bool `json:"verified"`   // a trusted key has signed
	Consistent bool `json:"consistent"` // no check has failed
	*ledgercheck.Report
	FloorText     string `json:"floor_text,omitempty"`
	PrunedText    string `json:"pruned_text,omitempty"`
	UncheckedText string `json:"unchecked_text,omitempty"`
	Error         string `json:"error,omitempty"`
	Hint          string `json:"hint,omitempty"`
}

// ledgerFiles remembers the entries of the last verification, so that the page can open exactly those.
type ledgerFiles struct {
	visited []visitedEntry // from seqno 1 on
}

type visitedEntry struct {
	ledger.Place
	sizeBytes int
	digest    [sha256.Size]byte
}

// promise runs work outside the page's call, which must return before a file can be read.
func promise(work func() string) js.Value {
	return js.Global().Get("Promise").New(js.FuncOf(func(_ js.Value, p []js.Value) any {
		go func() { p[0].Invoke(work()) }()
		return nil
	}))
}

func (l *ledgerFiles) verify(_ js.Value, args []js.Value) any {
	text, tell := args[0].String(), args[1]
	return promise(func() string {
		result, err := l.check(text, func(u update) { tell.Invoke(encode(u)) })
		if err != nil {
			hint, _ := report.LedgerHint(err)
			return encode(ledgerVerdict{Report: result, Error: err.Error(), Hint: hint})
		}
		verdict := ledgerVerdict{Verified: result.Trusted != nil, Consistent: true, Report: result}
		if result.Floor != nil {
			verdict.FloorText = result.Floor.Describe()
		}
		if result.Pruned != nil {
			verdict.PrunedText = result.Pruned.Describe()
		}
		if !result.Unchecked.IsZero() {
			verdict.UncheckedText = result.Unchecked.Describe()
		}
		return encode(verdict)
	})
}

func (l *ledgerFiles) check(text string, tell func(update)) (*ledgercheck.Report, error) {
	l.visited = nil
	var o ledgerOptions
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return nil, err
	}
	checker, options, err := o.parse()
	if err != nil {
		return nil, err
	}
	var next update
	flush := func() {
		tell(next)
		next.Rows = nil
	}
	defer flush()
	ctx := progress.Listen(context.Background(), func(s progress.Status) {
		next.Text, next.Percent = s.String(), s.Percent()
		flush()
	})
	if o.Rows {
		options.VisitUnsigned = true
		options.Visit = func(e ledgercheck.Entry) error {
			l.visited = append(l.visited, visitedEntry{e.Place, len(e.Raw), sha256.Sum256(e.Raw)})
			next.Rows = append(next.Rows, rowOf(e))
			return nil
		}
	}
	return checker(ctx, options, o.Dir)
}

func (o *ledgerOptions) parse() (checker ledgercheck.Checker, options ledgercheck.Options, err error) {
	if o.Contains != nil {
		if options.Contains, err = parseExpected(*o.Contains); err != nil {
			return nil, options, err
		}
	}
	checker, err = o.checker()
	return checker, options, err
}

// parseExpected reads the ID of an expected transaction. It refuses seqno 0, which verifiers take for no expectation.
func parseExpected(text string) (synod.TxID, error) {
	id, err := synod.ParseTxID(text)
	if err != nil || id.SeqNo == 0 {
		return id, fmt.Errorf("the expected transaction %.50q is no transaction ID: use one such as 2.40", text)
	}
	return id, nil
}

func rowOf(e ledgercheck.Entry) row {
	r := row{TxID: e.TxID.String(), SizeBytes: len(e.Raw), Private: len(e.Cipher), Signature: e.IsSignature(), Signed: e.Signed, Pruned: e.Pruned, Tables: []string{}}
	if maps, err := kv.DecodeDomain(e.PublicMaps, true); err == nil {
		for _, m := range maps {
			r.Tables = append(r.Tables, report.Printable([]byte(m.Name)))
		}
	}
	return r
}

func (l *ledgerFiles) entry(_ js.Value, args []js.Value) any {
	seqno := args[0].Int()
	return promise(func() string {
		e, err := l.read(seqno)
		if err != nil {
			return failure(err)
		}
		return encode(e)
	})
}

func (l *ledgerFiles) read(seqno int) (*decodedEntry, error) {
	if seqno < 1 || seqno > len(l.visited) {
		return nil, fmt.Errorf("the verification has not returned an entry %d", seqno)
	}
	at := l.visited[seqno-1]
	if at.sizeBytes == 0 {
		return nil, fmt.Errorf("retention has removed entry %d: the files have only its leaf", seqno)
	}
	f, err := os.Open(at.File)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	raw := make([]byte, at.sizeBytes)
	if _, err := f.ReadAt(raw, at.Offset); err != nil || sha256.Sum256(raw) != at.digest {
		return nil, fmt.Errorf("%s has changed since the verification: choose the files again", at.File)
	}
	return decodeEntry(raw, at.Place)
}

// decodedEntry is an entry for a page.
type decodedEntry struct {
	*report.Entry
	// Texts has each table's written values. A browser's JSON parser would round large numbers in them, and drop
	// repeated names.
	Texts [][]string `json:"texts"`
}

func decodeEntry(raw []byte, at ledger.Place) (*decodedEntry, error) {
	e, err := ledger.ParseEntry(raw)
	if err != nil {
		return nil, err
	}
	shown, err := report.ShowEntry(e, at.File, at.Offset)
	if err != nil {
		return nil, err
	}
	texts := make([][]string, len(shown.Tables))
	for i, table := range shown.Tables {
		for _, w := range table.Writes {
			texts[i] = append(texts[i], w.Text())
		}
	}
	return &decodedEntry{shown, texts}, nil
}
