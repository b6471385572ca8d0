package managedcmd

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

func TestOnlyAGivenTimeoutEndsTheWaitForWorkThatAdvances(t *testing.T) {
	for given, want := range map[string]time.Duration{"": time.Hour + defaultTimeout, "10m": defaultTimeout} {
		synctest.Test(t, func(t *testing.T) {
			env, c := &command.Env{Stderr: io.Discard, Getenv: func(string) string { return "" }}, &cobra.Command{}
			n := newControl(env, c)
			if given != "" {
				if err := c.Flags().Set("timeout", given); err != nil {
					t.Fatal(err)
				}
			}
			began, reports := time.Now(), 0
			ctx, cancel := n.limit(progress.Listen(t.Context(), func(progress.Status) { reports++ }))
			defer cancel()
			see := stepPrinter(ctx, env)
			for ctx.Err() == nil && time.Since(began) < 2*time.Hour {
				done := int64(min(time.Since(began), time.Hour) / time.Minute)
				see(&armclient.Operation{Steps: []armclient.Step{{Name: "Wait: Joining", Progress: &model.Progress{Done: done, Total: 100}}}})
				<-time.After(time.Minute)
				synctest.Wait()
			}
			if took := time.Since(began); took != want || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) || reports != min(int(want/time.Minute), 61) {
				t.Errorf("--timeout %q: %v after %v and %d reports, want the deadline after %v", given, context.Cause(ctx), took, reports, want)
			}
		})
	}
}
