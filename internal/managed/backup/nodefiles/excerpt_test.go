package nodefiles

import (
	"bytes"
	"fmt"
	"net/http"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/fakenodes"
	"synod/internal/store/ledger"
)

// growingNode has the entries 1 to 100 in a complete file, and those up to commit in its open file.
type growingNode struct {
	entries [][]byte
	commit  synod.SeqNo

	lists, sent int
	hashed      int // a real node reads all of a prefix for each request
}

func (n *growingNode) file(start, end synod.SeqNo) []byte {
	var b bytes.Buffer
	_ = ledger.WriteChunk(&b, func(do func([]byte) error) error {
		for _, e := range n.entries[start-1 : end] {
			_ = do(e) // a buffer takes all
		}
		return nil
	})
	return b.Bytes()
}

type countingWriter struct {
	http.ResponseWriter
	count *int
}

func (w countingWriter) Write(b []byte) (int, error) {
	*w.count += len(b)
	return w.ResponseWriter.Write(b)
}

func (n *growingNode) serve(w http.ResponseWriter, r *http.Request) bool {
	prefix, isPrefix := ledger.ParsePrefixName(path.Base(r.URL.Path))
	since, _ := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64)
	switch {
	case r.URL.Path == "/node/ledger_chunks":
		n.lists++
		_, _ = fmt.Fprintf(w, `{"chunks":[{"name":"ledger_1-100.committed","size":%d}]}`, len(n.file(1, 100)))
	case r.URL.Query().Has("include_committed_prefix"):
		w.Header().Set("Location", prefixPath+ledger.PrefixName{Start: synod.SeqNo(since), End: n.commit}.String())
		w.WriteHeader(http.StatusTemporaryRedirect)
	case isPrefix:
		b := n.file(prefix.Start, prefix.End)
		n.hashed = max(n.hashed, len(b))
		http.ServeContent(countingWriter{w, &n.sent}, r, "a.bin", time.Time{}, bytes.NewReader(b))
	case strings.HasSuffix(r.URL.Path, ".committed"):
		http.ServeContent(countingWriter{w, &n.sent}, r, "a.bin", time.Time{}, bytes.NewReader(n.file(1, 100)))
	default:
		http.NotFound(w, r)
	}
	return true
}

func TestPollsAndPagesFetchOnlyWhatTheyShow(t *testing.T) {
	t.Parallel()
	node := &growingNode{entries: ccfEntries(t), commit: 140}
	s := fakenodes.New(t)
	s.Start(&fakenodes.Node{Before: node.serve})
	src := nodesOf(t, s).WithPrefix()
	testkit.Must(src.Ledger(t.Context(), 1))

	// want checks the three entries up to last, and what they have cost.
	want := func(f File, start, last synod.SeqNo) {
		t.Helper()
		node.sent = 0
		seqno := last - 2
		for e, err := range f.Excerpt(t.Context(), ledger.Excerpt{Before: last + 1, Count: 3}) {
			testkit.NoError(t, err)
			if !bytes.Equal(e.Raw, node.entries[seqno-1]) || !bytes.HasPrefix(node.file(start, last)[e.Offset:], e.Raw) {
				t.Errorf("got %s at %d, want entry %d at its position", e.TxID, e.Offset, seqno)
			}
			seqno++
		}
		if most := len(node.file(last-2, last)) + ledger.PositionSize; seqno != last+1 || node.sent > most {
			t.Errorf("read up to %d with %d bytes, want %d with at most %d", seqno-1, node.sent, last, most)
		}
	}
	for node.commit = 143; node.commit < 150; node.commit += 3 {
		node.hashed = 0
		files := testkit.Must(src.Ledger(t.Context(), 1))
		if len(files) != 2 || files[1].SizeBytes != int64(len(node.file(101, node.commit))) || node.lists != 1 {
			t.Fatalf("got %+v after %d lists, want two files with their sizes after one", files, node.lists)
		}
		want(files[1], 101, node.commit)
		if added := len(node.file(node.commit-2, node.commit)); node.hashed > added {
			t.Errorf("the node had to read %d bytes, want the %d that are new", node.hashed, added)
		}
		want(files[1], 101, 110)
		want(files[0], 1, 50)
	}
}

// ccfEntries returns the entries of CCF's ledger.
func ccfEntries(t *testing.T) (entries [][]byte) {
	t.Helper()
	for _, n := range slices.Backward(newestFirst(ccfLedger)) {
		eachEntry(filepath.Join(ccfLedger, n.String()), n, progress.Begin(t.Context(), "reading", 0), func(e *ledger.Entry) {
			entries = append(entries, e.Raw)
		})
	}
	return entries
}
