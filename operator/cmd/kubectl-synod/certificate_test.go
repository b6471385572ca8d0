package main

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func TestCreateWaitsForTheCertificate(t *testing.T) {
	manifest, _ := foundersManifest(t)
	certificate := testkit.Must(identity.NewMember("service", "", time.Now())).CertPEM
	creating := func(c metav1.Condition) v1alpha1.NetworkStatus {
		return v1alpha1.NetworkStatus{State: model.StateCreating, Conditions: []metav1.Condition{c}}
	}
	stalled := creating(metav1.Condition{Type: model.ConditionStalled, Message: "exceeded quota"})
	for name, tt := range map[string]struct {
		end  v1alpha1.NetworkStatus
		code int
		file string
	}{
		"the nodes run":                {v1alpha1.NetworkStatus{State: model.RunningActive}, 0, certificate},
		"an earlier one has left data": {creating(metav1.Condition{Type: "Ready", Reason: v1alpha1.ReasonEarlierData}), exitFailed, "earlier"},
		"it fails":                     {v1alpha1.NetworkStatus{State: model.StateFailed}, exitFailed, "earlier"},
		"it finds a disk":              {creating(metav1.Condition{Type: model.ConditionAvailable, Reason: model.ReasonDisksFound}), exitFailed, "earlier"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			testkit.NoError(t, os.WriteFile("cert.pem", []byte("earlier"), 0o600))
			synctest.Test(t, func(t *testing.T) {
				p := newPlugin(t)
				p.input = manifest
				statuses := []v1alpha1.NetworkStatus{{}, stalled, stalled, tt.end}
				p.responses.Get = func(_ context.Context, _ client.WithWatch, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
					switch o := o.(type) {
					case *v1alpha1.Network:
						o.Status, statuses = statuses[0], statuses[1:]
					case *corev1.ConfigMap:
						o.Data = map[string]string{"service_cert.pem": certificate}
					}
					return nil
				}
				code, _, errs := p.run("create", "-f", "-", "--service-cert-out", "cert.pem")
				if code != tt.code || len(statuses) > 0 || strings.Count(errs, "exceeded quota") != 1 {
					t.Errorf("got exit code %d with %d statuses left:\n%swant %d at the last one, and the cause of the delay once", code, len(statuses), errs, tt.code)
				}
				if got := string(testkit.Must(os.ReadFile("cert.pem"))); got != tt.file {
					t.Errorf("the file has %q, want %q", got, tt.file)
				}
			})
		})
	}
}
