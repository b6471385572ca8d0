package ledgerapp

import (
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/receipt"
)

// manifest lets a reader write one, checks its receipt, and compares it with the list of the same entries.
func (f fixture) manifest(query, previous string) (m manifest.Manifest, transaction string) {
	f.t.Helper()
	target := "/manifests" + v + query
	if previous != "" {
		target += "&previous=" + previous
	}
	f.admin.Post("/transactions"+v+in("commit"), body{"contents": ""}).Expect(200).Committed() // and so are all earlier entries
	a := f.As("reader").Post(target, nil)
	for a.Status() == 503 { // the index is behind
		a = f.As("reader").Post(target, nil)
	}
	transaction = a.Expect(200).JSON(&m).Committed().TxID().String()
	var proof wire.Proof
	f.ready("/transactions/" + transaction + "/receipt" + v).JSON(&proof)
	if _, err := m.Verify(proof, receipt.Options{ServiceCert: []byte(f.Certificate())}); err != nil {
		f.t.Fatal(err)
	}
	listed, _ := f.list(query + "&maxpagesize=1000")
	var d manifest.Digest
	for _, e := range listed {
		if id, _ := synod.ParseTxID(e.TransactionID); m.First <= id.SeqNo && id.SeqNo <= m.Last.SeqNo {
			d.Add(e)
		}
	}
	if d.Entries != m.Entries || d.Sum() != m.Digest {
		f.t.Fatalf("%s: the list has %d entries with the digest %s, but the manifest is %+v", query, d.Entries, d.Sum(), m)
	}
	return m, transaction
}

func TestManifestCoversWhatItsQueryLists(t *testing.T) {
	f := start(t, wire.Private)
	f.SetClock(noon)
	f.add(in("a")+"&tags=x,y", "1")
	f.Advance(time.Hour)
	second := f.add(in("b")+"&tags=x", "2")
	f.As("writer").Post("/transactions"+v+in("a"), body{"contents": "3"}).Expect(200)
	passed, future := wire.FormatTime(noon.Add(time.Minute)), wire.FormatTime(noon.Add(2*time.Hour))
	for query, want := range map[string]struct {
		entries int
		closed  bool
	}{
		in("a"):                      {2, false},
		in("none"):                   {0, false},
		"&allCollections=true&tag=x": {2, false},
		"&allCollections=true&toTransactionId=" + second: {2, false},
		in("a") + "&fromTransactionId=" + second:         {1, false},
		in("a") + "&writer=" + f.id("writer"):            {1, false},
		in("a") + "&since=" + passed:                     {1, false},
		in("a") + "&until=" + passed:                     {1, true},
		in("a") + "&until=" + future:                     {2, false},
	} {
		m, _ := f.manifest(query, "")
		var counted manifest.Count
		f.ready("/entryCount" + v + query).Expect(200).JSON(&counted)
		if m.Entries != want.entries || m.Closed != want.closed || !m.EndsExport() || counted.Count != int64(want.entries) {
			t.Errorf("%s: got %+v and %+v, want %+v", query, m, counted, want)
		}
	}
}

func TestManifestsFormOneChainOfBoundedParts(t *testing.T) {
	tier.Check(t)
	f := start(t, wire.Private)
	for range manifest.EntriesMax + 1 {
		f.add(in("many"), "")
	}
	for range 9 {
		f.add(in("large"), strings.Repeat("x", wire.ContentsMax))
	}
	for collection, full := range map[string]int{"many": manifest.EntriesMax, "large": 8} {
		first, transaction := f.manifest(in(collection), "")
		second, _ := f.manifest(in(collection), transaction)
		if first.Entries != full || first.EndsExport() || first.Previous != "" {
			t.Errorf("got the first manifest %+v, want %d entries and a successor", first, full)
		}
		if second.Entries != 1 || !second.EndsExport() || second.Previous != first.ID() || second.First != first.Last.SeqNo+1 || second.Salt == first.Salt {
			t.Errorf("%+v does not continue %+v", second, first)
		}
	}
}

func TestManifestContinuesOnlyItsOwnExport(t *testing.T) {
	f := start(t, wire.Private)
	entry := f.add(in("a"), "1")
	_, previous := f.manifest(in("a"), "")
	post := func(query string) {
		f.admin.Post("/manifests"+v+query, nil).ExpectError(400, synod.CodeInvalidQueryParameterValue)
	}
	post(in("b") + "&previous=" + previous)
	post(in("a") + "&tag=x&previous=" + previous)
	post(in("a") + "&toTransactionId=" + entry + "&previous=" + previous)
	post(in("a") + "&previous=" + entry)
	post(in("a") + "&order=desc")
	f.admin.Post("/manifests"+v+in("a")+"&previous=1"+previous, nil).Expect(404)
	f.admin.Post("/manifests"+v+"&toTransactionId=2.99999", nil).Expect(404)
	f.As("guest").Post("/manifests"+v, nil).Expect(401)
	f.As("guest").Get("/entryCount" + v).Expect(401)
}
