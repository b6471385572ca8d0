package gov_test

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

func TestOneMemberCannotFillTheListOfSuccessions(t *testing.T) {
	tier.Check(t)
	s := newService(t, plain)
	members := s.addMembers(2)
	submit := func(m *member, payload string, want int) {
		t.Helper()
		got := s.post(m, "/members/successions:submit", cose.GovHeader{MsgType: cose.MsgSuccession}, payload)
		if got.Status != want {
			t.Fatalf("got %d %s, want %d", got.Status, got.Body, want)
		}
	}
	submit(members[0], "honest", 204)
	submit(members[0], "honest", 204)
	submit(newMember(t), "outsider", 401)
	submit(members[1], strings.Repeat(" ", tables.SuccessionSizeMax), 413)
	for i := range 30 {
		submit(members[1], strconv.Itoa(i)+strings.Repeat(" ", 40_000), 204)
	}
	var list struct{ Value [][]byte }
	err := json.Unmarshal([]byte(s.get("/service/successions").Body), &list)
	if err != nil {
		t.Fatal(err)
	}
	stored := map[string]int{}
	for _, message := range list.Value {
		m, err := cose.Parse(message)
		if err != nil {
			t.Fatal(err)
		}
		stored[strings.TrimSpace(string(m.Payload))]++
	}
	if stored["honest"] != 1 || stored["3"] != 0 || stored["4"] != 1 || stored["29"] != 1 {
		t.Errorf("got %v, want the honest message once, and the newest MiB of the others", stored)
	}
}
