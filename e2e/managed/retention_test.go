//go:build e2e

package managed

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/ledger"
	"synod/receipt"
)

// notesApplication keeps each note in a private map and in a public one.
const notesApplication = `
const maps = ["notes", "public:notes"].map((name) => ccf.kv[name]);
export function put(request) {
  maps.forEach((map, i) => map.set(ccf.strToBuf(request.params.key), ccf.strToBuf("MARK-" + request.params.key + ["-private!", "-public!"][i])));
  return {};
}
export function remove(request) {
  maps.forEach((map) => map.delete(ccf.strToBuf(request.params.key)));
  return {};
}
export function list() {
  const all = [];
  maps.forEach((map) => map.forEach((value) => all.push(ccf.bufToStr(value))));
  return { body: all.sort() };
}`

func (w *world) deployNotes(m member) {
	w.t.Helper()
	endpoint := func(function string) map[string]any {
		return map[string]any{"js_module": "app.js", "js_function": function, "mode": "readwrite", "authn_policies": []string{"no_auth"}}
	}
	w.vote(w.client("net1"), client.Action{Name: "set_js_app", Args: map[string]any{"bundle": map[string]any{
		"modules": []any{map[string]any{"name": "app.js", "module": notesApplication}},
		"metadata": map[string]any{"endpoints": map[string]any{
			"/notes/{key}": map[string]any{"put": endpoint("put"), "delete": endpoint("remove")}, "/notes": map[string]any{"get": endpoint("list")},
		}},
	}}}, m)
}

// note writes or deletes a note, and returns the committed transaction.
func (w *world) note(method, key string) synod.TxID {
	w.t.Helper()
	resp, err := w.client("net1").Do(w.t.Context(), client.Request{Method: method, Path: "/app/notes/" + key, Wait: client.WaitCommitted})
	testkit.NoError(w.t, err)
	return resp.TxID
}

func marksOf(keys ...string) (marks []string) {
	for _, key := range keys {
		marks = append(marks, "MARK-"+key+"-private!", "MARK-"+key+"-public!")
	}
	slices.Sort(marks)
	return marks
}

// wantNotes waits until the service has exactly these notes.
func (w *world) wantNotes(keys ...string) {
	w.t.Helper()
	var got []string
	testkit.Retry(w.t, time.Minute, func() error {
		_, err := w.client("net1").Get(w.t.Context(), "/app/notes", &got)
		return err
	})
	if !slices.Equal(got, marksOf(keys...)) {
		w.t.Fatalf("got the notes %q, want those of %q", got, keys)
	}
}

// wantMarks wants each note in the nodes' files and in the backups, and no other note in any file.
func (w *world) wantMarks(s *search, keys ...string) {
	w.t.Helper()
	found := s.in(w.dir)
	for _, mark := range marksOf(keys...) {
		for _, dir := range []string{"networks", "backups"} {
			if !slices.ContainsFunc(found[mark], func(file string) bool { return strings.HasPrefix(file, dir) }) {
				w.t.Errorf("%s is in no file below %s, only in %q", mark, dir, found[mark])
			}
		}
		delete(found, mark)
	}
	if len(found) > 0 {
		w.t.Fatalf("deleted values are left: %q", found)
	}
}

// awaitErasure waits for the condition HistoryErased, once the nodes have erased a transaction.
func (w *world) awaitErasure(id synod.TxID, what string, ok func(model.Condition) bool) model.Condition {
	w.t.Helper()
	var n model.Network
	w.eventually(time.Minute, what, func() bool {
		n = w.network("net1")
		return n.Status.Retention.OrZero().Erased >= uint64(id.SeqNo) && ok(n.Condition(model.ConditionHistoryErased))
	}, func() any { return []any{n.Status.Retention, n.Condition(model.ConditionHistoryErased)} })
	w.t.Log(n.Condition(model.ConditionHistoryErased).Message)
	return n.Condition(model.ConditionHistoryErased)
}

var namedBackup = regexp.MustCompile(`in the backup (\S+) `)

// deleteNamedBackups deletes each backup that the status names, until it says that the rows are gone.
func (w *world) deleteNamedBackups(id synod.TxID) (deleted []string) {
	w.t.Helper()
	for {
		c := w.awaitErasure(id, "another backup is named, or none", func(c model.Condition) bool {
			named := namedBackup.FindStringSubmatch(c.Message)
			return c.Status == "True" || named != nil && !slices.Contains(deleted, named[1])
		})
		if c.Status == "True" {
			return deleted
		}
		name := namedBackup.FindStringSubmatch(c.Message)[1]
		testkit.NoError(w.t, w.manager.Backups().DeleteBackup(w.t.Context(), model.BackupRecord{Share: name}))
		deleted = append(deleted, name)
	}
}

