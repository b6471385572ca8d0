package backup

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/fakenodes"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

func nodesOf(t *testing.T, s *fakenodes.Service) *nodefiles.Nodes {
	t.Helper()
	n := testkit.Must(nodefiles.NewNodes(nodefiles.NodesOptions{Service: s.Certificate(), Member: s.Member, Scratch: s.Scratch, Addresses: s.Addresses}))
	t.Cleanup(n.Close)
	return n
}

// with adds a snapshot to a directory.
func with(t *testing.T, dir, snapshot string) string {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, snapshot), []byte("state "+snapshot), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestBackupJoinsThePartsOfSeveralNodes backs up a ledger of which each node has only a part.
func TestBackupJoinsThePartsOfSeveralNodes(t *testing.T) {
	t.Parallel()
	names := committedNames(t)
	s := fakenodes.New(t)
	one := &fakenodes.Node{Dir: source(t, names[3:]...).Ledgers[0], Backup: true}
	two := &fakenodes.Node{Dir: with(t, source(t, names[:5]...).Ledgers[0], "snapshot_20_21.committed")}
	s.Start(one)
	s.Start(two)
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	src := nodesOf(t, s)
	m, err := Append(t.Context(), st, "b", src, about)
	if err != nil {
		t.Fatal(err)
	}
	if len(m.Files) != len(names)+1 || m.Files[len(names)].Path != "snapshots/snapshot_20_21.committed" {
		t.Errorf("got %+v, want the ledger files and snapshot_20_21", m.Files)
	}
	if _, err := Verify(t.Context(), st, "b", t.TempDir(), anyLedger); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(s.Scratch); err != nil || len(left) != 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	// Without new files, no node has to list its files.
	before := one.Lists + two.Lists
	if _, err := Append(t.Context(), st, "b", src, about); err != nil || one.Lists+two.Lists != before {
		t.Errorf("%d lists, %v", one.Lists+two.Lists-before, err)
	}
	if there, err := nodefiles.LedgerReaches(t.Context(), src, m.Last); !there || err != nil {
		t.Errorf("got %+v, %v, want true", there, err)
	}
	if there, err := nodefiles.LedgerReaches(t.Context(), src, m.Last+1); there || err != nil {
		t.Errorf("got %+v, %v, want false", there, err)
	}
	if there, err := nodefiles.SnapshotReaches(t.Context(), src, 20); !there || err != nil {
		t.Errorf("got %+v, %v, want true", there, err)
	}
	if there, err := nodefiles.SnapshotReaches(t.Context(), src, 21); there || err != nil {
		t.Errorf("got %+v, %v, want false", there, err)
	}
}

// TestEntriesThatNoNodeHasAreReported reports entries that no node has, also while a backup grows.
func TestEntriesThatNoNodeHasAreReported(t *testing.T) {
	t.Parallel()
	names := committedNames(t)
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Append(t.Context(), st, "b", source(t, names[:2]...), about); err != nil {
		t.Fatal(err)
	}
	for _, nodes := range []int{1, 2} {
		s := fakenodes.New(t)
		for range nodes {
			s.Start(&fakenodes.Node{Dir: source(t, names[4:]...).Ledgers[0], Alone: nodes == 1})
		}
		for _, name := range []string{"b", "new"} {
			if _, err := Append(t.Context(), st, name, nodesOf(t, s), about); err == nil || !strings.Contains(err.Error(), "is missing in the nodes' committed ledger files") {
				t.Errorf("%d nodes, backup %s: %v", nodes, name, err)
			}
		}
	}
}

// TestAnotherNodeContinuesAnInterruptedFile ends a node in the middle of a file. A node that has just started continues.
func TestAnotherNodeContinuesAnInterruptedFile(t *testing.T) {
	t.Parallel()
	names := committedNames(t)
	s := fakenodes.New(t)
	all := source(t, names...).Ledgers[0]
	const sent = 100 // bytes
	first := &fakenodes.Node{Dir: all}
	second := &fakenodes.Node{Dir: all}
	var server *httptest.Server
	first.Before = func(w http.ResponseWriter, r *http.Request) bool {
		if filepath.Base(r.URL.Path) != names[2] {
			return false
		}
		text, _ := os.ReadFile(filepath.Join(all, names[2]))
		sum := sha256.Sum256(text)
		w.Header().Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum[:])+":")
		w.Header().Set("Content-Length", fmt.Sprint(len(text)))
		_, _ = w.Write(text[:sent])
		_ = http.NewResponseController(w).Flush()
		s.Start(second)
		_ = server.Listener.Close()
		panic(http.ErrAbortHandler)
	}
	server = s.Start(first)
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Append(t.Context(), st, "b", nodesOf(t, s), about); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(t.Context(), st, "b", t.TempDir(), anyLedger); err != nil {
		t.Error(err)
	}
	if len(second.Fetched) == 0 || second.Fetched[0] != names[2]+fmt.Sprintf("bytes=%d-", sent) {
		t.Errorf("the second node sent %v", second.Fetched)
	}
	if left, err := os.ReadDir(s.Scratch); err != nil || len(left) != 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// TestBadNodeIsSkipped asks nodes that are damaged, hostile, or something else. The next node is asked.
