package azure

import (
	"encoding/json"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

func TestIdentityServiceRespondsWithoutAuthentication(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	get := func(status int) response {
		return s.want(t, status, "GET", "/ledgerIdentity/BANK", "", "Authorization", "")
	}
	if a := get(404); a.field(t, "error.innererror.code") != CodeNotFound {
		t.Errorf("got %v, want error.innererror.code %v", a.body, CodeNotFound)
	}
	s.want(t, 201, "PUT", base+"/Bank"+azure, createBody())
	if a := get(404); a.code(t) != CodeResourceNotReady {
		t.Errorf("got %v, want code %v", a.body, CodeResourceNotReady)
	}
	s.finish(t)
	n, err := s.Store.NetworkNamed(t.Context(), "bank")
	if err != nil {
		t.Fatal(err)
	}
	n.Status.PreviousIdentities = []model.Identity{{Certificate: "OLD"}}
	n.Status.Nodes[0].Evidence = json.RawMessage(`{"format":"Insecure_Virtual"}`)
	n.Status.ConstitutionDigest = "abc"
	if err := s.Store.PutStatus(t.Context(), n.ID, n.Status); err != nil {
		t.Fatal(err)
	}
	a := get(200)
	if a.field(t, "ledgerId") != "Bank" || a.field(t, "ledgerTlsCertificate") != testMember.CertPEM || a.field(t, "constitutionDigest") != "abc" {
		t.Errorf("got %v, want ledgerId Bank, ledgerTlsCertificate %v and constitutionDigest abc", a.body, testMember.CertPEM)
	}
	if !strings.Contains(a.body, `"evidence":{"format":"Insecure_Virtual"}`) || !strings.Contains(a.body, `"certificate":"OLD"`) || strings.Contains(a.body, `\u0000`) {
		t.Errorf("got %v, want the evidence and the old certificate, and no NUL", a.body)
	}
	s.want(t, 200, "GET", "/ledgeridentity/bank/?api-version=anything", "", "Authorization", "")
	s.want(t, 202, "DELETE", base+"/bank"+azure, "")
	get(404)
}
