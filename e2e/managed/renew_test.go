//go:build e2e

package managed

import (
	"crypto/x509"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/reminders"
)

// TestCertificatesRenewBeforeTheyExpire lets thirty days pass, by the clocks of the control plane and of
// the client, for certificates of one day: the client connects every eight hours, with
// what the identity service tells, and never meets one that has run out.
func TestCertificatesRenewBeforeTheyExpire(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	d := desired(3, m)
	d.CertificateDays = 1
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), time.Minute)
	u := w.user("net1", m)
	u.must("PUT", "/app/account/alice", "")
	first := w.network("net1").Status
	renewed, last := 0, ""
	for range 30 * 3 {
		w.move(8 * time.Hour)
		u.dial() // again, with the certificate that is told now
		u.must("POST", "/app/deposit/alice", `{"value":1}`)
		n := w.network("net1")
		if _, err := w.store.PutDesired(t.Context(), n, model.Precondition{}, nil); err != nil { // look now
			t.Fatal(err)
		}
		w.eventually(20*time.Second, "certificates that last", func() bool {
			n = w.network("net1")
			for _, node := range n.Status.Nodes {
				if node.CertificateNotAfter.Sub(w.now()) < 8*time.Hour {
					return false
				}
			}
			return condition(n, model.ConditionCertsValid) == "True"
		}, func() any { return n.Status })
		if n.Status.ServiceCertificate != last {
			last = n.Status.ServiceCertificate
			renewed++
		}
	}
	if renewed < 30 {
		t.Errorf("renewed %d times", renewed)
	}
	n := w.network("net1").Status
	if len(n.PreviousIdentities) != 0 || n.ServiceCertificate == first.ServiceCertificate {
		t.Errorf("%d identities before", len(n.PreviousIdentities))
	}
	for i, node := range n.Nodes {
		if node.PID != first.Nodes[i].PID {
			t.Errorf("node %d was replaced by node %d", first.Nodes[i].Ordinal, node.Ordinal)
		}
	}
	if got := u.must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":90}` {
		t.Errorf("got %+v, want alice's balance of 90", got)
	}
}

// serviceCertificate returns the present certificate of a network, and its validity in days.
func serviceCertificate(n model.Network) (*x509.Certificate, int) {
	cert := testkit.Must(identity.ParseCertPEM([]byte(n.Status.ServiceCertificate)))
	return cert, int(cert.NotAfter.Sub(cert.NotBefore).Round(expiry.Day) / expiry.Day)
}

func (w *world) lastsTenYears(when string) {
	w.t.Helper()
	w.eventually(time.Minute, "ten years "+when, func() bool {
		cert, days := serviceCertificate(w.network("net1"))
		return days == 3653 && cert.NotAfter.After(w.now().AddDate(9, 0, 0))
	}, func() any { return w.network("net1").Status })
}

// TestServiceCertificateLastsTenYears also keeps a recovery waiting until its nodes' certificates have expired.
func TestServiceCertificateLastsTenYears(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, true)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), time.Minute)
	state := func() any { return w.network("net1").Status }
	w.user("net1", m).activate()
	w.eventually(time.Minute, "open", func() bool { return w.network("net1").Status.ServiceStatus == "Open" }, state)
	w.lastsTenYears("at first")
	w.findsExpiredUser(m)
	w.succeed(w.change("net1", model.KindRenew, func(*model.Desired) {}), time.Minute)
	w.lastsTenYears("after a renewal")

	w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.RunningState = model.RunningPaused }), time.Minute)
	resume := w.change("net1", model.KindUpdate, func(d *model.Desired) { d.RunningState = model.RunningActive })
	w.waitsFor("net1", "RecoveryVote")
	w.lastsTenYears("after a recovery")
	release := w.hold(plan.StepRenew)
	status := w.network("net1").Status
	c := testkit.Must(client.Dial(status.AppURI, client.WithServiceCertificate([]byte(status.ServiceCertificate)), client.WithExpiredCertificates()))
	defer c.Close()
	w.vote(c, client.Action{Name: "set_all_nodes_certificate_validity", Args: map[string]any{"valid_from": "2020-01-01T00:00:00Z"}}, m)
	w.eventually(time.Minute, "clients refuse the node", func() bool {
		_, err := w.client("net1").Network(t.Context())
		return err != nil
	}, state)
	w.move(time.Minute) // the nodes are asked once a minute
	w.turns(model.ConditionCertsValid, "False", "Expired")
	release()
	w.turns(model.ConditionCertsValid, "True", "Valid")
	w.reopen("net1", m)
	w.succeed(resume, time.Minute)

	w.move(7 * 365 * expiry.Day)
	w.lastsTenYears("after seven years")
}

