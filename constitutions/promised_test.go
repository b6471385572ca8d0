package constitutions_test

import (
	"encoding/json"
	"os"
	"testing"

	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// TestPromisedProposalsStayValid: members keep proposals and send them again, so the
// shipped constitution must not refuse one by accident.
func TestPromisedProposalsStayValid(t *testing.T) {
	text, err := os.ReadFile("testdata/promised_proposals.json")
	if err != nil {
		t.Fatal(err)
	}
	var released struct {
		ServiceCertificate string             `json:"service_certificate"`
		Proposals          []map[string]any   `json:"proposals"`
		WithSeats          [][]map[string]any `json:"proposals_with_seats"`
	}
	if err := json.Unmarshal(text, &released); err != nil || len(released.Proposals) == 0 {
		t.Fatal(err)
	}
	c := newConsortium(t, tables.ServiceOpen)
	c.write(func(tx *kv.Tx) {
		c.put(tx, tables.Service, tables.UnitKey(), tables.ServiceInfo{Status: tables.ServiceOpen, Cert: released.ServiceCertificate})
	})
	for _, action := range released.Proposals {
		c.wantPromised(action)
	}
	c = newSeats(t, tables.ServiceOpen)
	c.setNode(nodeA, hasLeft)
	c.setMember(idOf("d"), tables.MemberActive, "null")
	for _, actions := range released.WithSeats {
		c.wantPromised(actions...)
	}
}

func (c *consortium) wantPromised(actions ...map[string]any) {
	c.t.Helper()
	tx := c.store.Begin()
	defer tx.Release()
	var got struct {
		Valid       bool   `json:"valid"`
		Description string `json:"description"`
	}
	c.call(tx, js.GovReadOnly, &got, "validate", proposalOf(c.t, actions...))
	if !got.Valid {
		c.t.Errorf("%s is refused: %s. If you meant this change, edit testdata/promised_proposals.json, and add an upgrade step to CHANGELOG.md", actions[0]["name"], got.Description)
	}
}
