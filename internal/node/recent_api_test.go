package node_test

import (
	"bytes"
	"fmt"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
)

// TestRecentForMembers: only members get the last requests and the newest entries.
func TestRecentForMembers(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	first := s.nodes[0]
	last := s.put(first, 1, "a secret")
	member := s.at(first.Node, s.members[0])
	defer member.Close()
	read := func(path string, refusal int) []byte {
		t.Helper()
		if a := s.request(first, "GET", path, ""); a.status != refusal {
			t.Errorf("%s for anybody: %d", path, a.status)
		}
		resp, err := member.Do(t.Context(), client.Request{Path: path})
		if err != nil {
			t.Fatal(err)
		}
		return resp.Body
	}
	if b := read("/node/requests", 401); !bytes.Contains(b, []byte(`"number":1,`)) || bytes.Contains(b, []byte("secret")) {
		t.Errorf("requests: %s", b)
	}
	b := read(fmt.Sprint("/node/ledger_entries?since=", last.SeqNo), 403)
	entries, err := ledger.NewScanner(bytes.NewReader(b), int64(len(b)), last.SeqNo)
	if err != nil {
		t.Fatal(err)
	}
	if e, err := entries.Next(); err != nil || e.TxID != last {
		t.Errorf("the first entry is not %s: %v", last, err)
	}
	if b := read("/node/ledger_entries?since=18446744073709551615", 403); len(b) != 8 {
		t.Errorf("%d bytes after the end", len(b))
	}
	if resp, _ := member.Do(t.Context(), client.Request{Path: "/node/ledger_entries?since=0"}); resp == nil || resp.Status != 404 {
		t.Errorf("entry 0: %+v", resp)
	}
}
