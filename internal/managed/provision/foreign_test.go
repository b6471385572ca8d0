package provision

import (
	"crypto/ecdsa"
	"slices"
	"strings"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// A renewed certificate has the same key, that of a recovered service another one.
func TestForeignNodeIsReportedUntilItsKeysAreReplaced(t *testing.T) {
	t.Parallel()
	certificate := func(key *ecdsa.PrivateKey) string {
		t.Helper()
		der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=service", NotBefore: provisiontest.Noon, Days: 1})
		if err != nil {
			t.Fatal(err)
		}
		return identity.CertPEM(der)
	}
	var keys [2]*ecdsa.PrivateKey
	for i := range keys {
		var err error
		if keys[i], err = identity.NewKey(""); err != nil {
			t.Fatal(err)
		}
	}
	m := newIdle(t, nil)
	w := newWorker(m.manager, testID)
	w.net = stuck(t, m.store, wanted())
	w.net.Status.ServiceCertificate = certificate(keys[0])
	pending, trusted := plan.ForeignNode{ID: "y", Status: "Pending", Address: "b:1"}, plan.ForeignNode{ID: "x", Status: "Trusted", Address: "a:1"}
	kept := trusted
	kept.Kept = true
	for _, tc := range []struct {
		name    string
		key     *ecdsa.PrivateKey // none: no node responds
		foreign []plan.ForeignNode
		want    string
		says    string
	}{
		{"all is well", keys[0], nil, "", ""},
		{"one waits", keys[0], []plan.ForeignNode{pending}, "True BeingRemoved", `node y at "b:1" (Pending); it is being removed`},
		{"it was told nothing", keys[0], nil, "False AllWell", ""},
		{"one is trusted", keys[0], []plan.ForeignNode{pending, trusted}, "True BeingRemoved", "It knows the service's keys"},
		{"members have to remove it", keys[0], []plan.ForeignNode{kept}, "True MembersToRemove", "(remove_node). It knows the service's keys"},
		{"it is removed", keys[0], nil, "True KeysKnown", `node x at "a:1" (Trusted); it was removed, but still knows`},
		{"the certificate is renewed", keys[0], nil, "True KeysKnown", "members first replace the ledger secret"},
		{"no node responds", nil, nil, "True KeysKnown", "pause the network, and resume it"},
		{"the service is recovered", keys[1], nil, "False AllWell", ""},
		{"another one waits", keys[1], []plan.ForeignNode{pending}, "True BeingRemoved", "it is being removed"},
		{"and goes", keys[1], nil, "False AllWell", ""},
		{"the first service goes on", keys[0], nil, "True KeysKnown", "node x"},
	} {
		o := provisiontest.Scene("0 Pvt")
		o.Foreign = tc.foreign
		if o.Service.Known = tc.key != nil; o.Service.Known {
			o.Service.Certificate = certificate(tc.key)
		}
		w.seen = &o
		w.reportStatus(t.Context(), nil)
		stored, err := m.store.Network(t.Context(), testID) // what the next server finds
		if err != nil {
			t.Fatal(err)
		}
		w.net = stored
		var c model.Condition
		if i := slices.IndexFunc(stored.Status.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionForeignNodes }); i >= 0 {
			c = stored.Status.Conditions[i]
		}
		if got := strings.TrimSpace(c.Status + " " + c.Reason); got != tc.want || !strings.Contains(c.Message, tc.says) {
			t.Errorf("%s: got %s: %s, want the case's status, reason and message", tc.name, got, c.Message)
		}
	}
}
