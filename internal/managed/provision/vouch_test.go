package provision

import (
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

func TestOperatorVouchesOnlyForItsOwnRecovery(t *testing.T) {
	t.Parallel()
	lost, candidate, other := newServiceCertificate(t), newServiceCertificate(t), newServiceCertificate(t)
	manager := newIdle(t, nil).manager
	for name, tc := range map[string]struct {
		change func(*worker)
		want   bool
	}{
		"its own":                   {func(*worker) {}, true},
		"after an interrupted one":  {func(w *worker) { w.net.Status.VouchedFor = keyOf(other) }, true},
		"it has vouched":            {func(w *worker) { w.net.Status.VouchedFor = keyOf(candidate) }, false},
		"a node names another key":  {func(w *worker) { w.seen.Service.Certificate = other }, false},
		"its node has only joined":  {func(w *worker) { w.seen.Nodes[0].Kind = driver.KindJoin }, false},
		"another service's ledger":  {func(w *worker) { w.seen.Service.Recovers = other }, false},
		"a copy under another name": {func(w *worker) { w.net.Status.Inherited = []string{keyOf(lost)} }, false},
		"a sealed resume":           {func(w *worker) { w.seen.Service.Resumes = true }, false},
		"a copy that has opened": {func(w *worker) {
			w.net.Status.Inherited = []string{keyOf(lost)}
			w.seen.Service.Status, w.seen.Service.Recovers = tables.ServiceOpen, ""
			w.seen.Trust.Succession = &plan.Succession{Begun: true}
		}, false},
	} {
		w := newWorker(manager, model.NetworkID{Name: "bank"})
		w.net.Status.ServiceCertificate = lost
		w.seen = new(provisiontest.Scene("3 Pvtc"))
		w.seen.Nodes[0].ServiceCertificate = candidate
		w.seen.Service = plan.Service{Status: tables.ServiceRecovering, Certificate: candidate, Key: keyOf(candidate), Recovers: lost}
		w.seen.Trust = &plan.Trust{}
		tc.change(w)
		w.seen.MayBeCopy = w.mayBeCopy()
		if w.mustVouch() != tc.want {
			t.Errorf("%s: got %t, want %t", name, !tc.want, tc.want)
		}
	}
}
