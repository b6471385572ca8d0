package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/consortium/charter"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
	"synod/operator/internal/founded"
)

func TestMain(m *testing.M) { apiserver.Main(m) }

func foundersManifest(t *testing.T) (text, encryptionKey string) {
	t.Helper()
	_, key, err := identity.NewEncryptionKey()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf(`# a comment
---
apiVersion: managed.synod/v1alpha1
kind: Network
metadata: {name: bank}
spec:
  application: sample
  members:
    - {certificate: %q, encryptionKey: %q, data: {identifier: ann}}
`, testkit.Must(identity.NewMember("ann", "", time.Now())).CertPEM, key), key
}

// dropsMembers is a cluster that stores and returns another network than it was sent.
type dropsMembers struct{ client.Client }

func (c dropsMembers) Create(ctx context.Context, o client.Object, options ...client.CreateOption) error {
	if u, ok := o.(*unstructured.Unstructured); ok {
		unstructured.RemoveNestedField(u.Object, "spec", "members")
	}
	return c.Client.Create(ctx, o, options...)
}

func TestTheCharterComesFromTheManifestAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	p := newPlugin(t)
	p.client = dropsMembers{p.client}
	text, key := foundersManifest(t)
	p.input = text + "---\n{apiVersion: managed.synod/v1alpha1, kind: Backup, metadata: {name: first}}\n"
	code, out, errs := p.run("create", "-f", "-")
	if code != 0 || !strings.HasPrefix(out, "backup.managed.synod/first created\nnetwork.managed.synod/bank created\n") {
		t.Fatalf("got exit code %d:\n%s%swant both resources", code, out, errs)
	}
	if !strings.Contains(out, "After a reboot: people (manual recovery, the default)") {
		t.Errorf("got %s, want what the default means", out)
	}
	saved := testkit.Must(os.ReadFile("bank-charter.json"))
	c := testkit.Must(charter.Parse(saved))
	if len(c.Members) != 1 || c.Members[0].EncryptionKey != key || c.Members[0].Name != "ann" || c.Operator.Share || c.Application.Name != "sample" {
		t.Errorf("got %s, want the manifest's member and application", saved)
	}
	if code, _, errs := p.run("charter", "-f", "-", "--charter-out", "again.json"); code != 0 {
		t.Fatal(errs)
	}
	p.input = strings.Replace(p.input, "sample", "none", 1)
	if code, out, errs := p.run("create", "-f", "-"); code != exitRefused || !strings.Contains(out, "first exists") {
		t.Errorf("for an existing network, got exit code %d:\n%s%s", code, out, errs)
	}
	if string(testkit.Must(os.ReadFile("bank-charter.json"))) != string(testkit.Must(os.ReadFile("again.json"))) {
		t.Error("the refused request has replaced the charter, or the two commands write different ones")
	}
}

func TestAManifestWithoutACharterCreatesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	text, _ := foundersManifest(t)
	for want, manifest := range map[string]string{
		"spec.members[0].encryptionkey": strings.Replace(text, "encryptionKey", "encryptionkey", 1),
		"comes from a cluster":          strings.Replace(text, "name: bank", "name: bank, uid: a", 1),
		"metadata.name":                 strings.Replace(text, "name: bank", "name: a/b", 1),
		"members[0].certificate":        strings.Replace(text, "BEGIN CERTIFICATE", "", 1),
		"is_operator":                   strings.Replace(text, "identifier", "is_operator", 1),
		"restoreFrom keeps":             text + "  restoreFrom: {}\n",
		"spec.afterReboot":              text + "  afterReboot: sealed-resume\n",
		"spec.allowOperatorShare":       regexp.MustCompile(`encryptionKey: ".*", `).ReplaceAllString(text, ""),
		"already set":                   text + "  members: []\n",
		"several networks":              text + text,
		"has no resource":               "",
	} {
		p := newPlugin(t)
		p.input = manifest
		code, _, errs := p.run("create", "-f", "-")
		var made v1alpha1.NetworkList
		if err := p.client.List(t.Context(), &made); err != nil {
			t.Fatal(err)
		}
		if code != exitFailed || !strings.Contains(errs, want) || len(made.Items)+len(testkit.Must(os.ReadDir("."))) > 0 {
			t.Errorf("got exit code %d, %d networks and %q, want only an error with %q", code, len(made.Items), errs, want)
		}
	}
}

// A founding statement has a digest of the members' bytes, and an API server adds defaults and spells JSON anew.
func TestTheOperatorReadsWhatTheCharterSays(t *testing.T) {
	p := newPlugin(t)
	p.client = testkit.Must(client.New(apiserver.Start(t), client.Options{Scheme: p.client.Scheme()}))
	t.Chdir(t.TempDir())
	text, _ := foundersManifest(t)
	text = strings.Replace(text, "identifier: ann", `weight: 1.0, identifier: ann, group: "R&D <é>", deputy: null, id: 9007199254740993`, 1)
	text += "---\n{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: without-a-namespace}}\n"
	for name, application := range map[string]string{"bank": "application: sample", "book": "kind: ledger\n  afterReboot: SealedResume"} {
		p.input = strings.NewReplacer("name: bank", "name: "+name, "application: sample", application).Replace(text)
		if code, _, errs := p.run("create", "-f", "-"); code != 0 {
			t.Fatal(errs)
		}
		var stored v1alpha1.Network
		if err := p.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, &stored); err != nil {
			t.Fatal(err)
		}
		input := testkit.Must(provision.FoundersInput(founded.Desired(&stored.Spec), provision.Entra{}))
		got := testkit.Must(testkit.Must(charter.FromNetwork(input, stored.Spec.Application, charter.Options{Name: name})).Encode())
		if want := testkit.Must(os.ReadFile(charterFile(name))); string(got) != string(want) {
			t.Errorf("the operator would found\n%sbut the charter is\n%s", got, want)
		}
	}
}