// awaitNewNodes starts the control plane after a power cut, and waits until only new nodes are left.
func (w *world) awaitNewNodes(count int) {
	w.t.Helper()
	old := w.nodeFiles("")
	w.start()
	w.eventually(2*time.Minute, "new nodes serve", func() bool {
		now := w.nodeFiles("")
		isOld := func(home string) bool { return slices.Contains(old, home) }
		return len(now) == count && !slices.ContainsFunc(now, isOld) && condition(w.network("net1"), model.ConditionAvailable) == "True"
	}, func() any { return w.network("net1").Status.Conditions })
	w.whole("net1", count, time.Minute)
}

// TestRetentionErasesDeletedValuesAndKeepsTheRest is the proof of retention. It searches every file of the nodes, the
// server and the backups, with all ledger secrets, before and after two votes.
func TestRetentionErasesDeletedValuesAndKeepsTheRest(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	d := desired(3, m)
	d.Backup.Continuous = true
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), time.Minute)
	w.user("net1", m).activate()
	w.deployNotes(m)
	s, founded := w.newSearch(), w.network("net1").Status.ServiceCertificate
	vote := func(action string, args map[string]any) {
		t.Helper()
		w.vote(w.client("net1"), client.Action{Name: action, Args: args}, m)
	}

	written := w.note("PUT", "early")
	w.note("PUT", "live")
	w.note("PUT", "late")
	early := testkit.Must(w.client("net1").Receipt(t.Context(), written, receipt.Options{}))
	vote("trigger_snapshot", nil)
	vote("trigger_ledger_rekey", nil)
	cut := w.note("DELETE", "early")
	w.endFiles("net1", m, 1)
	first := w.backup("net1")
	testkit.NoError(t, w.driver.SaveLedger(t.Context(), "net1", 0)) // nodes read these files, and may not remove them
	w.wantMarks(s, "early", "late", "live")
	if n := w.network("net1"); n.Status.Retention != nil || condition(n, model.ConditionHistoryErased) != "" {
		t.Errorf("got %+v without a vote", n.Status)
	}

	t.Log("one cut: the next backup gets the pruned files, and shares the others")
	vote("set_retention", map[string]any{"up_to": cut.SeqNo})
	w.awaitErasure(cut, "a backup is named", func(c model.Condition) bool { return c.Status == "False" && namedBackup.MatchString(c.Message) })
	second := w.backup("net1")
	if series := testkit.Must(filepath.Glob(filepath.Join(w.dir, "backups", "_shared", "*", "ledger"))); len(series) != 1 {
		t.Errorf("got the series %q, want one", series)
	}
	continuous := w.awaitRenewal(2)
	if got := w.deleteNamedBackups(cut); len(got) != 2 || !slices.Contains(got, first.Share) || slices.Contains(got, continuous) {
		t.Errorf("the status has named %q, want %s and the first continuous backup", got, first.Share)
	}
	w.wantMarks(s, "late", "live")
	for _, name := range []string{second.Share, continuous} {
		testkit.Must(w.manager.Backups().VerifyBackup(t.Context(), model.BackupRecord{Share: name}, nil))
	}

	t.Log("a period: a node joins, and the power fails twice, while the horizon moves")
	deletion := w.note("DELETE", "late")
	vote("set_retention", map[string]any{"period_seconds": 2})
	w.awaitErasure(deletion, "the nodes have erased", func(model.Condition) bool { return true })
	w.backup("net1")
	w.succeed(w.operate("net1", model.KindReplace, model.ReplaceInput{Ordinal: primary(t, w.whole("net1", 3, time.Minute)).Ordinal}), time.Minute)
	w.powerCut()
	w.cutAfter(plan.StepShare, 1) // before the new identity has a snapshot
	w.awaitNewNodes(3)
	w.wantNotes("live")
	vote("set_retention", map[string]any{})
	w.awaitErasure(deletion, "the horizon rests", func(model.Condition) bool {
		voted := w.network("net1").Status.Retention.OrZero()
		return voted.PeriodSeconds == 0 && voted.Erased == voted.Horizon
	})
	last := w.backup("net1")
	if got := w.deleteNamedBackups(deletion); !slices.Contains(got, second.Share) || slices.Contains(got, last.Share) {
		t.Errorf("the status has named %q, want %s, and not %s", got, second.Share, last.Share)
	}
	const promise = `^Rows deleted up to transaction \d+ \(signed at \d{4}-\d\d-\d\d \S+ UTC\) are on no node and in none of this network's backups on this server\.$`
	if c := w.network("net1").Condition(model.ConditionHistoryErased); !regexp.MustCompile(promise).MatchString(c.Message) {
		t.Errorf("got %q, want %s", c.Message, promise)
	}
	w.wantMarks(s, "live")
	w.wantReceipt(early, founded)

	t.Log("a new server has only the operator's keys and the backups")
	w.powerCut()
	dir := t.TempDir()
	for _, kept := range []string{"operator", "backups"} {
		harness.In(".").Run(t, "cp", "-a", filepath.Join(w.dir, kept), dir)
	}
	other := newWorldOn(t, dir)
	other.succeed(other.restore("net1", last.Share, desired(1, m)), time.Minute)
	other.wantNotes("live")
	other.note("PUT", "new")
	other.backup("net1")
	other.wantMarks(s, "live", "new")

	t.Log("it resumes from sealed secrets, with a second power cut in between")
	other.allowResume(other.user("net1", m), 1)
	other.powerCut()
	other.cutAfter(plan.StepStart, 1)
	other.awaitNewNodes(1)
	other.wantNotes("live", "new")

	t.Log("a restore from before a cut says so")
	before := other.backup("net1")
	cut = other.note("DELETE", "new")
	other.vote(other.client("net1"), client.Action{Name: "set_retention", Args: map[string]any{"up_to": cut.SeqNo}}, m)
	other.awaitErasure(cut, "the node has erased", func(model.Condition) bool { return true })
	restored := other.wait(other.restore("net1", before.Share, desired(1, m)), time.Minute)
	if !strings.Contains(string(restored.Result), "brings back transactions and rows that were erased") {
		t.Errorf("got %s with %+v, want a result that tells of the horizon", restored.Result, restored.Error)
	}
	other.wantNotes("live", "new")
	other.awaitErasure(deletion, "the old disk is named", func(c model.Condition) bool { return c.Reason == "OnKeptDisks" })
}

