package ledgercheck

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// entriesOf returns all entries of an honest ledger.
func entriesOf(t *testing.T, dir string) (all []*ledger.Entry) {
	t.Helper()
	testkit.NoError(t, ledger.Walk(dir, ledger.WalkOptions{Uncommitted: true}, func(_ ledger.Place, e *ledger.Entry) error {
		all = append(all, e)
		return nil
	}))
	return all
}

// forge makes an entry without any key.
func forge(t *testing.T, id synod.TxID, maps ...kv.MapWrites) *ledger.Entry {
	t.Helper()
	public := kv.AppendDomain(ledger.AppendPublicHeader(nil, id.SeqNo, [32]byte{}, [32]byte{}), &kv.WriteSet{Maps: maps}, true)
	e, err := ledger.ParseEntry(ledger.Build(0, [16]byte{}, ledger.IV(id), public, nil))
	testkit.NoError(t, err)
	return e
}

func row(table string, value []byte) kv.MapWrites {
	return kv.MapWrites{Name: table, Writes: []kv.Write{{Key: tables.UnitKey(), Value: value}}}
}

// written returns a directory with one complete file.
func written(t *testing.T, committed bool, entries []*ledger.Entry) string {
	t.Helper()
	file := make([]byte, 8)
	var table []byte
	for _, e := range entries {
		table = binary.LittleEndian.AppendUint32(table, uint32(len(file))) //nolint:gosec // a small file
		file = append(file, e.Raw...)
	}
	binary.LittleEndian.PutUint64(file, uint64(len(file)))
	dir, name := t.TempDir(), ledger.Name{Start: entries[0].TxID.SeqNo, Committed: committed}
	if committed {
		name.End = entries[len(entries)-1].TxID.SeqNo
	}
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, name.String()), append(file, table...), 0o600))
	return dir
}

func TestUnsignedEndChangesNothingThatIsSigned(t *testing.T) {
	all := entriesOf(t, vectors)
	honest := inspected(t, written(t, true, all[:11]))
	keys := keysOf(t, honest.Services...)
	record, err := json.Marshal(tables.ServiceInfo{Cert: honest.Services[0].Certificate, Status: tables.ServiceRecovering})
	testkit.NoError(t, err)
	// withoutCOSE ends at the next signature, which has lost the service's part and claims a view.
	withoutCOSE := func(view synod.View) []*ledger.Entry {
		at := 11 + slices.IndexFunc(all[11:], (*ledger.Entry).IsSignature)
		kept := check.Decode(all[at]).Maps[1:]
		kept[0].Writes[0].Value = bytes.Replace(kept[0].Writes[0].Value, []byte(`"view":2`), fmt.Appendf(nil, `"view":%d`, view), 1)
		return append(slices.Clone(all[11:at]), forge(t, synod.TxID{View: view, SeqNo: all[at].TxID.SeqNo}, kept...))
	}
	for name, rest := range map[string][]*ledger.Entry{
		"large rows": {
			forge(t, synod.TxID{View: 2, SeqNo: 12}, row("public:pay", make([]byte, batchBytes))),
			forge(t, synod.TxID{View: 9, SeqNo: 13}, row("public:pay", make([]byte, batchBytes))),
		},
		"another status":              {forge(t, synod.TxID{View: 2, SeqNo: 12}, row(tables.Service, record))},
		"a signature without COSE":    withoutCOSE(2),
		"a signature in another view": withoutCOSE(9),
	} {
		t.Run(name, func(t *testing.T) {
			entries := slices.Concat(all[:11], rest)
			open := written(t, false, entries)
			for withRest, want := range map[bool]int{false: 0, true: len(rest)} {
				visited := map[bool]int{}
				count := func(e Entry) error {
					visited[e.Signed]++
					return nil
				}
				r, err := Verify(t.Context(), keys, Options{Sparse: withRest, Visit: count, VisitUnsigned: withRest}, open)
				testkit.NoError(t, err)
				if !reflect.DeepEqual(r.Signed, honest.Signed) || r.Unsigned != uint64(len(rest)) || visited[true] != 11 || visited[false] != want {
					t.Errorf("got %+v and the visits %v, want %+v", r, visited, honest.Signed)
				}
			}
			if _, err := Verify(t.Context(), keys, Options{Contains: rest[len(rest)-1].TxID}, open); !errors.As(err, new(*Mismatch)) {
				t.Errorf("an unsigned transaction is required: got %v", err)
			}
			for _, checker := range []Checker{Inspect, Trusting(keys)} {
				_, err := checker(t.Context(), Options{}, written(t, true, entries))
				wantError(t, err, fmt.Sprintf("entries 12 to %d are unsigned", len(entries)))
			}
		})
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q", err, text)
	}
}

