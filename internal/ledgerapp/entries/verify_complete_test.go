package entries

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

// notary is a service that signs any manifest.
type notary struct {
	*apptest.Service
	keys trusted.List
}

func newNotary(t testing.TB) notary {
	a := app.New("manifests")
	a.Handle("POST", "/sign", func(c *app.Context) error {
		var m manifest.Manifest
		err := c.Decode(&m)
		c.Tx().Put("m", []byte("k"), nil)
		c.Claim(m.ClaimsDigest())
		return err
	}, app.NoAuth)
	s := apptest.New(t, a, apptest.WithUser("user", nil))
	keys, err := trusted.ParseList([]byte(s.Certificate()))
	if err != nil {
		t.Fatal(err)
	}
	return notary{s, keys}
}

// export returns the lines of a complete export. Each entry has 104 bytes, and the longest kind of writer.
func (n notary) export(salt string, parts, perPart int) (lines []string) {
	id := func(entries int) synod.TxID { return synod.TxID{View: 2, SeqNo: synod.SeqNo(100 + entries)} } //nolint:gosec // it is positive
	// A manifest follows its entries.
	for written := (synod.TxID{}); written.SeqNo < id(parts*perPart).SeqNo; {
		written = n.As("user").Post("/sign", manifest.Manifest{Last: id(0), End: id(0)}).Expect(204).TxID()
	}
	previous := ""
	for p := range parts {
		var d manifest.Digest
		for i := p*perPart + 1; i <= (p+1)*perPart; i++ {
			e := wire.Entry{
				CollectionID: wire.DefaultCollection, Contents: fmt.Sprintf(`{"level":"info","event":"login","user":"alice","message":"%044d"}`, i),
				Tags: []string{"t"}, TransactionID: id(i).String(), Time: "2026-05-01T12:00:00Z", Writer: wire.Fingerprint(nil),
			}
			d.Add(e)
			lines = append(lines, string(jsonLine(e)))
		}
		m := manifest.Manifest{
			First: id(p*perPart + 1).SeqNo, Last: id((p + 1) * perPart), End: id(parts * perPart),
			Entries: d.Entries, Digest: d.Sum(), Previous: previous, Salt: salt,
		}
		lines = append(lines, n.sign(m))
		previous = m.ID()
	}
	return lines
}

// sign returns the line of a manifest.
func (n notary) sign(m manifest.Manifest) string {
	res := n.As("user").With("x-synod-wait", "receipt").Post("/sign", m).Expect(204)
	return string(jsonLine(manifest.Line{Manifest: m, Receipt: wire.FromCCF([]byte(res.Header("x-synod-receipt"))), TransactionID: res.TxID().String()}))
}

func (n notary) verify(t testing.TB, text string) (v Verified, err error) {
	err = v.AddFile(t.Context(), strings.NewReader(text), n.keys)
	return v, err
}

func TestNoOtherSelectionOfAnExportsLinesVerifies(t *testing.T) {
	n := newNotary(t)
	lines := n.export("salt", 3, 2)
	for kept := range 1 << len(lines) {
		var file strings.Builder
		for i, l := range lines {
			if kept>>i&1 == 1 {
				file.WriteString(l)
			}
		}
		_, err := n.verify(t, file.String())
		if whole := kept == 1<<len(lines)-1; whole != (err == nil) {
			t.Errorf("lines %09b: got %v", kept, err)
		}
	}
	for i := range lines {
		for j := range i {
			swapped := slices.Clone(lines)
			swapped[i], swapped[j] = lines[j], lines[i]
			if _, err := n.verify(t, strings.Join(swapped, "")); err == nil {
				t.Errorf("it verifies with lines %d and %d swapped", j+1, i+1)
			}
		}
	}
}

