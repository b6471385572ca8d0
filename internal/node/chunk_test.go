package node_test

import (
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
)

// TestNodesServeLedgerChunks fetches ledger chunks from two nodes, of which one lacks the first
// because it began with a snapshot.
func TestNodesServeLedgerChunks(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, snapshotEvery(1_000_000), func(cfg object) {
		set(cfg, "4KB", "ledger", "chunk_size")
		set(cfg, false, "ledger", "fetch_missing_files") // as CCF's nodes
		set(cfg, []string{"LedgerChunkRead"}, "network", "rpc_interfaces", "self", "enabled_operator_features")
		set(cfg, []string{"SnapshotRead"}, "network", "rpc_interfaces", "main", "enabled_operator_features")
	})
	first := s.nodes[0]
	s.put(first, 1, "one")
	s.snapshotAfter(first, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	second := s.join(func(cfg object) {
		set(cfg, object{"bind_address": "127.0.0.1:0", "enabled_operator_features": []string{"LedgerChunkRead"}}, "network", "rpc_interfaces", "own")
	})
	s.trust(second)
	s.voting(2)
	s.put(first, 2, "two")
	s.pass(client.Action{Name: "trigger_ledger_chunk"})
	last := s.put(first, 3, "three")

	type chunk struct {
		Name       string
		Start, End synod.SeqNo
		Size       int64
	}
	type listed struct {
		Chunks    []chunk
		Committed synod.TxID
	}
	list := func(r *running) (l listed) {
		t.Helper()
		a := s.requestOn(r, "self", "GET", "/node/ledger_chunks", "")
		if err := json.Unmarshal([]byte(a.body), &l); err != nil || a.status != 200 {
			t.Fatalf("got %d %s, %v, want 200", a.status, a.body, err)
		}
		return l
	}
	var has, lacks listed
	s.poll("completed chunks", func() error {
		has, lacks = list(first), list(second)
		if n := len(lacks.Chunks); n == 0 || has.Chunks[len(has.Chunks)-1].End != lacks.Chunks[n-1].End {
			return fmt.Errorf("%+v, %+v", has, lacks)
		}
		return nil
	})
	if has.Chunks[0].Start != 1 || lacks.Chunks[0].Start == 1 || has.Committed.SeqNo < last.SeqNo {
		t.Fatalf("the first node holds %+v, the second %+v", has, lacks)
	}
	for i, c := range has.Chunks {
		if c.Name != fmt.Sprintf("ledger_%d-%d.committed", c.Start, c.End) || i > 0 && c.Start != has.Chunks[i-1].End+1 {
			t.Errorf("chunk %d is %+v", i, c)
		}
	}

	var paged []string
	for since := synod.SeqNo(2); since != 0; {
		var page nodewire.LedgerChunks
		a := s.requestOn(first, "self", "GET", fmt.Sprintf("/node/ledger_chunks?since=%d&limit=2", since), "")
		err := json.Unmarshal([]byte(a.body), &page)
		if err != nil || len(page.Chunks) > 2 || page.Next != 0 && page.Next <= since {
			t.Fatalf("the page from %d is %s: %v", since, a.body, err)
		}
		for _, c := range page.Chunks {
			paged = append(paged, c.Name)
		}
		since = page.Next
	}
	for i, c := range slices.DeleteFunc(slices.Clone(has.Chunks), func(c chunk) bool { return c.End < 2 }) {
		if i >= len(paged) || paged[i] != c.Name {
			t.Fatalf("the pages have %v, want %+v", paged, has.Chunks)
		}
	}

	old, newest := has.Chunks[0], has.Chunks[len(has.Chunks)-1]
	beyond := strconv.FormatUint(uint64(newest.End)+1_000_000, 10)
	to := func(r *running, path string) string { return "https://" + r.Address("self") + path }
	for _, method := range []string{"GET", "HEAD"} {
		for _, x := range []struct {
			on       *running
			path     string
			status   int
			location string
		}{
			{first, "/node/ledger_chunk?since=1", 308, to(first, "/node/ledger_chunk/"+old.Name)},
			{first, "/node/ledger-chunk?since=1", 308, to(first, "/node/ledger-chunk/"+old.Name)},
			{first, "/node/ledger_chunk?since=" + fmt.Sprint(old.End), 308, to(first, "/node/ledger_chunk/"+old.Name)},
			{second, "/node/ledger_chunk?since=" + fmt.Sprint(newest.End), 308, to(second, "/node/ledger_chunk/"+newest.Name)},
			{second, "/node/ledger_chunk?since=1", 308, to(first, "/node/ledger_chunk?since=1&asked=1")},
			{second, "/node/ledger_chunk?since=1&asked=2", 404, ""},
			{second, "/node/ledger_chunk?since=" + beyond, 308, to(first, "/node/ledger_chunk?since="+beyond+"&asked=1")},
			{first, "/node/ledger_chunk?since=" + beyond, 404, ""},
			{first, "/node/ledger_chunk?since=0", 404, ""},
			{first, "/node/ledger_chunk", 400, ""},
			{first, "/node/ledger_chunk?since=x", 400, ""},
			{first, "/node/ledger_chunk/" + old.Name, 200, ""},
			{second, "/node/ledger_chunk/" + old.Name, 404, ""},
			{first, "/node/ledger_chunk/ledger_1-999999.committed", 404, ""},
			{first, "/node/ledger_chunk/ledger_" + fmt.Sprint(newest.End+1), 404, ""},
			{first, "/node/ledger_chunk/..%2Fsnapshots%2F" + old.Name, 404, ""},
			{first, "/node/ledger_chunk/node.json", 404, ""},
		} {
			if a := s.requestOn(x.on, "self", method, x.path, ""); a.status != x.status || a.header.Get("location") != x.location {
				t.Errorf("%s %s: %d to %q, want %d to %q", method, x.path, a.status, a.header.Get("location"), x.status, x.location)
			}
		}
	}
	// The follower's own interface leads to no other node.
	open := fmt.Sprint("/node/ledger_chunk?since=", newest.End+1)
	s.poll("the open file on the follower", func() error {
		a := s.requestOn(second, "own", "GET", open+"&include_committed_prefix=true", "")
		if a.status != 307 || !strings.Contains(a.header.Get("location"), second.Address("own")) {
			return fmt.Errorf("got %d to %q", a.status, a.header.Get("location"))
		}
		return nil
	})
	newestOwn := s.requestOn(second, "own", "GET", "/node/snapshot", "").header.Get("location")
	if !strings.HasPrefix(newestOwn, "https://"+second.Address("own")+"/node/snapshot/snapshot_") {
		t.Errorf("the follower's own interface leads to the snapshot %q", newestOwn)
	}
	for _, path := range []string{"/node/ledger_chunk?since=1", "/node/ledger_chunk?since=" + beyond} {
		a := s.requestOn(second, "own", "GET", path, "")
		if a.status != 404 {
			t.Errorf("%s on the follower's own interface: %d %s, want 404", path, a.status, a.body)
		}
	}
	for _, path := range []string{"/node/ledger_chunks", "/node/ledger_chunk?since=1", "/node/ledger_chunk/" + old.Name} {
		if a := s.request(first, "GET", path, ""); a.status != 403 || !strings.Contains(a.body, "AuthorizationFailed") {
			t.Errorf("%s for anybody: %d %s", path, a.status, a.body)
		}
		member := s.at(first.Node, s.members[0])
		if resp, err := member.Do(t.Context(), client.Request{Path: path}); err != nil || resp.Status != 200 {
			t.Errorf("%s for a member: %+v, %v", path, resp, err)
		}
		member.Close()
	}
	s.wantChunk(first, old.Name)

	// Trusted nodes need no interface of their own, and nobody else's certificate does.
	own := tls.Certificate{Certificate: [][]byte{s.user.CertDER}, PrivateKey: s.user.Key}
	for _, x := range []struct {
		itf, path string
		shows     tls.Certificate
		status    int
	}{
		{"main", "/node/ledger_chunk?since=1", second.Certificate(), 308},
		{"main", "/node/ledger_chunk/" + old.Name, second.Certificate(), 200},
		{"main", "/node/ledger_chunk?since=1", own, 403},
		{"main", "/node/ledger_chunk/" + old.Name, own, 403},
	} {
		if a, err := s.requestAs(x.shows, first, x.itf, "GET", x.path, ""); err != nil || a.status != x.status {
			t.Errorf("%s on %s with a certificate: %d %.100s %v, want %d", x.path, x.itf, a.status, a.body, err, x.status)
		}
	}

	// Each of the two features opens snapshots.
	for _, itf := range []string{"main", "self"} {
		a := s.requestOn(first, itf, "GET", "/node/snapshot/"+s.committed(first)[0], "")
		if a.status != 206 {
			t.Errorf("a snapshot on %s: %d %.100s, want 206", itf, a.status, a.body)
		}
	}
}

