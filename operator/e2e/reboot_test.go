//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// All pods are killed at once: the nodes of two networks, the operator and the members' keepers. Nobody acts. One
// network comes back through its keepers and the other by a sealed resume, and the verifying client of each goes on.
func TestAllPodsAreKilledAndNobodyActs(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.waitTimeout = 5 * time.Minute
	s.operator()
	kept := s.openAs("kept", v1alpha1.NetworkSpec{Nodes: 3, AfterReboot: "Keepers"}, s.newMember(), s.newMember()).deskWithTrustFile()
	sealed := s.openAs("sealed", v1alpha1.NetworkSpec{Nodes: 3, AfterReboot: "SealedResume"}, s.newMember()).deskWithTrustFile()
	kept.awaitOutcome(model.OutcomePeople) // the choice alone promises nothing
	s.says("kept", "synod keeper setup")
	keepers := []string{kept.runKeeper(0), kept.runKeeper(1)}

	networks := []*struct {
		*desk
		outcome  string
		keepsKey bool
		key      string
		verifier *client.Service
	}{{desk: sealed, outcome: model.OutcomeSealedResume, keepsKey: true}, {desk: kept, outcome: model.OutcomeKeepers}}
	for _, n := range networks {
		n.awaitOutcome(n.outcome)
		n.key = s.network(n.name).Status.Fingerprint
		n.verifier = n.verifyingClient()
		n.deposit("alice")
		n.payThrough(n.verifier, 1)
	}

	for _, namespace := range append([]string{"synod", s.namespace}, keepers...) {
		s.kubectl("delete", "pods", "--all", "--force", "--grace-period=0", "--wait=false", "--namespace", namespace)
	}
	for _, n := range networks {
		s.whole(n.name, n.name+"-0", n.name+"-1", n.name+"-2")
		n.payThrough(n.verifier, 2)
		n.awaitOutcome(n.outcome) // it is ready for the next time
		key := s.network(n.name).Status.Fingerprint
		if (key == n.key) != n.keepsKey {
			t.Errorf("%s: got the key %s after %s, want the same one: %t", n.name, key, n.key, n.keepsKey)
		}
		certificate := testkit.Must(identity.ParseCertPEM(n.certificate()))
		if certificate.NotAfter.Before(time.Now().AddDate(9, 11, 0)) {
			t.Errorf("%s: got a certificate until %s, want ten years", n.name, certificate.NotAfter)
		}
	}
	t.Log(kept.kubectl("synod", "status", "kept"))

	s.kubectl("delete", "deployment/keeper", "--namespace", keepers[0])
	kept.awaitOutcome(model.OutcomePeople)
	s.says("kept", "keepers running and up to date: 1 of 2")
}

func (v service) deskWithTrustFile() *desk {
	v.t.Helper()
	d := v.desk()
	d.synod("trust", "write", "--out", "trust.json")
	return d
}

// awaitOutcome waits until the status of the network says what a reboot would mean.
func (d *desk) awaitOutcome(want string) {
	d.t.Helper()
	d.wait("a reboot of "+d.name+" would mean "+want, func() error {
		status := d.network(d.name).Status
		if status.Reboot == nil || status.Reboot.Outcome != want {
			return fmt.Errorf("reboot %+v, waiting %+v", status.Reboot, status.Waiting)
		}
		return nil
	})
}

// runKeeper follows the guide for a member. It returns the namespace that stands for the member's own cluster.
func (d *desk) runKeeper(member int) (namespace string) {
	d.t.Helper()
	name := fmt.Sprint("member", member)
	namespace = d.namespace + "-" + name
	d.kubectl("create", "namespace", namespace)
	d.t.Cleanup(func() {
		if d.t.Failed() {
			for _, of := range []string{"job/keeper-setup", "deployment/keeper"} {
				out, err := d.Kubectl(context.Background(), "logs", of, "--namespace", namespace)
				d.t.Logf("%s of %s (%v)\n%s", of, name, err, out)
			}
		}
		_, err := d.Kubectl(context.Background(), "delete", "namespace", namespace, "--wait=false")
		testkit.NoError(d.t, err)
	})
	own := strings.NewReplacer("registry.example.com/synod/synod:VERSION", "localhost/synod:dev", "bank.example.com", d.host(), "member0", name)
	chapter := harness.ReadText(d.t, testkit.Repo("docs/operate/after-reboot.md"))
	_, guide, _ := strings.Cut(own.Replace(chapter), "\n### On Kubernetes\n")
	manifests := harness.CodeBlocks(guide, "yaml")
	d.write("keeper-setup.yaml", manifests[0])
	d.write("keeper.yaml", manifests[1])
	for line := range strings.Lines(harness.CodeBlocks(guide, "sh")[0]) {
		words := append(strings.Fields(line), "--namespace", namespace)
		out, err := d.try("", words[0], words[1:]...)
		if err != nil {
			d.t.Fatalf("%s%v\n%s", line, err, out)
		}
	}
	return namespace
}

// verifyingClient returns a client of the user that has only the trust file.
func (d *desk) verifyingClient() *client.Service {
	d.t.Helper()
	c, err := client.Connect(d.t.Context(), d.client().URL(), client.WithPolicyFile(filepath.Join(d.dir, "trust.json")),
		client.WithStateFile(filepath.Join(d.dir, "state.json")), client.WithClientCertificate([]byte(d.user.CertPEM), []byte(d.user.KeyPEM)))
	testkit.NoError(d.t, err)
	d.t.Cleanup(c.Close)
	return c
}

// payThrough waits until a client accepts the service, checks alice's balance, and adds one.
func (d *desk) payThrough(c *client.Service, balance int) {
	d.t.Helper()
	var account struct{ Balance int }
	d.wait("the client of "+d.name+" reads", func() error {
		_, err := c.Read(d.t.Context(), "/app/account/alice", &account)
		if err == nil && account.Balance != balance { // a follower can lag
			return fmt.Errorf("got a balance of %d, want %d", account.Balance, balance)
		}
		return err
	})
	_, err := c.Write(d.t.Context(), "/app/deposit/alice", map[string]int{"value": 1}, nil)
	testkit.NoError(d.t, err)
}
