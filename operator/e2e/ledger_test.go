//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/wire"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/receipt"
)

const ledgerVersion = "?api-version=2022-05-13"

// A ledger is created, upgraded, backed up and restored. Its entries keep their receipts. Then the management API
// creates and deletes another one.
func TestLedgerKeepsItsEntries(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	user, err := identity.NewUser("user", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	m := s.newMember()
	v := service{fixture: s, name: "audit", members: []member{m}, user: user}
	v.createLedger(v1alpha1.NetworkSpec{
		Nodes: 3, Members: []v1alpha1.Member{{Certificate: m.CertPEM, EncryptionKey: m.public}},
		Ledger: &v1alpha1.LedgerSpec{Users: []v1alpha1.LedgerUser{{Role: wire.Contributor, Certificate: user.CertPEM}}},
	})
	s.whole(v.name)
	v.routed()
	if _, err := v.as(0).ActivateUnchecked(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.condition(v.name, "Available")
	first := v.appendEntry("first")
	v.proves(first)
	if out, err := s.plugin("status", v.name); err != nil || !strings.Contains(strings.Join(strings.Fields(out), " "), "Kind ledger") {
		t.Errorf("got %v\n%s\nwant the kind", err, out)
	}

	s.nextRelease("later")
	v.upgrade("later")
	if got := s.kubectl("get", "pod", s.network(v.name).Status.Primary, "-o", "jsonpath={.spec.containers[0].image}"); got != "localhost/synod-ledger:later" {
		t.Errorf("the primary runs %s, want the new release's ledger", got)
	}
	second := v.appendEntry("after the upgrade")
	v.proves(first, second)

	b := s.bucket()
	b.secret(s.namespace, "keys", accessKey, secretKey)
	out, err := s.plugin("backup", v.name, "--to", b.address("networks/audit"), "--credentials", "keys")
	if err != nil {
		t.Fatal(err, out)
	}
	from := &v1alpha1.RestoreSource{
		Target: &v1alpha1.BackupTarget{URI: b.address("networks/audit"), Credentials: &corev1.LocalObjectReference{Name: "keys"}},
		Share:  strings.Fields(out)[len(strings.Fields(out))-1],
	}
	previous := string(v.certificate())
	v.name = "audit2"
	v.createLedger(v1alpha1.NetworkSpec{Nodes: 1, Release: "later", RestoreFrom: from})
	v.reopened(previous)
	v.proves(first, second, v.appendEntry("after the restore"))
	s.restore("kindless", from)
	s.says("kindless", "The backup is of a private ledger")

	v.name = "audit3"
	v.useLedgerResource()
}

func (v service) createLedger(spec v1alpha1.NetworkSpec) {
	v.t.Helper()
	spec.Kind = model.KindLedger
	v.apply(&v1alpha1.Network{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Network"},
		ObjectMeta: metav1.ObjectMeta{Name: v.name, Namespace: v.namespace}, Spec: spec,
	})
}

func (v service) appendEntry(contents string) wire.Entry {
	v.t.Helper()
	r, text, err := v.caller().do(v.t.Context(), http.MethodPost, "/app/transactions"+ledgerVersion, fmt.Sprintf(`{"contents":%q}`, contents))
	if err != nil || r.StatusCode != http.StatusOK {
		v.t.Fatalf("append %q: %s (%v)", contents, text, err)
	}
	return wire.Entry{Contents: contents, TransactionID: r.Header.Get("x-ms-ccf-transaction-id")}
}

// proves wants a receipt for each entry that today's service certificate verifies.
func (v service) proves(entries ...wire.Entry) {
	v.t.Helper()
	c := v.caller()
	for _, want := range entries {
		var proof wire.Proof
		v.wait("the receipt of "+want.TransactionID, func() error {
			_, text, err := c.do(v.t.Context(), http.MethodGet, "/app/transactions/"+want.TransactionID+"/receipt"+ledgerVersion, "")
			if err == nil && (json.Unmarshal([]byte(text), &proof) != nil || proof.Receipt == nil) {
				err = fmt.Errorf("got %s", text)
			}
			return err
		})
		got, err := proof.Verify(receipt.Options{ServiceCert: v.certificate()})
		if err != nil || got.Contents != want.Contents || got.TransactionID != want.TransactionID {
			v.t.Errorf("the receipt proves %+v (%v), want %+v", got, err, want)
		}
	}
}

// useLedgerResource creates, uses and deletes a public ledger as Microsoft.ConfidentialLedger/ledgers.
func (v service) useLedgerResource() {
	v.t.Helper()
	api, pool := v.facade(), x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(api.ca))
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	send := func(method, name, body string) string {
		v.t.Helper()
		address := api.url + "/subscriptions/" + model.DefaultSubscription + "/resourceGroups/" + v.namespace + "/providers/Microsoft.ConfidentialLedger/ledgers" + name
		request, err := http.NewRequestWithContext(v.t.Context(), method, address+ledgerVersion, strings.NewReader(body))
		if err != nil {
			v.t.Fatal(err)
		}
		request.Header = http.Header{"Authorization": {"Bearer " + api.token}, "Content-Type": {"application/json"}}
		r, err := c.Do(request)
		if err != nil {
			v.t.Fatal(err)
		}
		defer func() { _ = r.Body.Close() }()
		text, err := io.ReadAll(r.Body)
		if err != nil || r.StatusCode >= 300 {
			v.t.Fatalf("%s %s: %s %s (%v)", method, address, r.Status, text, err)
		}
		return string(text)
	}
	send(http.MethodPut, "/"+v.name, fmt.Sprintf(
		`{"location":"local","properties":{"ledgerType":"Public","certBasedSecurityPrincipals":[{"cert":%q,"ledgerRoleName":"Administrator"}]}}`, v.user.CertPEM))
	v.whole(v.name)
	v.condition(v.name, "Available")
	v.routed()
	v.proves(v.appendEntry("in the clear"))
	if _, about, err := v.caller().do(v.t.Context(), http.MethodGet, "/app/ledger"+ledgerVersion, ""); err != nil || !strings.Contains(about, `"Public"`) {
		v.t.Errorf("got %s (%v), want a public ledger", about, err)
	}
	if list := send(http.MethodGet, "", ""); !strings.Contains(list, `/ledgers/audit"`) || strings.Contains(list, "kindless") {
		v.t.Errorf("got %s, want also the ledgers of kubectl, and no other network", list)
	}
	send(http.MethodDelete, "/"+v.name, "")
	v.kubectl("wait", "--for=delete", "network.managed.synod/"+v.name, "--timeout="+v.waitTimeout.String())
	v.restore("again", &v1alpha1.RestoreSource{Retained: v.name})
	v.says("again", "is of a public ledger")
}