// TestNetworkResumesAfterTheEndOfItsCertificates keeps a network off until its certificates have really expired.
func TestNetworkResumesAfterTheEndOfItsCertificates(t *testing.T) {
	// Not parallel: its certificates last only seconds.
	w := newWorld(t)
	m := newMember(t, true)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), time.Minute)
	state := func() any { return w.network("net1").Status }
	w.user("net1", m).activate()
	w.eventually(time.Minute, "open", func() bool { return w.network("net1").Status.ServiceStatus == "Open" }, state)
	w.vote(w.client("net1"), client.Action{Name: "set_sealed_resume", Args: map[string]any{"allowed": true}}, m)
	w.eventually(time.Minute, "sealed on all nodes", func() bool {
		return len(testkit.Must(filepath.Glob(filepath.Join(w.dir, "networks", "net1", "nodes", "*", "sealed", "service.sealed.json")))) == 3
	}, state)

	const life = 4 * time.Second
	w.stop()
	w.changes = append(w.changes, func(o *provision.Options) { o.Lifetimes = plan.Lifetimes{Node: life, Service: life} })
	w.start()
	var saved *x509.Certificate
	w.eventually(time.Minute, "a short certificate", func() bool {
		saved, _ = serviceCertificate(w.network("net1"))
		return time.Until(saved.NotAfter) <= life
	}, state)
	w.stop()
	w.killAll()
	testkit.Elapse(life+time.Second, "the certificates must expire by the nodes' own clock")

	w.changes = nil
	w.start()
	w.lastsTenYears("after the resume")
	w.whole("net1", 3, time.Minute)
	c := testkit.Must(client.Dial(w.network("net1").Status.AppURI, client.WithServiceCertificate([]byte(identity.CertPEM(saved.Raw)))))
	defer c.Close()
	_, err := c.Network(t.Context())
	testkit.NoError(t, err)
}

// staysWithinAYear checks a restored network of an earlier release, whose constitution refuses ten years.
func (w *world) staysWithinAYear(name string) {
	w.t.Helper()
	_, restored := serviceCertificate(w.network(name))
	w.succeed(w.change(name, model.KindRenew, func(*model.Desired) {}), time.Minute)
	_, renewed := serviceCertificate(w.network(name))
	if restored != 90 || renewed != 365 {
		w.t.Errorf("got %d days after the restore and %d after a renewal, want 90 and 365", restored, renewed)
	}
}

// findsExpiredUser checks that the server's reminders see a user that members have added to net1.
func (w *world) findsExpiredUser(m member) {
	w.t.Helper()
	ann := testkit.Must(identity.NewUser("ann", identity.Secp256r1, time.Now().AddDate(0, 0, -366)))
	w.vote(w.client("net1"), client.Action{Name: "set_user", Args: map[string]any{"cert": ann.CertPEM}}, m)
	var found []reminders.Credential
	w.eventually(time.Minute, "the expired user", func() bool {
		found = reminders.OfNetwork(w.t.Context(), w.network("net1"), nil, time.Now())
		return strings.Contains(found[0].Name, `"ann"`) && found[0].End.Before(time.Now())
	}, func() any { return found })
}
