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
				time.Sleep(time.Minute)
				synctest.Wait()
			}
			if took := time.Since(began); took != want || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) || reports != min(int(want/time.Minute), 61) {
				t.Errorf("--timeout %q: %v after %v and %d reports, want the deadline after %v", given, context.Cause(ctx), took, reports, want)
			}
		})
	}
}

func TestNetworkWaitLastsWhileWorkAdvances(t *testing.T) {
	const works = 99 * time.Minute
	for _, kind := range []string{model.KindRestore, "healing", model.KindBackup} {
		synctest.Test(t, func(t *testing.T) {
			n := newControl(&command.Env{Getenv: func(string) string { return "" }}, &cobra.Command{})
			n.timeout = time.Hour
			ctx, cancel := n.limit(t.Context())
			defer cancel()
			began, work := time.Now(), workSeen{}
			for minute := int64(0); ctx.Err() == nil && minute < 1000; minute++ {
				p := model.ProgressOf(progress.Status{Step: "fetching", Done: minute % 100, Total: 100}) // then it begins again
				props, ops := &networkProperties{}, []operationResource{{Kind: kind, Steps: []model.OperationStep{{Progress: p}}}}
				if kind == "healing" {
					props.Nodes, ops = []model.NodeStatus{{Reason: p.Text}}, nil
				}
				if work.advanced(props, ops) {
					advanced(ctx)
				}
				time.Sleep(time.Minute)
				synctest.Wait()
			}
			want := works + time.Hour
			if kind == model.KindBackup {
				want = time.Hour
			}
			if took := time.Since(began); took != want {
				t.Errorf("%s: ended after %v, want %v", kind, took, want)
			}
		})
	}
}
