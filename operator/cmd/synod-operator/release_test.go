package main

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"synod/operator/api/v1alpha1"
)

func newClient(t *testing.T, failing interceptor.Funcs) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithInterceptorFuncs(failing).Build()
}

func TestRegisterKeepsTheFirstRelease(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	for _, step := range []struct{ image, says string }{
		{"a/synod-node:1", "registered release 1.0.0: a/synod-node:1\n"},
		{"a/synod-node:1", ""}, // the second replica, or a restart
		{"b/synod-node:1", "release 1.0.0 keeps its image a/synod-node:1"},
	} {
		var out bytes.Buffer
		r := &v1alpha1.Release{ObjectMeta: metav1.ObjectMeta{Name: "1.0.0"}, Spec: v1alpha1.ReleaseSpec{Image: step.image, Current: true}}
		if err := register(t.Context(), c, r, &out); err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(out.String(), step.says) || step.says == "" && out.Len() > 0 {
			t.Errorf("%s: printed %q, want %q", step.image, out.String(), step.says)
		}
	}
	var all v1alpha1.ReleaseList
	if err := c.List(t.Context(), &all); err != nil || len(all.Items) != 1 || all.Items[0].Spec.Image != "a/synod-node:1" || !all.Items[0].Spec.Current {
		t.Errorf("got %v (%v), want the first release", all.Items, err)
	}
}

func TestRegisterWithoutResources(t *testing.T) {
	c := newClient(t, interceptor.Funcs{Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
		return &meta.NoKindMatchError{}
	}})
	err := register(t.Context(), c, &v1alpha1.Release{}, &bytes.Buffer{})
	if !meta.IsNoMatchError(err) || !strings.Contains(err.Error(), "install them first") {
		t.Errorf("got %v", err)
	}
}
