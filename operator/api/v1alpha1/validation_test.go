package v1alpha1_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

func TestMain(m *testing.M) { apiserver.Main(m) }

// change is one write of a user, and the part of the refusal that says what to do: "" if the write is
// accepted.
type change struct {
	name, spec, refused string
}

func newClient(t *testing.T) client.Client {
	t.Helper()
	c, err := client.New(apiserver.Start(t), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func object(t *testing.T, kind, namespace, name, spec string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte("spec: {"+spec+"}"), &o.Object); err != nil {
		t.Fatal(err)
	}
	o.SetGroupVersionKind(schema.GroupVersionKind{Group: v1alpha1.Group, Version: v1alpha1.GroupVersion.Version, Kind: kind})
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

func check(t *testing.T, what string, err error, refused string) {
	t.Helper()
	if refused == "" && err != nil || refused != "" && (err == nil || !strings.Contains(err.Error(), refused)) {
		t.Errorf("%s: got %v, want %q", what, err, refused)
	}
}

const (
	long = "a123456789-123456789-123456789-123456789"
	// pinned is the spec of a release that may have initdata.
	pinned = "image: a@sha256:00, hostData: a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0"
)

func TestInvalidResourcesAreRefused(t *testing.T) {
	c := newClient(t)
	for kind, changes := range map[string][]change{
		"Network": {
			{"bank", "", ""},
			{"scaled", "nodes: 5", ""},
			{"even", "nodes: 4", "use 1, 3, 5, 7 or 9 nodes"},
			{"none", "nodes: 0", "use 1, 3, 5, 7 or 9 nodes"},
			{"eleven", "nodes: 11", "use 1, 3, 5, 7 or 9 nodes"},
			{long, "", ""},
			{long + "a", "", "at most 40 characters"},
			{"bank.v2", "", "lower-case letters, digits and hyphens"},
			{"1bank", "", "begins with a letter"},
			{"bank-primary", "", "cannot end with -primary"},
			{"strategy", "upgradeStrategy: Maybe", `supported values: "Supervised", "Unsupervised"`},
			{"policy", "deletionPolicy: Recycle", `supported values: "Retain", "Delete", "DeleteNow"`},
			{"reboot", "afterReboot: Never", `supported values: "Keepers", "SealedResume", "People"`},
			{"days", "certificateDays: 366", "should be less than or equal to 365"},
			{"store", "backup: {uri: 'store:offsite', every: 24h, keep: 7}", ""},
			{"bucket", "backup: {uri: 's3://bucket/prefix?endpoint=minio:9000', credentials: {name: keys}, continuous: true}", ""},
			{"default", "backup: {every: 1h30m}", ""},
			{"often", "backup: {every: 30s}", "use a minute (1m) or more"},
			{"never", "backup: {every: daily}", "should match"},
			{"file", "backup: {uri: 'file:///backups'}", "use s3://BUCKET/PREFIX or store:NAME"},
			{"keys", "backup: {uri: 's3://key:secret@bucket'}", "put them into a Secret, and name it in credentials"},
			{"query", "backup: {uri: 's3://bucket?credentials=other%2Fkeys'}", "name the Secret in the field credentials"},
			{"lonely", "backup: {uri: 'store:offsite', credentials: {name: keys}}", "credentials are for addresses that begin with s3://"},
			{"member", "members: [{certificate: PEM, data: {department: audit, n: 1}}, {certificate: PEM2, data: text}]", ""},
			{"nobody", "members: [{data: {}}]", "certificate: Required value"},
			{"audit", "kind: ledger, ledger: {type: Public, users: [{role: Reader, certificate: PEM}]}", ""},
			{"queue", "kind: queue", `supported values: "ledger"`},
			{"kindless", "ledger: {type: Public}", "set kind to ledger"},
			{"mixed", "kind: ledger, application: sample", "a ledger runs no other application"},
			{"anybody", "kind: ledger, ledger: {users: [{role: Reader}]}", "either by certificate"},
			{"tenantless", "kind: ledger, ledger: {users: [{role: Reader, principalID: a0000000-0000-0000-0000-000000000000}]}", "principalID and tenantID"},
			{"careless", "kind: ledger, ledger: {users: [{role: Reader, certificate: BEGIN PRIVATE KEY}]}", "use the certificate alone"},
			{"restored", "restoreFrom: {backup: monday}", ""},
			{"copied", "restoreFrom: {target: {uri: 'store:offsite'}, share: bank-1}", ""},
			{"retained", "restoreFrom: {retained: old}", ""},
			{"both", "restoreFrom: {backup: monday, share: bank-1}", "name one of backup"},
			{"all", "restoreFrom: {backup: monday, share: bank-1, retained: old}", "name one of backup"},
			{"neither", "restoreFrom: {}", "name one of backup"},
			{"nameless", "restoreFrom: {retained: ''}", "at least 1 chars long"},
			{"elsewhere", "restoreFrom: {retained: old, target: {uri: 'store:offsite'}}", "the disks of a deleted network have no address"},
		},
		"Backup":          {{"monday", "network: bank", ""}, {"tuesday", "", "spec.network: Required value"}},
		"ScheduledBackup": {{"nightly", "network: bank, schedule: '0 3 * * *', keep: 7", ""}, {"negative", "network: bank, schedule: '0 3 * * *', keep: -1", "should be greater than or equal to 0"}, {long + "-123456789-1", "network: bank, schedule: '0 3 * * *'", "at most 50 characters"}},
		"Operation":       {{"renewal", "network: bank, kind: renew", ""}, {"dance", "network: bank, kind: dance", `supported values: "create"`}},
		"Release": {
			{"r1", "image: synod-node, hostData: " + strings.Repeat("a1", 32), ""},
			{"r2", "image: synod-node, hostData: abc", "should match"},
			{"r3", "initdata: x, image: synod-node, hostData: " + strings.Repeat("a1", 32), "NAME@sha256:DIGEST"},
			{"r4", "initdata: x, " + pinned, ""},
			{"r5", "initdata: " + strings.Repeat("x", 65537) + ", " + pinned, "Too long"},
		},
	} {
		namespace := apiserver.Namespace(t, c)
		for _, one := range changes {
			o := object(t, kind, namespace, one.name, one.spec)
			if kind == "Release" {
				o.SetNamespace("")
			}
			check(t, fmt.Sprintf("%s %s", kind, one.name), c.Create(t.Context(), o), one.refused)
		}
	}
}

// TestForbiddenChangesAreRefused writes resources a second time. The first spec is that of the name "".
func TestForbiddenChangesAreRefused(t *testing.T) {
	c := newClient(t)
	const constitution = "constitution: 'export function resolve() {}', members: [{certificate: PEM}], storage: {size: 1Gi}, nodes: 3"
	const users = "kind: ledger, ledger: {users: [{role: Reader, certificate: PEM}]}"
	served := map[string]any{"serviceFingerprint": "00"}
	sealed := map[string]any{"serviceFingerprint": "00", "reboot": map[string]any{"outcome": "SealedResume"}}
	for _, test := range []struct {
		kind    string
		before  string
		status  map[string]any
		changes []change
	}{
		{"Network", constitution, nil, []change{ // its creation has failed: everything can be corrected
			{"constitution", strings.ReplaceAll(constitution, "{}'", "{ }'"), ""},
			{"members", strings.ReplaceAll(constitution, "PEM", "other"), ""},
		}},
		{"Network", constitution, served, []change{
			{"nodes", strings.ReplaceAll(constitution, "nodes: 3", "nodes: 5"), ""},
			{"constitution", strings.ReplaceAll(constitution, "{}'", "{ }'"), "set_constitution"},
			{"no constitution", "members: [{certificate: PEM}], storage: {size: 1Gi}", "set_constitution"},
			{"members", strings.ReplaceAll(constitution, "PEM", "other"), "set_member, remove_member"},
			{"a member more", strings.ReplaceAll(constitution, "{certificate: PEM}", "{certificate: PEM}, {certificate: other}"), "set_member, remove_member"},
			{"larger disks", strings.ReplaceAll(constitution, "1Gi", "2Gi"), ""},
			{"smaller disks", strings.ReplaceAll(constitution, "1Gi", "1023Mi"), "disks cannot shrink"},
			{"restore", constitution + ", restoreFrom: {backup: monday}", "create an Operation of the kind restore"},
		}},
		{"Network", "restoreFrom: {target: {uri: 'store:a'}, share: one}", nil, []change{
			{"accepts erased data", "restoreFrom: {target: {uri: 'store:a'}, share: one, acceptErased: true}", ""},
			{"another backup", "restoreFrom: {target: {uri: 'store:a'}, share: two}", "create an Operation of the kind restore"},
			{"another store", "restoreFrom: {share: one}", "create an Operation of the kind restore"},
			{"disks", "restoreFrom: {retained: one}", "create an Operation of the kind restore"},
		}},
		{"Network", "nodes: 3", served, []change{ // the operator leaves out empty values, and the user applies the file again
			{"empty values", "constitution: '', members: []", ""},
			{"a constitution", "constitution: x", "set_constitution"},
			{"a member", "members: [{certificate: PEM}]", "set_member"},
		}},
		{"Network", "members: [{certificate: PEM, encryptionKey: PEM}]", nil, []change{
			{"another encryption key", "members: [{certificate: PEM, encryptionKey: other}]", ""},
			{"no encryption key", "members: [{certificate: PEM, encryptionKey: ''}]", "allowOperatorShare"},
			{"no members", "nodes: 3", "allowOperatorShare"},
			{"the operator's share by choice", "allowOperatorShare: true", ""},
		}},
		{"Network", "nodes: 3", nil, []change{{"sealing in time", "afterReboot: SealedResume", ""}}},
		{"Network", "nodes: 3", served, []change{{"keepers", "afterReboot: Keepers", ""}, {"sealing without a vote", "afterReboot: SealedResume", "set_sealed_resume"}}},
		{"Network", "nodes: 3", sealed, []change{{"sealing after a vote", "afterReboot: SealedResume", ""}, {"no choice", "nodes: 5", ""}}},
		{"Network", "afterReboot: SealedResume", sealed, []change{{"people without a vote", "afterReboot: People", "set_sealed_resume"}}},
		{"Network", "storage: {size: 1073741824}", nil, []change{{"the same size", "storage: {size: 1Gi}", ""}, {"fewer bytes", "storage: {size: 1000}", "disks cannot shrink"}}},
		{"Network", "nodes: 3", nil, []change{{"a kind", "kind: ledger", "the kind of a network never changes"}}},
		{"Network", "curve: secp256r1", nil, []change{
			{"the same curve", "curve: secp256r1, nodes: 5", ""},
			{"another curve", "curve: secp384r1", "the curve of a network never changes"},
			{"an earlier operator drops the curve", "nodes: 3", ""},
		}},
		{"Network", "nodes: 3", map[string]any{"curve": "secp256r1"}, []change{
			{"the service's curve", "curve: secp256r1", ""},
			{"not the service's curve", "curve: secp384r1", "the curve of a network never changes"},
		}},
		{"Network", "kind: ledger", nil, []change{
			{"no kind", "nodes: 3", "the kind of a network never changes"},
			{"the same type", "kind: ledger, ledger: {type: Private}", ""},
			{"another type", "kind: ledger, ledger: {type: Public}", "the type of a ledger never changes"},
			{"users in time", users, ""},
		}},
		{"Network", "kind: ledger", served, []change{{"empty users", "kind: ledger, ledger: {users: []}", ""}, {"late users", users, "set_ledger_user"}}},
		{"Network", users, served, []change{
			{"a larger ledger", users + ", nodes: 5", ""},
			{"another role", strings.ReplaceAll(users, "Reader", "Administrator"), "set_ledger_user"},
			{"no users", "kind: ledger", "set_ledger_user"},
		}},
		{"Release", pinned + ", ledger: {" + pinned + "}", nil, []change{
			{"current with a ledger", pinned + ", current: true, ledger: {" + pinned + "}", ""},
			{"another ledger", pinned + ", ledger: {" + strings.ReplaceAll(pinned, "a@", "b@") + "}", "a release never changes"},
			{"no ledger", pinned, "a release never changes"},
		}},
		{"Backup", "network: bank", nil, []change{{"network", "network: other", "create another one"}, {"target", "network: bank, target: {uri: 'store:offsite'}", "create another one"}}},
		{"ScheduledBackup", "network: bank, schedule: '0 3 * * *'", nil, []change{{"schedule", "network: bank, schedule: '0 4 * * *', suspend: true", ""}}},
		{"Operation", "network: bank, kind: renew", nil, []change{{"kind", "network: bank, kind: backup", "cancel it (spec.cancel)"}, {"cancel", "network: bank, kind: renew, cancel: true", ""}}},
		{"Operation", "network: bank, kind: renew, cancel: true", nil, []change{{"continue", "network: bank, kind: renew", "cannot be continued"}}},
		{"Release", "initdata: x, " + pinned, nil, []change{
			{"current", "current: true, initdata: x, " + pinned, ""},
			{"other initdata", "initdata: z, " + pinned, "the initdata of a release never changes"},
			{"no initdata", pinned, "the initdata of a release never changes"},
		}},
		{"Release", pinned, nil, []change{{"late initdata", "initdata: x, " + pinned, "the initdata of a release never changes"}}},
		{"Release", "image: a, hostData: " + strings.Repeat("a0", 32), nil, []change{
			{"current", "current: true, image: a, hostData: " + strings.Repeat("a0", 32), ""}, {"image", "image: b, hostData: " + strings.Repeat("a0", 32), "a release never changes"},
		}},
	} {
		for i, one := range test.changes {
			o := object(t, test.kind, apiserver.Namespace(t, c), fmt.Sprint("bank", i), test.before)
			if test.kind == "Release" {
				o.SetName(o.GetNamespace()) // releases of all rows share the cluster
				o.SetNamespace("")
			}
			if err := c.Create(t.Context(), o); err != nil {
				t.Fatal(err)
			}
			if test.status != nil {
				o.Object["status"] = test.status
				if err := c.Status().Update(t.Context(), o); err != nil {
					t.Fatal(err)
				}
			}
			next := object(t, test.kind, o.GetNamespace(), o.GetName(), one.spec)
			next.SetResourceVersion(o.GetResourceVersion())
			check(t, test.kind+": "+one.name, c.Update(t.Context(), next), one.refused)
		}
	}
}