func TestBadNodeIsSkipped(t *testing.T) {
	t.Parallel()
	names := committedNames(t)
	all := source(t, names[:2]...).Ledgers[0]
	response := func(path, text string) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == path {
				_, _ = io.WriteString(w, text)
			}
			return r.URL.Path == path
		}
	}
	for name, before := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"not JSON":       response("/node/ledger_chunks", "<html>"),
		"hostile name":   response("/node/ledger_chunks", `{"chunks":[{"name":"../../ledger_1-4.committed","size":5}]}`),
		"hostile size":   response("/node/ledger_chunks", `{"chunks":[{"name":"ledger_1-4.committed","size":99999999999999}]}`),
		"another file":   response("/node/ledger_chunk/"+names[0], "short"),
		"nothing at all": func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) },
		"changed file": func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/node/ledger_chunk/"+names[1] {
				return false
			}
			text, _ := os.ReadFile(filepath.Join(all, names[1]))
			sum := sha256.Sum256(text)
			w.Header().Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum[:])+":")
			text[len(text)/2] ^= 1
			_, _ = w.Write(text)
			return true
		},
		"refusal": func(w http.ResponseWriter, _ *http.Request) bool {
			http.Error(w, "no", http.StatusForbidden)
			return true
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := fakenodes.New(t)
			s.Start(&fakenodes.Node{Dir: all, Before: before})
			s.Start(&fakenodes.Node{Dir: all})
			st, err := backupstore.OpenDir(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			m, err := Append(t.Context(), st, "b", nodesOf(t, s), about)
			if err != nil || len(m.Files) != 2 {
				t.Fatalf("got %+v, %v, want 2 files", m, err)
			}
			if _, err := Verify(t.Context(), st, "b", t.TempDir(), anyLedger); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestRoundOfALongBackupCostsWhatIsNew(t *testing.T) {
	t.Parallel()
	long := newMemory()
	longBackup(t, long, 100_000)
	for _, tc := range []struct {
		nodes          int
		commit, prefix string
		gap            bool
	}{
		{nodes: 2},
		{nodes: 2, gap: true},
		{nodes: 1, commit: "2.100020"},
		{nodes: 1, commit: "2.100025", prefix: "ledger_100021-100025.committed_prefix"},
		{nodes: 1, commit: "2.100040", gap: true},
	} {
		s, dir := fakenodes.New(t), with(t, with(t, t.TempDir(), "ledger_100001-100010.committed"), "ledger_100011-100020.committed")
		if tc.gap {
			with(t, dir, "ledger_100031-100040.committed")
		}
		for range tc.nodes {
			s.Start(&fakenodes.Node{Dir: dir, Alone: tc.nodes == 1, Before: func(w http.ResponseWriter, r *http.Request) bool {
				switch {
				case r.URL.Path == "/node/ledger_chunks" && !tc.gap:
					t.Errorf("%+v: a node had to list its files", tc)
				case r.URL.Path == "/node/commit":
					fmt.Fprintf(w, `{"transaction_id":%q}`, tc.commit)
				case r.URL.Query().Has("include_committed_prefix") && tc.prefix != "":
					http.Redirect(w, r, "/node/ledger_chunk/committed_prefix/"+tc.prefix, http.StatusTemporaryRedirect)
				default:
					return false
				}
				return true
			}})
		}
		st := &memory{objects: maps.Clone(long.objects)}
		st.at(6, func() error { return errors.New("more than six requests") })
		m, err := Append(t.Context(), st, "live", nodesOf(t, s), about)
		if tc.gap {
			if err == nil || !strings.Contains(err.Error(), "transaction 100021 is missing") {
				t.Errorf("%+v: got %v, want the gap", tc, err)
			}
			continue
		}
		if err != nil || m.Last != 100_020 || st.read+st.written > 2_000 {
			t.Fatalf("%+v: got %+v, %v, with %d bytes read and %d written", tc, m, err, st.read, st.written)
		}
		if err := m.ContinuesIn(t.Context(), st, nodesOf(t, s), ""); err != nil {
			t.Error(err)
		}
	}
}

func oneEntry(seqno uint64) string {
	return ledger.Name{Start: synod.SeqNo(seqno), End: synod.SeqNo(seqno), Committed: true}.String()
}

func TestInterruptedBackupDoesNotFetchItsFilesAgain(t *testing.T) {
	t.Parallel()
	s, st, node := fakenodes.New(t), newMemory(), &fakenodes.Node{Dir: t.TempDir()}
	for seqno := range uint64(4) {
		testkit.NoError(t, os.WriteFile(filepath.Join(node.Dir, oneEntry(seqno+1)), make([]byte, largeCopyBytes/4), 0o600))
	}
	s.Start(node)
	stopped := errors.New("the server has stopped")
	st.before = func() error {
		if len(st.keys(oneEntry(3))) > 0 {
			return stopped
		}
		return nil
	}
	_, err := Append(t.Context(), st, "b", nodesOf(t, s), about)
	if !errors.Is(err, stopped) {
		t.Fatalf("got %v, want the interruption", err)
	}
	st.before, node.Fetched = nil, nil
	st.objects[st.keys(oneEntry(2))[0]][20] ^= 1
	_, err = Append(t.Context(), st, "b", nodesOf(t, s), about)
	if err != nil || strings.Join(node.Fetched, " ") != oneEntry(2)+" "+oneEntry(4) {
		t.Errorf("got %v, %v, want the changed file and the missing one", node.Fetched, err)
	}
	intact(t, st, "b")
}
