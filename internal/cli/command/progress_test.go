package command

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/progress"
)

func TestProgressAppearsAfterTwoSeconds(t *testing.T) {
	const first, second = "copying: 50 % of 4.0 MB, about 2s left", "copying: 75 % of 4.0 MB, about 1s left"
	for terminal, want := range map[bool]string{
		false: first + "\ndone\n",
		true:  "\r\x1b[K\x1b[?7l" + first + "\x1b[?7h\r\x1b[K\x1b[?7l" + second + "\x1b[?7h\r\x1b[Kdone\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			var screen strings.Builder
			env := &Env{Stdout: &screen, Stderr: &screen}
			ctx, end := showProgress(t.Context(), env, terminal)
			env.EscapeStreams()
			m := progress.Begin(ctx, "copying", 4e6)
			for range 3 {
				time.Sleep(time.Second)
				m.Add(1e6)
			}
			fmt.Fprintln(env.Stdout, "done")
			if end(); screen.String() != want {
				t.Errorf("got %q, want %q", screen.String(), want)
			}
		})
	}
}
