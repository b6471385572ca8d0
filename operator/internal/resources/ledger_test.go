package resources

import (
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/founded"
)

const someUUID = "a0000000-0000-0000-0000-000000000000"

func entraUser() v1alpha1.LedgerUser {
	return v1alpha1.LedgerUser{Role: model.LedgerReader, PrincipalID: someUUID, TenantID: someUUID}
}

// The management API writes the whole desired state. Another order of the users would be a forbidden change.
func TestLedgerSurvivesWritesOfTheAPI(t *testing.T) {
	o := bank()
	o.Spec.Kind = model.KindLedger
	o.Spec.Ledger = &v1alpha1.LedgerSpec{Users: []v1alpha1.LedgerUser{entraUser(), {Role: model.LedgerContributor, Certificate: "PEM"}}}
	written := o.Spec.DeepCopy()
	want := model.Ledger{
		Type: model.LedgerPrivate, CertUsers: []model.CertUser{{Cert: "PEM", Role: model.LedgerContributor}},
		EntraUsers: []model.EntraUser{{PrincipalID: someUUID, TenantID: someUUID, Role: model.LedgerReader}},
	}
	d, err := desiredOf(o)
	if err != nil {
		t.Fatal(err)
	}
	for _, into := range []*v1alpha1.Network{o, {}} {
		if err := setDesired(into, d); err != nil {
			t.Fatal(err)
		}
		if got := founded.Desired(&into.Spec).Ledger; !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	if !reflect.DeepEqual(&o.Spec, written) {
		t.Errorf("the spec became %+v, want %+v", o.Spec.Ledger, written.Ledger)
	}
}

func TestLedgerWaitsUntilItIsUsable(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	digest := strings.Repeat("a1", 32)
	r := &v1alpha1.Release{Spec: v1alpha1.ReleaseSpec{Image: "node", HostData: digest, Ledger: &v1alpha1.LedgerRelease{Image: "ledger", HostData: digest}}}
	r.Name = "r2"
	n := bank()
	n.Spec.Kind = model.KindLedger
	o.create(r, n)
	const user = `{"role":"Reader","principalID":"` + someUUID + `","tenantID":"` + someUUID + `"}`
	for _, step := range []struct{ says, correction string }{
		{`the release "r1" has no image for ledgers`, `{"release":"r2"}`},
		{"nobody could use this ledger", `{"ledger":{"users":[{"role":"Reader","certificate":"PEM"}]}}`},
		{"spec.ledger.users[0].certificate is invalid", `{"ledger":{"users":[` + user + "," + user + `]}}`},
		{"[0] and [1] are the same user", `{"ledger":{"users":[` + user + `]}}`},
	} {
		o.await(step.says, func() bool {
			o.get(n, "bank")
			c := meta.FindStatusCondition(n.Status.Conditions, conditionReady)
			return c != nil && strings.Contains(c.Message, step.says)
		})
		o.patch(n, `{"spec":`+step.correction+`}`)
	}
	o.await("the ledger is created", func() bool { return o.kinds("bank") == "create Succeeded" })
}

// Only spec.restoreFrom checks the kind of retained disks.
func TestOperationCannotRestoreALedgerFromRetainedDisks(t *testing.T) {
	op := &model.Operation{Kind: model.KindRestore, Input: []byte(`{"share":"any","retained":"audit"}`)}
	if err := new(Store).prepare(bank(), op); err != nil {
		t.Errorf("for a network of 0.2.0: %v", err)
	}
	ledger := bank()
	ledger.Spec.Kind = model.KindLedger
	if err := new(Store).prepare(ledger, op); err == nil || !strings.Contains(err.Error(), "spec.restoreFrom") {
		t.Errorf("got %v, want a refusal that names spec.restoreFrom", err)
	}
}
