package backupjob

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestStallTimeoutRestartsWithProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, touch, cancel := WithStallTimeout(t.Context(), time.Minute)
		defer cancel(nil)
		for range 3 {
			time.Sleep(50 * time.Second)
			touch()
		}
		if ctx.Err() != nil {
			t.Error("it ended though it came further")
		}
		time.Sleep(61 * time.Second)
		if context.Cause(ctx) != errStalled { //nolint:errorlint // the very one
			t.Errorf("got %v, want errStalled", context.Cause(ctx))
		}
	})
}
