package node_test

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/note"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestNoteOutlivesItsPrimary(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	body := testkit.Must(client.ProposalBody(client.Action{Name: "trigger_snapshot"}))
	id := testkit.Must(s.member(0).Propose(t.Context(), body)).ID
	path := "members/proposals/" + id + "/notes"
	cl := s.dial(s.user)
	header := cose.GovHeader{
		MsgType: note.TypeStatement, ProposalID: id, Service: testkit.Must(client.ServiceIDOf(cl.ServiceCertificate())),
		CreatedAt: uint64(time.Now().Unix()), //nolint:gosec // after 1970
	}
	signed := testkit.Must(cosetest.SignGov(s.members[1].Key, string(s.member(1).ID()), header, []byte("{}")))
	sent := testkit.Must(cl.Submit(t.Context(), path+":submit", signed))
	testkit.NoError(t, cl.WaitCommitted(t.Context(), sent.TxID))

	s.gone(s.primary())
	got := s.request(s.primary(), "GET", "/gov/"+path+"?api-version=2024-07-01", "")
	if !strings.Contains(got.body, base64.StdEncoding.EncodeToString(signed)) {
		t.Errorf("got %d %s from the new primary, want the note", got.status, got.body)
	}
}
