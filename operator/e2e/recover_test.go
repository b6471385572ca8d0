//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
	"synod/operator/cluster"
)

// A power cut stops all machines at once, under load, with the operator. When they return, the operator
// recovers the service from the longest ledger, and members open it. Then they allow a sealed resume, and
// the service survives the next loss without them, although only the disks return.
func TestPowerCutIsSurvived(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.waitTimeout = 4 * time.Minute
	s.operator()
	v := s.open("bank", s.newMember(), s.newMember())
	d := v.desk()
	l := v.load()
	l.someWrites()
	s.machines((*cluster.Cluster).StopMachine)
	l.stop()
	s.machines(s.startMachine)
	d.reopen()
	l.end()
	s.spread("bank") // the machines did not return at the same moment

	v.accept(client.Action{Name: "set_sealed_resume", Args: map[string]bool{"allowed": true}})
	d.sealed()
	identity := v.certificate()
	last := v.deposit("last")
	s.machines((*cluster.Cluster).StopMachine)
	s.kubectl("delete", "pods", "--all", "--force", "--grace-period=0")
	s.machines(s.startMachine)
	v.whole("bank", "bank-3", "bank-4", "bank-5")
	if !bytes.Equal(v.certificate(), identity) {
		t.Error("the service has another identity")
	}
	d.synod("receipt", "get", last, "--as", "user0")
}

// Two of three machines are lost for ever. A person recovers the network with the command that the
// documentation names. Then the network is deleted, and a new one begins with its disks.
func TestQuorumLossRecovers(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.waitTimeout = 4 * time.Minute
	s.operator()
	v := s.open("bank", s.newMember(), s.newMember())
	d := v.desk()
	l := v.load()
	l.someWrites()
	for _, machine := range []int{1, 2} {
		if err := s.StopMachine(machine); err != nil {
			t.Fatal(err)
		}
	}
	l.stop()
	s.wait("the majority counts as lost", func() error {
		if status := d.kubectl("synod", "status", "bank"); !strings.Contains(status, "kubectl synod recover") {
			return fmt.Errorf("%s", status)
		}
		return nil
	})
	ended := make(chan string)
	go func() { ended <- d.typed("bank\n", "kubectl", "synod", "recover", "bank", "--namespace", s.namespace) }()
	d.reopen()
	if said := <-ended; !strings.Contains(said, "Committed transactions can be lost") {
		t.Errorf("got no warning of lost commits: %s", said)
	}
	l.end()
	s.says("bank", "has continued without the whole ledgers of the disks")
	s.wait("the disks of the lost majority are retained", func() error {
		if kept := s.kubectl("get", "pvc", "--selector=managed.synod/unread,managed.synod/retained", "-o", "name"); len(strings.Fields(kept)) != 2 {
			return fmt.Errorf("got %q, want 2", kept)
		}
		return nil
	})
	for _, machine := range []int{1, 2} {
		if err := s.StartMachine(t.Context(), machine); err != nil {
			t.Fatal(err)
		}
	}

	s.kubectl("delete", "snet", "bank")
	d.name = "bank2"
	s.apply(&v1alpha1.Network{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Network"},
		ObjectMeta: metav1.ObjectMeta{Name: d.name, Namespace: s.namespace},
		Spec:       v1alpha1.NetworkSpec{Nodes: 3, RestoreFrom: &v1alpha1.RestoreSource{Retained: "bank"}},
	})
	d.reopen()
	l.service = d.service
	l.end()
}

// someWrites waits until the load has committed some writes.
func (l *load) someWrites() {
	l.t.Helper()
	l.wait("some writes are committed", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.accounts) < 100 {
			return fmt.Errorf("%d accounts; failures: %v", len(l.accounts), l.failures)
		}
		return nil
	})
}

// machines does the same to all machines at once.
func (s fixture) machines(do func(*cluster.Cluster, int) error) {
	s.t.Helper()
	var all sync.WaitGroup
	for n := 1; n <= 3; n++ {
		all.Go(func() {
			if err := do(s.Cluster, n); err != nil {
				s.t.Errorf("machine %d: %v", n, err)
			}
		})
	}
	all.Wait()
	if s.t.Failed() {
		s.t.FailNow()
	}
}