// wantChunk fetches a chunk whole and in parts.
func (s *service) wantChunk(r *running, name string) {
	s.t.Helper()
	file, err := os.ReadFile(filepath.Join(r.dir, "ledger", name))
	if err != nil {
		s.t.Fatal(err)
	}
	size := len(file)
	sum, long := sha256.Sum256(file), sha512.Sum512(file)
	digest := "sha-256=:" + base64.StdEncoding.EncodeToString(sum[:]) + ":"
	etag := `"` + digest + `"`
	for _, x := range []struct {
		headers    []string
		status     int
		start, end int
		repr       string
	}{
		{nil, 200, 0, size, ""},
		{[]string{"range", "bytes=0-0"}, 206, 0, 1, ""},
		{[]string{"range", "bytes=10-99"}, 206, 10, 100, ""},
		{[]string{"range", "bytes=10-"}, 206, 10, size, ""},
		{[]string{"range", "bytes=-7"}, 206, size - 7, size, ""},
		{[]string{"range", "bytes=10-99999999"}, 206, 10, size, ""},
		{[]string{"range", fmt.Sprintf("bytes=%d-", size)}, 416, 0, 0, ""},
		{[]string{"range", fmt.Sprintf("bytes=%d-", size+1)}, 400, 0, 0, ""},
		{[]string{"range", "lines=1-2"}, 400, 0, 0, ""},
		{[]string{"range", "bytes=10-19", "if-range", etag}, 206, 10, 20, ""},
		{[]string{"range", "bytes=10-19", "if-range", `"other"`}, 200, 0, size, ""},
		{[]string{"if-none-match", `"other", W/` + etag}, 304, 0, 0, ""},
		{[]string{"if-none-match", "*"}, 304, 0, 0, ""},
		{[]string{"if-none-match", `"other"`, "want-repr-digest", "sha-256=1"}, 200, 0, size, digest},
		{[]string{"range", "bytes=1-2", "want-repr-digest", "md5=10, sha-512=5, sha-256=3"}, 206, 1, 3, "sha-512=:" + base64.StdEncoding.EncodeToString(long[:]) + ":"},
		{[]string{"want-repr-digest", "md5=10"}, 200, 0, size, digest},
	} {
		for _, method := range []string{"GET", "HEAD"} {
			a := s.requestOn(r, "self", method, "/node/ledger_chunk/"+name, "", x.headers...)
			if method == "HEAD" {
				if x.status != 304 && (a.status != 200 || a.header.Get("content-length") != strconv.Itoa(size) || a.body != "") {
					s.t.Errorf("HEAD %v: %d %v", x.headers, a.status, a.header)
				}
				continue
			}
			want := ""
			if x.status == http.StatusPartialContent {
				want = fmt.Sprintf("bytes %d-%d/%d", x.start, x.end-1, size)
			}
			if a.status != x.status || x.status < 400 && (a.body != string(file[x.start:x.end]) || a.header.Get("content-range") != want ||
				a.header.Get("etag") != etag || a.header.Get("x-ms-ccf-ledger-chunk-name") != name || a.header.Get("repr-digest") != x.repr) {
				s.t.Errorf("%v: %d, %d bytes, %v", x.headers, a.status, len(a.body), a.header)
			}
		}
	}
}
