package pods

import (
	"strings"
	"testing"

	"k8s.io/client-go/tools/events"

	"synod/internal/managed/provision/driver"
)

// recovering starts node 0 as one that recovers, and lets it run.
func (b *bench) recovering() {
	b.t.Helper()
	b.start(spec(driver.KindRecover))
	b.pod("bank-0-files", ended(0, ""))
	b.nodes()
	b.pod("bank-0", running("m1"))
}

// A real node is PartOfPublicNetwork some milliseconds before its first transaction replaces the certificate.
func TestCertificateOfTheEarlierServiceIsNotRecorded(t *testing.T) {
	b := newBench(t)
	earlier, _ := newService(t)
	service, named := b.serve()
	named.Store(earlier)
	b.recovering()
	if got := b.nodes()[0].ServiceCertificate; got != "" {
		t.Errorf("while the node names the earlier service: got %q, want no certificate", got)
	}
	named.Store(service)
	if got := b.nodes()[0].ServiceCertificate; got != service {
		t.Errorf("got %q, want the certificate of the new service", got)
	}
}

func TestEventSaysWhyANodeDoesNotRespond(t *testing.T) {
	b := newBench(t)
	b.recovering()
	recorder := events.NewFakeRecorder(1)
	b.o.Events, b.log = recorder, "one\ntwo\nthree\n2026 [info ] recover.go:1 | Starting to read public ledger\n"
	want := "no response; last error: GET https://10.0.0.7:8002/node/network: use of closed network connection; " +
		"its pod is Running and not ready, on the machine m1; its log ends with: two / three / Starting to read public ledger"
	if got := b.Explain(t.Context(), "money/bank", 0, "no response"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	close(recorder.Events)
	if got := <-recorder.Events; !strings.Contains(got, "Warning NodeStuck node bank-0: "+want) {
		t.Errorf("got the event %q, want the warning NodeStuck with %q", got, want)
	}
}