func (s fixture) startMachine(c *cluster.Cluster, n int) error {
	return c.StartMachine(s.t.Context(), n)
}

// sealed waits until the node that responds has sealed the service's secrets.
func (d *desk) sealed() {
	d.t.Helper()
	d.wait("the secrets are sealed", func() error {
		if status := d.synod("recovery", "status"); !strings.Contains(status, "this node has sealed secrets") {
			return fmt.Errorf("%s", status)
		}
		return nil
	})
}

// desk is where people type commands: a directory with the keys of a network's members and user, and with
// the certificate of its service.
type desk struct {
	service
	dir string
}

func (v service) desk() *desk {
	v.t.Helper()
	d := &desk{v, v.t.TempDir()}
	for i, m := range v.members {
		name := fmt.Sprintf("member%d", i)
		d.write(name+"_cert.pem", m.CertPEM)
		d.write(name+"_privk.pem", m.KeyPEM)
		d.write(name+"_enc_privk.pem", m.encryption)
	}
	d.write("user0_cert.pem", v.user.CertPEM)
	d.write("user0_privk.pem", v.user.KeyPEM)
	d.write("service_cert.pem", string(v.certificate()))
	return d
}

func (d *desk) write(name, content string) {
	d.t.Helper()
	if err := os.WriteFile(filepath.Join(d.dir, name), []byte(content), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// typed runs a command with an input, and returns all that it prints.
func (d *desk) typed(input, name string, args ...string) string {
	out, err := d.try(input, name, args...)
	if err != nil {
		d.t.Errorf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return out
}

func (d *desk) try(input, name string, args ...string) (string, error) {
	cmd := d.Command(d.t.Context(), name, args...)
	cmd.Dir, cmd.Stdin = d.dir, strings.NewReader(input)
	cmd.Env = append(cmd.Env, "SYNOD_URL=https://"+d.host(), "SYNOD_SERVICE_CERT=service_cert.pem")
	for i, v := range cmd.Env {
		if path, ok := strings.CutPrefix(v, "PATH="); ok {
			cmd.Env[i] = "PATH=" + testkit.Repo("bin") + ":" + path
		}
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (d *desk) synod(args ...string) string {
	d.t.Helper()
	return d.typed("", "synod", args...)
}

func (d *desk) kubectl(args ...string) string {
	d.t.Helper()
	return d.typed("", "kubectl", append(args, "--namespace", d.namespace)...)
}

// reopen has the members open a recovered service, step by step.
func (d *desk) reopen() {
	d.t.Helper()
	began := time.Now()
	d.kubectl("wait", "--for=condition=WaitingForMembers", "snet/"+d.name, "--timeout="+d.waitTimeout.String())
	d.t.Logf("the service waits for its members after %.1f s", time.Since(began).Seconds())
	d.routed()
	d.write("new_cert.pem", string(d.certificate()))
	open := []string{"recovery", "open", "--previous-identity", "service_cert.pem", "--service-cert", "new_cert.pem"}
	for i := range d.members {
		open = append(open, "--as", fmt.Sprintf("member%d", i))
	}
	d.t.Log(d.synod(open...))
	for i := range d.members {
		d.t.Log(d.synod("recovery", "share", "submit", "--service-cert", "new_cert.pem", "--as", fmt.Sprintf("member%d", i)))
	}
	d.condition(d.name, "Available")
	if err := os.Rename(filepath.Join(d.dir, "new_cert.pem"), filepath.Join(d.dir, "service_cert.pem")); err != nil {
		d.t.Fatal(err)
	}
	d.whole(d.name)
}

// deposit opens an account, pays in, and returns the transaction.
func (v service) deposit(account string) (tx string) {
	v.t.Helper()
	c := v.caller()
	for _, request := range [][3]string{{http.MethodPut, "/app/account/" + account, ""}, {http.MethodPost, "/app/deposit/" + account, `{"value":1}`}} {
		response, text, err := c.do(v.t.Context(), request[0], request[1], request[2])
		if err != nil || response.StatusCode >= 300 {
			v.t.Fatalf("%s: %v %s", request[1], err, text)
		}
		tx = response.Header.Get("x-ms-ccf-transaction-id")
	}
	return tx
}
