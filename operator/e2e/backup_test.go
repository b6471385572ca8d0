//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// A network is backed up to an S3 server: by a command, by a schedule and continuously. Two of the
// backups become networks with other names. One is in a store whose keys stay with the operator, and which
// gives each namespace a directory. The other network is in another namespace.
func TestBackupsRestore(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	b := s.bucket()
	s.configure("all", b.address("networks/all")+"&credentials=synod/all-keys")
	b.secret("synod", "all-keys", accessKey, secretKey)
	for _, name := range []string{"keys", "live-keys"} {
		b.secret(s.namespace, name, accessKey, secretKey)
	}
	b.secret(s.namespace, "wrong", accessKey, "another")
	to := func(path, secret string) *v1alpha1.BackupTarget {
		return &v1alpha1.BackupTarget{URI: b.address(path), Credentials: &corev1.LocalObjectReference{Name: secret}}
	}

	v := s.openAs("bank", v1alpha1.NetworkSpec{Nodes: 1, Backup: &v1alpha1.BackupPolicy{BackupTarget: *to("networks/live", "live-keys"), Continuous: true}}, s.newMember(), s.newMember())
	s.apply(&v1alpha1.ScheduledBackup{ // its first backup is due within a minute
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "ScheduledBackup"},
		ObjectMeta: metav1.ObjectMeta{Name: "often", Namespace: s.namespace},
		Spec:       v1alpha1.ScheduledBackupSpec{Schedule: "* * * * *", Keep: 1, BackupSpec: v1alpha1.BackupSpec{Network: "bank", Target: to("networks/often", "keys")}},
	})
	v.must(http.MethodPut, "/app/account/alice", "")
	written := v.must(http.MethodPost, "/app/deposit/alice", `{"value":42}`)

	for _, one := range []struct{ what, path, secret, want string }{
		{"a missing Secret", "networks/one", "missing", "the Secret missing in the namespace " + s.namespace + " does not exist: create it with the keys access-key and secret-key"},
		{"a wrong key", "networks/one", "wrong", "the store rejected the credentials"},
		{"a missing bucket", "nowhere", "keys", "bucket not found: create it, or use another bucket"},
	} {
		out, err := s.plugin("backup", "bank", "--to", b.address(one.path), "--credentials", one.secret)
		if err == nil || !strings.Contains(out, one.want) {
			t.Errorf("%s: got %v\n%s\nwant an error with %q", one.what, err, out, one.want)
		}
	}
	out, err := s.plugin("backup", "bank", "--to", "store:all")
	if err != nil {
		t.Fatal(err, out)
	}
	share := strings.Fields(out)[len(strings.Fields(out))-1]
	previous := string(v.certificate())

	other := s.elsewhere("restored")
	b.secret(other.namespace, "keys", accessKey, secretKey)
	s.restore("bank2", &v1alpha1.RestoreSource{Target: &v1alpha1.BackupTarget{URI: "store:all"}, Share: share})
	var live string
	s.wait("the continuous backup has the last write", func() error {
		live = s.network("bank").Status.LastBackup
		manifests, err := filepath.Glob(filepath.Join(b.dir, "networks/live/*/manifest.json"))
		if err != nil || len(manifests) != 1 {
			return fmt.Errorf("manifests: %v (%w)", manifests, err)
		}
		text, err := os.ReadFile(manifests[0])
		if err != nil {
			return err
		}
		var m struct{ Last synod.SeqNo }
		if err := json.Unmarshal(text, &m); err != nil || m.Last < written {
			return fmt.Errorf("it ends with %d, want %d (%w)", m.Last, written, err)
		}
		live = filepath.Base(filepath.Dir(manifests[0]))
		return nil
	})
	s.kubectl("delete", "secret", "live-keys")
	other.restore("bank3", &v1alpha1.RestoreSource{Target: to("networks/live", "keys"), Share: live})
	for name, in := range map[string]fixture{"bank2": s, "bank3": other} {
		n := v
		n.fixture, n.name = in, name
		n.reopened(previous)
		if _, balance, err := n.caller().do(t.Context(), http.MethodGet, "/app/account/alice", ""); err != nil || !strings.Contains(balance, "42") {
			t.Errorf("%s: alice has %q, want 42 (%v)", name, balance, err)
		}
	}

	s.wait("the schedule has made a backup", func() error {
		var all v1alpha1.BackupList
		if err := json.Unmarshal([]byte(s.kubectl("get", "backups.managed.synod", "--selector=managed.synod/schedule=often", "-o", "json")), &all); err != nil {
			return err
		}
		for _, one := range all.Items {
			if one.Status.State == "Succeeded" {
				return nil
			}
		}
		return fmt.Errorf("%+v", all.Items)
	})
	v.must(http.MethodPut, "/app/account/bob", "")
	s.says("bank", "the Secret live-keys in the namespace "+s.namespace+" does not exist: create it")
}

