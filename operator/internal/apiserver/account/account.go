// Package account lets tests act with the rights that the Helm chart gives to a component. A right that is
// missing in the chart then fails a test.
package account

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"synod/operator/internal/apiserver"
	"synod/operator/internal/chart"
)

// Namespace is the namespace of the operator.
const Namespace = "synod"

// Use returns the configuration of a client with the rights of a component: operator or api. values are
// those of the chart.
func Use(t testing.TB, config *rest.Config, component string, values map[string]any) *rest.Config {
	t.Helper()
	files, err := chart.Read(filepath.Join(apiserver.Module(t), "chart"))
	if err != nil {
		t.Fatal(err)
	}
	objects, err := files.Render("synod", Namespace, values)
	if err != nil {
		t.Fatal(err)
	}
	all, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	apiserver.MakeNamespace(t, all, Namespace)
	for _, text := range objects {
		o := new(unstructured.Unstructured)
		if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
			t.Fatal(err)
		}
		if o.GroupVersionKind().Group != rbacv1.GroupName || !strings.HasPrefix(o.GetName(), "synod-"+component) {
			continue
		}
		if err := all.Create(t.Context(), o); err != nil && !apierrors.IsAlreadyExists(err) {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := client.IgnoreNotFound(all.Delete(context.Background(), o)); err != nil {
				t.Error(err)
			}
		})
	}
	limited := rest.CopyConfig(config)
	limited.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:" + Namespace + ":synod-" + component, Groups: []string{"system:serviceaccounts", "system:authenticated"}}
	return limited
}
