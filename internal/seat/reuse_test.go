package seat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
)

// files makes committed files with these first and last entries, as in "1-10 11-20".
func files(ranges string, size int64) (own []ledger.Chunk, listed []nodewire.LedgerChunk) {
	for text := range strings.FieldsSeq(ranges) {
		name, _ := ledger.ParseName("ledger_" + text + ".committed")
		own = append(own, ledger.Chunk{File: "dir/" + name.String(), First: name.Start, Last: name.End, SizeBytes: size, Committed: true})
		listed = append(listed, nodewire.LedgerChunk{Name: name.String(), Start: name.Start, End: name.End, Size: size})
	}
	return own, listed
}

func TestOnlyFilesOfTheServiceAreKept(t *testing.T) {
	const all = "1-10 11-20 21-30 31-40"
	for name, c := range map[string]struct {
		theirs, damaged, want string
		snapshot              synod.SeqNo
		sameHistory           bool
	}{
		"all are equal":                      {theirs: all + " 41-50", snapshot: 50, want: all},
		"files after the snapshot":           {theirs: all, snapshot: 20, want: "1-10 11-20"},
		"damage":                             {theirs: all, snapshot: 40, damaged: "11-20", want: "1-10 21-30 31-40"},
		"a recovery has dropped entries":     {theirs: "1-10 11-20 21-24 25-60", snapshot: 60, want: "1-10 11-20"},
		"the same names in another history":  {theirs: all, snapshot: 40, damaged: all, want: ""},
		"the other node lacks the old files": {theirs: "31-40", snapshot: 40, want: all},
		"the only copy, of the same service": {theirs: "91-99", snapshot: 90, sameHistory: true, want: all},
		"no proof, of another service":       {theirs: "91-99", snapshot: 90, want: ""},
	} {
		own, _ := files(all, 100)
		_, theirs := files(c.theirs, 100)
		isSame := func(file string) bool {
			return !slices.ContainsFunc(strings.Fields(c.damaged), func(r string) bool { return strings.Contains(file, "_"+r+".") })
		}
		got := comparison{theirs: theirs, snapshot: c.snapshot, sameHistory: c.sameHistory, isSame: isSame}.usable(own)
		want, _ := files(c.want, 100)
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestALongLedgerIsNotReadWhole(t *testing.T) {
	var ranges []string
	for i := range 100_000 {
		ranges = append(ranges, fmt.Sprintf("%d-%d", 10*i+1, 10*i+10))
	}
	const size = 4 << 20
	own, theirs := files(strings.Join(ranges, " "), size)
	read := 0
	isSame := func(string) bool {
		read++
		return true
	}
	kept := comparison{theirs: theirs, snapshot: own[len(own)-1].Last, isSame: isSame}.usable(own)
	if len(kept) != len(own) || read != comparedMax/size {
		t.Errorf("kept %d of %d files and read %d, want all, and %d", len(kept), len(own), read, comparedMax/size)
	}
}

// The longest offer may be that of a host which had not fetched the files before its snapshot yet.
func TestOldFilesGoIntoARecoveryThatLacksThem(t *testing.T) {
	lost := fakeledger.NewIdentity(nil)
	service := serve(t, fakeledger.NewIdentity(lost), func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("x-ms-ccf-snapshot-name", "snapshot_30_31.committed")
		_, listed := files("21-30", 100)
		testkit.NoError(t, json.NewEncoder(w).Encode(nodewire.LedgerChunks{Chunks: listed}))
	})
	for signer, want := range map[*fakeledger.Identity]int{lost: 2, fakeledger.NewIdentity(nil): 0} {
		h := hostOf(t, lost)
		h.Host.TLS = client.WithoutProxy()
		h.hasJoined(t, signer, 2, "1-4 5-8")
		h.follow(service)
		got := testkit.Must(h.reusable(t.Context(), service, testkit.Must(h.readDisk())))
		if len(got.chunks) != want {
			t.Errorf("got %s, want %d files", got, want)
		}
	}
}