func TestFaultOfACompleteExportIsNamed(t *testing.T) {
	n := newNotary(t)
	l, again, foreign := n.export("salt", 3, 2), n.export("other salt", 3, 2), newNotary(t).export("salt", 3, 2)
	edit := func(line int, from, to string) []string {
		return slices.Concat(l[:line-1], []string{strings.Replace(l[line-1], from, to, 1)}, l[line:])
	}
	at := strings.Index(l[2], `,"transactionId"`)
	reordered := "{" + strings.TrimSuffix(l[2][at+1:], "}\n") + "," + l[2][1:at] + "}\n"
	const changed = "line 6: an entry was changed or replaced: this manifest does not prove the 2 in lines 4 to 5"
	for _, c := range []struct {
		lines []string
		fault string
	}{
		{edit(4, "alice", "bob"), changed},
		{edit(4, "subledger:0", "other"), changed},
		{edit(4, `"tags":["t"],`, ""), changed},
		{edit(4, "12:00:00", "12:00:01"), changed},
		{edit(4, `"writer":"`, `"writer":"0`), changed},
		{edit(9, `"closed":false`, `"closed":true`), "line 9: the manifest was changed"},
		{edit(6, `"end":"2.106"`, `"end":"2.104"`)[:6], "line 6: the manifest was changed"},
		{edit(3, `"query":{}`, `"query":{"tag":"t"}`), "line 3: the manifest was changed"},
		{edit(4, "{", `{"paid":true,`), "line 4: unknown field"},
		{edit(4, "{", `{"export":{"ledger":"","query":""},`), "line 4: it has a receipt or another field"},
		{edit(4, `"collectionId":"subledger:0",`, ""), "line 4: an entry needs"},
		{slices.Concat(l[:3], l[4:]), "line 5: entries are missing: this manifest proves 2 entries, but the file has 1 in line 4"},
		{slices.Concat(l[:5], l[6:7], l[5:]), "line 7: entries were added"},
		{slices.Concat(l[:4], l[3:]), "line 5: transaction 2.103 appears twice"},
		{l[3:], "line 3: the start of the export, or an earlier manifest, is missing"},
		{slices.Concat(l[:3], l[6:]), "line 6: this manifest begins at sequence number 105, and does not continue"},
		{slices.Concat(l[:3], again[3:]), "line 6: this manifest begins at sequence number 103, and does not continue"},
		{slices.Concat(l, l[8:]), "line 10: this manifest begins"},
		{slices.Concat(l[:3], foreign[3:6], l[6:]), "line 6: "},
		{slices.Concat(l[:2], []string{reordered}, l[3:]), `line 3: it is a manifest, but "manifest" is not its first key`},
		{[]string{reordered}, `line 1: it is a manifest, but "manifest" is not its first key`},
		{l[:6], "line 6: the end of the export is missing"},
		{l[:8], "line 7: no manifest proves the last entries, 2 in lines 7 to 8"},
		{l[:2], "line 1: it has no receipt, and no manifest follows"},
	} {
		v, err := n.verify(t, strings.Join(c.lines, ""))
		if err == nil || !strings.HasPrefix(err.Error(), c.fault) || v.Complete != nil {
			t.Errorf("got %v, want %q", err, c.fault)
		}
	}
}

// A key from before a recovery is trusted only for its own transactions. Its holder can sign any manifest in them.
func TestManifestProvesNothingAfterItsOwnTransaction(t *testing.T) {
	n := newNotary(t)
	honest := n.export("salt", 1, 1)
	past, future := synod.TxID{View: 2, SeqNo: 101}, synod.TxID{View: 9, SeqNo: 9000}
	late := wire.Entry{CollectionID: "a", Contents: "forged", TransactionID: future.String()}
	var none, one manifest.Digest
	one.Add(late)
	first := manifest.Manifest{Last: past, End: past, Digest: none.Sum()}
	second, otherQuery := first, first
	second.Previous = first.ID()
	otherQuery.Previous, otherQuery.Query.Tag = first.ID(), "t"
	signedFirst := n.sign(second)
	for fault, lines := range map[string][]string{
		"cannot prove the ledger up to 9.9000": {n.sign(manifest.Manifest{Last: future, End: future, Digest: none.Sum()})},
		"cannot prove the entry 9.9000":        {string(jsonLine(late)), n.sign(manifest.Manifest{Last: past, End: past, Entries: 1, Digest: one.Sum()})},
		"cannot continue the later one":        {n.sign(first), signedFirst},
		"has another query":                    {n.sign(first), n.sign(otherQuery)},
	} {
		if _, err := n.verify(t, strings.Join(lines, "")); err == nil || !strings.Contains(err.Error(), fault) {
			t.Errorf("got %v, want %q", err, fault)
		}
	}
	if _, err := n.verify(t, strings.Join(honest, "")); err != nil {
		t.Error(err)
	}
}

func TestCompleteExportVerifiesAsPeopleSaveIt(t *testing.T) {
	n := newNotary(t)
	text := strings.Join(n.export("salt", 2, 2), "")
	utf16 := "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
	for _, saved := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), utf16, strings.TrimSpace(text), strings.ReplaceAll(text, `":{`, `": { `)} {
		v, err := n.verify(t, saved)
		if err != nil || v.Entries != 4 || v.Complete.UpTo.String() != "2.104" || len(v.Unproven) > 0 {
			t.Errorf("%.20q: got %+v, %v", saved, v, err)
		}
	}
}

func BenchmarkVerifyCompleteExport(b *testing.B) {
	const parts = 5
	n := newNotary(b)
	text := strings.Join(n.export("salt", parts, manifest.EntriesMax), "")
	for b.Loop() {
		if _, err := n.verify(b, text); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*parts*manifest.EntriesMax), "ns/line")
	b.ReportMetric(float64(len(text))/(parts*manifest.EntriesMax), "bytes/line")
}
