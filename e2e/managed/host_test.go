//go:build e2e

package managed

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
)

func TestNetworkWithOneNodeFollowsANewHost(t *testing.T) {
	t.Parallel()
	w, m := newWorld(t), newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), time.Minute)
	u := w.user("net1", m)
	u.activate()
	before := w.network("net1").Status

	restart := func(reason, why string, changes ...func(*provision.Options)) {
		t.Helper()
		w.stop()
		w.changes = append(changes, func(o *provision.Options) { o.EndpointHost = "new.example" })
		w.start()
		w.turns(model.ConditionAddressOutdated, "True", reason)
		n := w.network("net1")
		told := strings.Contains(n.Condition(model.ConditionAddressOutdated).Message, why)
		if !told || n.Status.AppURI != before.AppURI || condition(n, model.ConditionAvailable) != "True" {
			t.Errorf("got %s with %+v, want it available at %s, and %q", n.Status.AppURI, n.Status.Conditions, before.AppURI, why)
		}
	}
	restart(model.ReasonBlocked, "has no release", func(o *provision.Options) { o.Releases = testkit.Must(release.Open(t.TempDir())) })
	proceed := w.hold(plan.StepStart)
	restart(model.ReasonMoving, "(1 left)")
	deposits := u.load("alice")
	proceed()

	want := strings.Replace(before.AppURI, "127.0.0.1", "new.example", 1)
	w.eventually(time.Minute, "the new address", func() bool { return w.network("net1").Status.AppURI == want }, func() any { return w.network("net1").Status })
	w.whole("net1", 1, time.Minute)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(before.ServiceCertificate))
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: roots, ServerName: "new.example", MinVersion: tls.VersionTLS12}}
	conn, err := dialer.DialContext(t.Context(), "tcp", strings.TrimPrefix(before.AppURI, "https://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	deposits.end() // at the earlier address
	if got := condition(w.network("net1"), model.ConditionAddressOutdated); got != "" {
		t.Errorf("AddressOutdated is still %s", got)
	}
}