// The operator member holds the only share of a network. It opens a backup in another namespace only after an
// administrator has allowed it, and the source's events show both.
func TestBackupOfAnotherTenant(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	b, other := s.bucket(), s.elsewhere("tenant")
	for _, in := range []fixture{s, other} {
		b.secret(in.namespace, "keys", accessKey, secretKey)
	}
	s.restore("bank", nil)
	s.condition("bank", "Available")
	out, err := s.plugin("backup", "bank", "--to", b.address("networks/tenant"), "--credentials", "keys")
	if err != nil {
		t.Fatal(err, out)
	}
	other.restore("copy", &v1alpha1.RestoreSource{
		Target: &v1alpha1.BackupTarget{URI: b.address("networks/tenant"), Credentials: &corev1.LocalObjectReference{Name: "keys"}},
		Share:  strings.Fields(out)[len(strings.Fields(out))-1],
	})
	event := func(in fixture, reason string) (words []string) {
		in.wait("the event "+reason, func() error {
			if words = strings.Fields(in.kubectl("get", "events", "--field-selector=reason="+reason, "-o", "jsonpath={.items[*].message}")); len(words) == 0 {
				return fmt.Errorf("none in %s", in.namespace)
			}
			return nil
		})
		return words
	}
	event(s, "CopyRefused")
	refusal := event(other, "ShareRefused")
	s.kubectl("create", "configmap", refusal[len(refusal)-1], "--namespace=synod")
	other.condition("copy", "Available")
	event(s, "CopyOpened")
}

// must sends a request that has to succeed, and returns the sequence number of its transaction.
func (v service) must(method, path, body string) synod.SeqNo {
	v.t.Helper()
	r, text, err := v.caller().do(v.t.Context(), method, path, body)
	if err != nil {
		v.t.Fatal(err)
	}
	tx, err := synod.ParseTxID(r.Header.Get("x-ms-ccf-transaction-id"))
	if err != nil || r.StatusCode >= 300 {
		v.t.Fatalf("%s %s: %s %s (%v)", method, path, r.Status, text, err)
	}
	return tx.SeqNo
}

// elsewhere returns the same fixture in another namespace.
func (s fixture) elsewhere(name string) fixture {
	s.t.Helper()
	s.kubectl("create", "namespace", s.namespace+"-"+name)
	s.namespace += "-" + name
	s.t.Cleanup(func() {
		if s.t.Failed() {
			out, err := s.Kubectl(context.Background(), "describe", "snet,pods", "--namespace", s.namespace)
			s.t.Logf("%s (%v)\n%s", s.namespace, err, out)
		}
		if out, err := s.Kubectl(context.Background(), "delete", "namespace", s.namespace, "--wait=false"); err != nil {
			s.t.Errorf("%s: %v", out, err)
		}
	})
	return s
}

// restore creates a network of one node from a backup.
func (s fixture) restore(name string, from *v1alpha1.RestoreSource) {
	s.t.Helper()
	s.apply(&v1alpha1.Network{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Network"},
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: s.namespace}, Spec: v1alpha1.NetworkSpec{Nodes: 1, RestoreFrom: from, AllowOperatorShare: from == nil},
	})
}

// reopened has the members open a restored service, and send their recovery shares.
func (v service) reopened(previous string) {
	v.t.Helper()
	v.condition(v.name, "WaitingForMembers")
	v.routed()
	v.accept(client.Action{Name: "transition_service_to_open", Args: map[string]any{
		"previous_service_identity": previous, "next_service_identity": string(v.certificate()),
	}})
	for i, m := range v.members {
		sealed, err := v.client().EncryptedShare(v.t.Context(), v.as(i).ID())
		if err != nil {
			v.t.Fatal(err)
		}
		share, err := client.DecryptShare([]byte(m.encryption), sealed)
		if err != nil {
			v.t.Fatal(err)
		}
		if _, err := v.as(i).SubmitShare(v.t.Context(), share); err != nil {
			v.t.Fatal(err)
		}
	}
	v.condition(v.name, "Available")
}

// says waits until kubectl synod status and kubectl describe say something about a network.
func (s fixture) says(network, want string) {
	s.t.Helper()
	s.wait(fmt.Sprintf("the status of %s says: %s", network, want), func() error {
		status, err := s.plugin("status", network)
		if err != nil {
			return err
		}
		if !strings.Contains(strings.Join(strings.Fields(status), " "), want) {
			return fmt.Errorf("%s", status)
		}
		if text := s.kubectl("describe", "network.managed.synod", network); !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			return fmt.Errorf("kubectl describe: %s", text)
		}
		return nil
	})
}

// configure gives the operator a backup store with a name. It is what the value config.backup.stores of the
// chart does.
func (s fixture) configure(store, address string) {
	s.t.Helper()
	text, err := json.Marshal(map[string]any{"backup": map[string]any{"stores": map[string]string{store: address}}})
	if err != nil {
		s.t.Fatal(err)
	}
	patch, err := json.Marshal(map[string]any{"data": map[string]string{"operator.json": string(text), "api.json": string(text)}})
	if err != nil {
		s.t.Fatal(err)
	}
	s.kubectl("patch", "configmap", "synod-config", "--namespace=synod", "--patch", string(patch))
	s.kubectl("rollout", "restart", "deployment", "--namespace=synod")
	for _, name := range []string{"operator", "api"} {
		s.kubectl("rollout", "status", "deployment/synod-"+name, "--namespace=synod", "--timeout=60s")
	}
}
