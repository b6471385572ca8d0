package resources

import (
	"encoding/json"
	"log/slog"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"synod/internal/lab/promises"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

func released(t *testing.T, version string) (*runtime.Scheme, []client.Object) {
	t.Helper()
	scheme, builder := runtime.NewScheme(), runtime.NewSchemeBuilder(clientscheme.AddToScheme, v1alpha1.AddToScheme)
	if err := builder.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	return scheme, apiserver.Released(t, version, scheme)
}

// TestPromisedObjects reads the networks of each release, with their status, operations and keys.
func TestPromisedObjects(t *testing.T) {
	for _, version := range promises.Since("0.2.0") {
		t.Run(version, func(t *testing.T) {
			scheme, objects := released(t, version)
			for _, o := range objects {
				wantRecords(t, o)
			}
			c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithIndex(&v1alpha1.Operation{}, indexID, func(o client.Object) []string {
				return []string{operationID(o.(*v1alpha1.Operation))} //nolint:forcetypeassert // the index is for operations
			}).Build()
			s := &Store{client: c, direct: c, log: slog.New(slog.DiscardHandler), now: time.Now, reported: map[types.UID]reported{}, keys: map[string]keys{}}
			id := model.NetworkID{Subscription: model.DefaultSubscription, Group: "money", Name: "bank"}

			bank, op, err := s.NetworkAndOperation(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			if d := bank.Desired; d.NodeCount != 5 || d.Readers != 1 || d.AppSourceURI != model.AppSample || len(d.Members) != 1 || !d.DeleteProtection {
				t.Errorf("got %+v, want a protected sample with 5 nodes, a reader and a member", d)
			}
			if got := bank.Status; got.ServiceCertificate == "" || len(got.PreviousIdentities) != 1 || len(got.Nodes) != 1 || got.NextOrdinal != 2 {
				t.Errorf("got %+v, want two identities, one node and the next ordinal 2", got)
			}
			if op == nil || op.Kind != model.KindUpdate || op.Ended() {
				t.Errorf("got %+v, want an update that runs", op)
			}
			if got, err := s.OpenIncident(t.Context(), id); err != nil || got == nil || len(got.Nodes) != 1 {
				t.Errorf("got %+v, %v, want an open incident with a lost node", got, err)
			}

			id.Name = "shop"
			shop, err := s.Network(t.Context(), id)
			if err != nil || shop.ID.Name != "Shop" || shop.Tags["dept"] != "finance" || shop.Location != "westeurope" || shop.CreatedBy != "ann" || shop.Desired.Backup.Every != time.Hour {
				t.Fatalf("got %+v, %v, want Shop of ann in westeurope, with a tag and hourly backups", shop, err)
			}
			_, name := SplitAddress(shop.Desired.Backup.Target)
			keys, err := s.Keys(name.String())
			if err != nil || keys.Access != "access" || keys.Secret != "secret" {
				t.Errorf("got the keys %q and %q, %v, want access and secret", keys.Access, keys.Secret, err)
			}
		})
	}
}

// wantRecords checks that the operator's own JSON in an object is read without a loss.
func wantRecords(t *testing.T, o client.Object) {
	t.Helper()
	whole := func(what string, stored []byte, into any) {
		t.Helper()
		if err := json.Unmarshal(stored, into); err != nil {
			t.Fatalf("%s of %s: %v", what, o.GetName(), err)
		}
		promises.Whole(t, what+" of "+o.GetName(), stored, into)
	}
	switch o := o.(type) {
	case *v1alpha1.Network:
		whole("status", recordText(o), new(record))
		whole("handled state", []byte(o.Annotations[v1alpha1.AnnotationHandled]), new(model.Desired))
		if o.Name == "bank" {
			whole("running operation", []byte(o.Annotations[v1alpha1.AnnotationOperation]), new(claim))
			whole("incident", o.Status.Incidents[0].Record.Raw, new(model.Incident))
		}
	case *v1alpha1.Operation:
		if o.Status.Record != nil {
			whole("status", o.Status.Record.Raw, new(operationRecord))
		} else {
			whole("first record", []byte(o.Annotations[v1alpha1.AnnotationRecord]), new(operationRecord))
		}
	}
}

// TestPromisedObjectsAreValid has an API server apply today's limits and rules to each release's
// resources.
func TestPromisedObjectsAreValid(t *testing.T) {
	for _, version := range promises.Since("0.2.0") {
		scheme, objects := released(t, version)
		kubectl := newKubectl(t, apiserver.Start(t), scheme)
		namespace := apiserver.Namespace(t, kubectl)
		for _, o := range objects {
			if kind := o.GetObjectKind().GroupVersionKind(); kind.Group == v1alpha1.Group {
				o.SetNamespace(namespace)
				o.SetResourceVersion("")
				if err := kubectl.Create(t.Context(), o, client.DryRunAll, client.FieldValidation("Strict")); err != nil {
					t.Errorf("%s, %s %s: got %v, want no refusal", version, kind.Kind, o.GetName(), err)
				}
			}
		}
	}
}