// Entry 115 of the vectors names the second identity.
func TestNothingOfAnotherServiceIsVisited(t *testing.T) {
	services, dir := inspected(t, vectors).Services, written(t, false, entriesOf(t, vectors)[:115])
	visit := func(e Entry) error {
		t.Errorf("%s is visited", e.TxID)
		return nil
	}
	for i, want := range []string{"earlier identity", "has no signature of that service", "does not belong"} {
		_, err := Verify(t.Context(), keysOf(t, services[i]), Options{Visit: visit, VisitUnsigned: true}, dir)
		wantError(t, err, want)
	}
}

func TestCheckpointAddsNoTrust(t *testing.T) {
	whole := inspected(t, vectors)
	own, foreign := whole.Services[2], whole.Chunks[:3]
	own.Since = whole.Services[0].Since
	for name, change := range map[string]func(*Checkpoint){
		"key ID":           func(c *Checkpoint) { c.Services[0].KeyID = own.KeyID },
		"certificate":      func(c *Checkpoint) { c.Services[0].Certificate = own.Certificate },
		"present identity": func(c *Checkpoint) { c.Services[0] = own },
		"earlier identity": func(c *Checkpoint) { c.Services = slices.Insert(c.Services, 0, own) },
	} {
		from := checkpointOf(t, foreign)
		change(from)
		r, err := Verify(t.Context(), keysOf(t, own), Options{From: from}, part(t, foreign))
		if err == nil || (r != nil && r.Trusted != nil) {
			t.Errorf("with the trusted %s in the checkpoint: got %+v, %v", name, r, err)
		}
	}
}

func changeRecord(t *testing.T, dir string) {
	t.Helper()
	file := filepath.Join(dir, "ledger_31-59.committed")
	content, err := os.ReadFile(file)
	testkit.NoError(t, err)
	testkit.NoError(t, os.WriteFile(file, bytes.ReplaceAll(content, []byte("public record"), []byte("forged record")), 0o600))
}

func TestFileThatChangesAfterTheVerificationIsNotVisited(t *testing.T) {
	dir := copyLedger(t)
	_, err := Inspect(t.Context(), Options{Visit: func(e Entry) error {
		if e.TxID.SeqNo == 1 {
			changeRecord(t, dir)
		}
		if bytes.Contains(e.Raw, []byte("forged")) {
			t.Errorf("%s is visited", e.TxID)
		}
		return nil
	}}, dir)
	wantError(t, err, "has changed while it was read")
}

func TestNodeCommitsAFileBetweenTheTwoReads(t *testing.T) {
	dir, visited := copyLedger(t), 0
	_, err := Inspect(t.Context(), Options{Visit: func(Entry) error {
		visited++
		if visited > 1 {
			return nil
		}
		return os.Rename(filepath.Join(dir, "ledger_156"), filepath.Join(dir, "ledger_156-157.committed"))
	}}, dir)
	if err != nil || visited != 157 {
		t.Errorf("got %d entries and %v, want 157", visited, err)
	}
}

