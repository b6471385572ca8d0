package provision

import (
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

func TestRepeatedRecoveryKeepsThePreviousIdentity(t *testing.T) {
	t.Parallel()
	certificate := func() string {
		t.Helper()
		key, err := identity.NewKey("")
		if err != nil {
			t.Fatal(err)
		}
		der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=service", NotBefore: provisiontest.Noon, Days: 1})
		if err != nil {
			t.Fatal(err)
		}
		return identity.CertPEM(der)
	}
	original, third, fourth := certificate(), certificate(), certificate()
	w := &worker{}
	w.net.Status = model.Status{ServiceCertificate: original, ServiceStatus: string(tables.ServiceOpen)}
	for _, tc := range []struct{ name, present, recovers, want string }{
		{"first attempt", certificate(), original, original},
		{"second attempt", certificate(), original, original},
		{"third attempt", third, original, original},
		{"it opened while the server was down", fourth, third, third},
		{"a node has an older ledger", certificate(), original, fourth},
	} {
		w.recordIdentity(&plan.Observed{Now: provisiontest.Noon, Service: plan.Service{Certificate: tc.present, Recovers: tc.recovers}})
		w.net.Status.ServiceStatus = string(tables.ServiceRecovering)
		if got := w.identityToRecover(); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, model.ServiceKey(got), model.ServiceKey(tc.want))
		}
	}
}
