package portal_test

import (
	"encoding/csv"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
)

// TestProposalsAreReadFromLedger follows the proposals of a recorded ledger, while the only node does not respond.
func TestProposalsAreReadFromLedger(t *testing.T) {
	s := newService(t, nil)
	cookie := s.signIn()
	const base = "/portal/v1/networks/net-1/governance"
	read := func(path string, out any) {
		t.Helper()
		reflect.ValueOf(out).Elem().SetZero() // else a field that this response omits keeps its value from the last one
		if err := json.Unmarshal([]byte(s.want(http.StatusOK, "GET", path, "", "Cookie", cookie)), out); err != nil {
			t.Fatal(err)
		}
	}
	var list struct {
		decisions.Page
		Next   int
		Behind bool
	}
	read(base, &list)
	for i := 0; list.Behind && i < 100; i++ { // on a busy machine, one request reads only a part
		read(base, &list)
	}
	if list.Total != 8 || len(list.Proposals) != 8 || list.Next != 0 || list.From != 1 {
		t.Fatalf("got %+v, want eight proposals on one page, from entry 1", list)
	}
	var one struct {
		Proposal decisions.Proposal
		Events   []decisions.Event
		Changes  []struct{ What, Old, New string }
	}
	s.want(http.StatusNoContent, "GET", base+"/unknown", "", "Cookie", cookie, "X-Synod-Absent", "ok")
	changed := ""
	for _, p := range list.Proposals {
		read(base+"/"+p.ID, &one)
		if !reflect.DeepEqual(one.Proposal, p) || len(one.Events) < 2 {
			t.Errorf("got %+v, want the listed proposal with two events or more", one)
		}
		for _, c := range one.Changes {
			changed += c.What + ": " + c.Old + " → " + c.New + "\n"
		}
	}
	t.Log(changed)
	if strings.ContainsAny(changed, "{}") {
		t.Errorf("raw JSON in:\n%s", changed)
	}
	s.want(http.StatusNotFound, "GET", base+"/"+strings.Repeat("0", 64), "", "Cookie", cookie)

	s.want(http.StatusBadGateway, "GET", base+"/"+list.Proposals[0].ID+"/preview", "", "Cookie", cookie)
	draft := []string{"Cookie", cookie, "Origin", s.url, "Content-Type", "application/json"}
	s.want(http.StatusBadGateway, "POST", base+"/preview", `{"actions":[]}`, draft...)
	s.want(http.StatusRequestEntityTooLarge, "POST", base+"/preview", strings.Repeat(" ", 10<<20+1), draft...)

	resp, text := s.ask("GET", base+"/export?format=csv", "", "Cookie", cookie)
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(rows) < 25 || !strings.Contains(resp.Header.Get("Content-Disposition"), `"Net-1-proposals.csv"`) {
		t.Errorf("%d rows, %v, %v", len(rows), err, resp.Header)
	}
	var file struct {
		Complete  bool
		Proposals []struct{ Events []decisions.Event }
	}
	read(base+"/export?format=json", &file)
	if !file.Complete || len(file.Proposals) != 8 {
		t.Errorf("complete %v, %d proposals", file.Complete, len(file.Proposals))
	}
	for _, p := range file.Proposals {
		for _, e := range p.Events {
			if m, err := cose.ParseRecorded(e.Message); e.What != decisions.Ended && (err != nil || m.Signature == nil) {
				t.Errorf("%s by %s: %v", e.What, e.Name, err)
			}
		}
	}
	read(base+"/export?format=json&proposal="+list.Proposals[2].ID, &file)
	if len(file.Proposals) != 1 {
		t.Errorf("%d proposals in the file of one", len(file.Proposals))
	}
	s.want(http.StatusBadRequest, "GET", base+"/export?format=xls", "", "Cookie", cookie)

	// What was read remains there when no node can send its files.
	s.unread = &model.Error{Code: "NoNodeRuns", Message: "Resume the network first."}
	read(base, &list)
	if list.Total != 8 {
		t.Errorf("%d proposals of a paused network", list.Total)
	}

	n, err := s.store.NetworkNamed(t.Context(), "net-1")
	if err != nil || s.store.DeleteNetwork(t.Context(), n.ID) != nil {
		t.Fatal("not deleted:", err)
	}
	if _, err := s.store.PutDesired(t.Context(), n, model.Precondition{}, nil); err != nil {
		t.Fatal(err)
	}
	var later struct{ Total int }
	if read(base, &later); later.Total != 0 {
		t.Errorf("a new network has %d proposals of a deleted one", later.Total)
	}
}
