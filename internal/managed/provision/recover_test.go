package provision

import (
	"context"
	"slices"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

func TestRepeatedRecoveryKeepsThePreviousIdentity(t *testing.T) {
	t.Parallel()
	certificate := func() string { return newServiceCertificate(t) }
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

func newServiceCertificate(t *testing.T) string {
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

// stoppedDisks is a driver whose nodes have all ended.
type stoppedDisks struct {
	fakeDriver
	furthest driver.Disk
	spec     driver.NodeSpec // of the last start
}

func (d *stoppedDisks) Furthest(context.Context, string) (driver.Disk, error) { return d.furthest, nil }

func (d *stoppedDisks) Start(ctx context.Context, spec driver.NodeSpec) (driver.Node, error) {
	d.spec = spec
	return d.fakeDriver.Start(ctx, spec)
}

// anyRelease has a release of every name.
type anyRelease struct{}

func (anyRelease) Get(name string) (release.Release, bool) { return release.Release{Name: name}, true }

// newStopped returns the worker of a network with the nodes of a provisiontest.Scene.
func newStopped(t *testing.T, furthest driver.Disk, nodes ...string) (*worker, *stoppedDisks) {
	t.Helper()
	d := &stoppedDisks{furthest: furthest}
	for _, n := range provisiontest.Scene(nodes...).Nodes {
		d.nodes, d.next = append(d.nodes, n.Node), n.Ordinal+1
	}
	m := newIdle(t, nil).manager
	m.o.Driver, m.o.Releases = d, anyRelease{}
	return newWorker(m, model.NetworkID{Name: "bank"}), d
}

// attempt starts a recovery, whose node ends for a reason.
func (d *stoppedDisks) attempt(t *testing.T, w *worker, why string) driver.Recover {
	t.Helper()
	w.seen = &plan.Observed{}
	for _, n := range d.nodes {
		w.seen.Nodes = append(w.seen.Nodes, plan.NodeView{Node: n})
	}
	if err := w.startNode(t.Context(), plan.Step{Kind: plan.StepStart, NodeKind: driver.KindRecover, Release: "first"}); err != nil {
		t.Fatal(err)
	}
	d.nodes[len(d.nodes)-1].Why = why
	return d.spec.Recover
}

func TestTheLedgerChoosesTheIdentityWhateverTheStatusSays(t *testing.T) {
	t.Parallel()
	oldest, previous, present, unseen := newServiceCertificate(t), newServiceCertificate(t), newServiceCertificate(t), newServiceCertificate(t)
	w, d := newStopped(t, driver.Disk{Ordinal: 1, Sealed: []int{1}}, "0 cd", "1 cd")
	d.nodes[0].ServiceCertificate, d.nodes[1].ServiceCertificate = oldest, unseen
	for _, status := range []tables.ServiceStatus{tables.ServiceRecovering, tables.ServiceWaitingForRecoveryShares, tables.ServiceOpen} {
		w.net.Status = model.Status{
			ServiceCertificate: present, ServiceStatus: string(status), PreviousIdentities: []model.Identity{{Certificate: oldest}, {Certificate: previous}},
		}
		for i, signer := range []string{previous, present, unseen} {
			d.furthest.Signer = model.ServiceKey(signer)
			if got := d.attempt(t, w, "killed"); got.PreviousCertificate != signer || got.Sealed != (signer == present) {
				t.Errorf("%s, signer %d: got %+v, want the signer's certificate, and a resume only of the present service", status, i, got)
			}
		}
		d.furthest.Signer = model.ServiceKey(oldest)
		if d.attempt(t, w, "killed").PreviousCertificate == oldest {
			t.Errorf("%s: an old disk has brought back a service from before the last two recoveries", status)
		}
	}
}

func TestARecoveryRemovesOnlyAttemptsThatNeverServed(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for furthest, want := range map[int][]int{0: {0, 6}, 1: {0, 1, 6}, 2: {0, 1, 2, 3, 6}, 3: {0, 1, 2, 3, 6}, 5: {0, 1, 2, 3, 4, 5, 6}} {
		w, d := newStopped(t, driver.Disk{Ordinal: furthest}, "0 cd", "1 cd", "2 cd", "3 d", "4 cd", "5 d")
		d.attempt(t, w, "killed")
		var got []int
		for _, n := range d.nodes {
			got = append(got, n.Ordinal)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with the longest ledger on node %d: got the nodes %v, want %v", furthest, got, want)
		}
	}
}

func TestAResumeTriesEachSealedFileWithItsRelease(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const outdated = "exit code 1: sealed resume: the sealed secrets are older than the ledger"
	const rolledBack = "exit code 1: sealed resume: the ledger is older than the sealed secrets"
	type try struct{ want, end string } // want is the release that resumes, or "shares"
	for name, tries := range map[string][]try{
		"power cuts":  {{"next", "killed"}, {"next", "killed"}, {"next", ""}},
		"refusals":    {{"next", outdated}, {"first", outdated}, {"shares", "killed"}, {"shares", ""}},
		"rolled back": {{"next", rolledBack}, {"shares", "killed"}, {"shares", ""}},
	} {
		w, d := newStopped(t, driver.Disk{Ordinal: 1, Sealed: []int{1, 2, 0}}, "0 d", "1 dn", "2 cd")
		d.nodes[2].Why = "sealed resume: the secrets in previously_sealed belong to another service" // as 0.3.0 left it
		for i, try := range tries {
			got := "shares"
			if d.attempt(t, w, try.end).Sealed {
				got = d.spec.Release.Name
			}
			d.furthest.Sealed = []int{1, 0} // the first attempt has removed node 2
			if got != try.want {
				t.Errorf("%s, attempt %d: got %s, want %s", name, i, got, try.want)
			}
		}
	}
}