func TestNoFileHidesBehindAnother(t *testing.T) {
	dir, other := copyLedger(t), copyLedger(t)
	inspect := func(dirs ...string) error {
		_, err := Inspect(t.Context(), Options{Sparse: true}, dirs...)
		return err
	}
	testkit.NoError(t, os.Rename(filepath.Join(other, "ledger_60-61.committed"), filepath.Join(other, "ledger_60")))
	testkit.NoError(t, inspect(other, dir))
	testkit.NoError(t, os.Rename(filepath.Join(other, "ledger_60"), filepath.Join(other, "ledger_60-70.committed")))
	wantError(t, inspect(dir, other), "entries 60 to 61 overlap")
	changeRecord(t, other)
	wantError(t, inspect(dir, other), "differs from")
	testkit.NoError(t, os.Remove(filepath.Join(dir, "ledger_156")))
	testkit.NoError(t, os.Symlink(filepath.Join(other, "ledger_156"), filepath.Join(dir, "ledger_156")))
	wantError(t, inspect(dir), "not a regular file")
}

func TestEachFileOfEachReleaseVerifiesAlone(t *testing.T) {
	tier.Check(t)
	ofCCF, err := filepath.Glob("../../node/testdata/ccf-releases/*/ledger")
	testkit.NoError(t, err)
	ofSynod, err := filepath.Glob("../../node/testdata/release-*/ledger")
	testkit.NoError(t, err)
	if len(ofCCF) == 0 || len(ofSynod) == 0 {
		t.Fatal("the ledgers have moved")
	}
	foreign := keysOf(t, inspected(t, "../../cli/testdata/fraud").Services...)
	for _, dir := range slices.Concat(ofCCF, ofSynod, []string{vectors}) {
		whole, o := inspected(t, dir), Options{Part: &Part{}, Sparse: true}
		for i, c := range whole.Chunks {
			alone := part(t, whole.Chunks[i:i+1])
			for _, checker := range []Checker{Inspect, Trusting(keysOf(t, whole.Services...))} {
				if r, err := checker(t.Context(), o, alone); err != nil || r.Good.SeqNo != c.Last {
					t.Errorf("%s: got %+v, %v", c.File, r, err)
				}
			}
			if _, err := Verify(t.Context(), foreign, o, alone); !errors.As(err, new(*Mismatch)) {
				t.Errorf("%s with another key: got %v", c.File, err)
			}
		}
	}
}

func TestPartReadsOnlyItsFiles(t *testing.T) {
	dir, keys := copyLedger(t), keysOf(t, inspected(t, vectors).Services[0])
	changeRecord(t, dir)
	for _, seqno := range []synod.SeqNo{12, 62} {
		r, err := Verify(t.Context(), keys, Options{Part: &Part{seqno, seqno}}, dir)
		if err != nil || len(r.Chunks) != 1 {
			t.Errorf("entry %d: got %+v, %v", seqno, r, err)
		}
	}
	_, err := Verify(t.Context(), keys, Options{Part: &Part{40, 40}}, dir)
	wantError(t, err, "was changed")
}

func TestPartFindsItsNodeInEarlierFiles(t *testing.T) {
	all := entriesOf(t, vectors)
	at := 11 + slices.IndexFunc(all[11:], (*ledger.Entry).IsSignature)
	maps := check.Decode(all[at]).Maps
	var record tables.SignatureRecord
	testkit.NoError(t, json.Unmarshal(maps[1].Writes[0].Value, &record))
	record.Cert = ""
	value, err := json.Marshal(record)
	testkit.NoError(t, err)
	maps[1] = row(tables.Signatures, value)
	all[at] = forge(t, all[at].TxID, maps...)
	r, err := Inspect(t.Context(), Options{Part: &Part{12, 12}}, written(t, true, all[:11]), written(t, true, all[11:at+1]))
	if err != nil || r.Good != all[at].TxID {
		t.Errorf("got %+v and %v, want a part that is signed up to %s", r, err, all[at].TxID)
	}
}