// awaitRenewal waits until the continuous backup with a number has a manifest, and returns its name.
func (w *world) awaitRenewal(number int) (name string) {
	w.t.Helper()
	w.eventually(time.Minute, "another continuous backup", func() bool {
		manifests := testkit.Must(filepath.Glob(filepath.Join(w.dir, "backups", fmt.Sprint("net1-live-*-", number), "manifest.json")))
		if len(manifests) > 0 {
			name = filepath.Base(filepath.Dir(manifests[0]))
		}
		return name != ""
	}, func() any { return w.network("net1").Status.Retention })
	return name
}

// wantReceipt verifies the receipt of a pruned transaction, and wants its leaf in each node's ledger.
func (w *world) wantReceipt(old *client.VerifiedReceipt, service string) {
	w.t.Helper()
	id := old.Result.TxID
	testkit.Must(testkit.Must(receipt.Parse(old.JSON)).Verify(receipt.Options{ServiceCert: []byte(service), TxID: id}))
	_, err := w.client("net1").Receipt(w.t.Context(), id, receipt.Options{})
	if err == nil || !strings.Contains(err.Error(), synod.CodeHistoryGone) {
		w.t.Errorf("got %v for the receipt of %s, want %s", err, id, synod.CodeHistoryGone)
	}
	for _, dir := range w.nodeFiles("ledger") {
		var leaf [32]byte
		chunks, _, err := ledger.List(dir)
		testkit.NoError(w.t, err)
		for _, c := range ledger.OnlyCommitted(chunks) {
			text := testkit.Must(os.ReadFile(c.File))
			scanner, err := ledger.NewScannerByName(bytes.NewReader(text), int64(len(text)), c.Name())
			for err == nil && c.First <= id.SeqNo {
				var e *ledger.Entry
				e, err = scanner.Next()
				if err == nil && e.Pruned && e.TxID.SeqNo == id.SeqNo {
					leaf = e.Leaf()
				}
			}
		}
		if leaf != old.Receipt.LeafComponents.Digest() {
			w.t.Errorf("%s: got the leaf %x for the pruned entry %s, want that of its receipt", dir, leaf, id)
		}
	}
}
