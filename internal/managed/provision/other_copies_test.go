package provision

import (
	"context"
	"errors"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// retainingDriver has disks that KeptDisks does not name.
type retainingDriver struct {
	*fakeDriver
	has bool
	err error
}

func (d retainingDriver) Retained(context.Context, string, string) (driver.RetainedDisk, error) {
	return driver.RetainedDisk{}, driver.ErrNoLedger
}

func (d retainingDriver) HasOtherCopies(context.Context, string) (bool, error) { return d.has, d.err }

func TestOtherCopiesBlockTheErasure(t *testing.T) {
	for _, d := range []retainingDriver{{}, {has: true}, {err: errors.New("no list")}} {
		d.fakeDriver = &fakeDriver{}
		w := &worker{m: &Manager{o: Options{Driver: d}}}
		o := &plan.Observed{Retention: &model.Retention{Horizon: 9}}
		err := w.observeErasure(t.Context(), o)
		if !errors.Is(err, d.err) || o.HasOldDisks != (d.has || d.err != nil) {
			t.Errorf("%+v: got old disks: %t, and %v", d, o.HasOldDisks, err)
		}
	}
}
