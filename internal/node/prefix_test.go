package node_test

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
)

func TestCommittedPrefixOfOpenChunkIsServed(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, snapshotEvery(1_000_000), func(cfg object) {
		set(cfg, []string{"LedgerChunkRead"}, "network", "rpc_interfaces", "self", "enabled_operator_features")
	})
	r := s.nodes[0]
	get := func(path string, header ...string) response {
		return s.requestOn(r, "self", "GET", path, "", header...)
	}
	s.put(r, 1, "before the prefix")
	first := s.put(r, 2, strings.Repeat("long", 30_000))
	last := s.put(r, 3, "three")
	find := fmt.Sprintf("/node/ledger_chunk?since=%d&include_committed_prefix=", first.SeqNo)
	a := get(find + "true")
	location := strings.TrimPrefix(a.header.Get("location"), "https://"+r.Address("self"))
	name, ok := ledger.ParsePrefixName(path.Base(location))
	if a.status != 307 || a.header.Get("cache-control") != "no-store" || !ok || name.Start != first.SeqNo || name.End <= last.SeqNo {
		t.Fatalf("got %+v, want 307 with no-store, to a chunk from %d to beyond %d", a, first.SeqNo, last.SeqNo)
	}
	whole := get(location)
	scanner, err := ledger.NewScanner(strings.NewReader(whole.body), int64(len(whole.body)), name.Start)
	if err != nil || !scanner.Complete() || whole.header.Get("x-ms-ccf-ledger-chunk-kind") != "committed-prefix" {
		t.Fatalf("got %d %v, %v, want a complete committed prefix", whole.status, whole.header, err)
	}
	for seqno := name.Start; seqno <= name.End; seqno++ {
		want, _ := r.Replica().Entry(seqno)
		if e, err := scanner.Next(); err != nil || string(e.Raw) != string(want) {
			t.Fatalf("entry %d differs: %v", seqno, err)
		}
	}
	if _, err := scanner.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("after the last entry: %v", err)
	}
	for _, from := range []int{3, 8, 70_000, len(whole.body) - 3} {
		if a := get(location, "range", fmt.Sprintf("bytes=%d-", from)); a.status != 206 || a.body != whole.body[from:] {
			t.Errorf("from byte %d: %d", from, a.status)
		}
	}
	dir := path.Dir(location) + "/"
	for path, want := range map[string]int{
		find + "false": 404, find + "yes": 400, "/node/ledger_chunk?since=99999&include_committed_prefix=true": 404,
		dir + ledger.PrefixName{Start: name.Start, End: 99999}.String(): 404,
		dir + ledger.PrefixName{Start: 1, End: name.End}.String():       404,
		dir + "ledger_2-1.committed_prefix":                             400, dir + "ledger_1.committed_prefix": 400, dir + "ledger_1-2.committed": 400,
	} {
		if a := get(path); a.status != want {
			t.Errorf("%s: %d, want %d", path, a.status, want)
		}
	}
	if a := s.request(r, "GET", location, ""); a.status != 403 {
		t.Errorf("for anybody: %d", a.status)
	}

	// A complete chunk takes its place, and a download that has begun can continue.
	s.pass(client.Action{Name: "trigger_ledger_chunk"})
	s.poll("the chunk", func() error {
		if get(find+"true").status != 308 {
			return errRetry
		}
		return nil
	})
	if get(location).body != whole.body {
		t.Error("the prefix has changed")
	}
}
