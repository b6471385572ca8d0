package node_test

import (
	"testing"
	"time"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// Members who sign offline or with CCF's tools send their own copy of the certificate as it is.
func TestRecoveryOpensWithCertificateFromBeforeARenewal(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	s.write("previous.pem", s.ServiceCertificate())
	s.pass(client.Action{Name: "set_service_certificate_validity", Args: period{time.Now().UTC().Add(-time.Hour), 40}.args(object{})})
	s.record(1, "after the renewal")
	if s.ServiceCertificate() == s.previous() {
		t.Fatal("the certificate was not renewed")
	}
	testkit.NoError(t, s.stop())

	s.recoverHere()
	s.reopen()
	s.wantRecord(1, "after the renewal")
	s.record(2, "after the recovery")
	testkit.NoError(t, s.stop())
	s.wantGoverned()
}
