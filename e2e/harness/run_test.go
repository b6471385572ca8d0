package harness

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

func TestCommandsKeepTheirOutputsAndExitCode(t *testing.T) {
	t.Setenv("INHERITED", "yes")
	const script = `echo "$GIVEN$INHERITED"; echo err >&2; exit 3`
	r := In(t.TempDir()).WithEnv([]string{"GIVEN=out"})
	if stdout, stderr, code := r.Try(t, "sh", "-c", script); stdout != "out\n" || stderr != "err\n" || code != 3 {
		t.Errorf("got %q, %q and exit code %d, want out, err and 3", stdout, stderr, code)
	}
	if out, code := r.TryCombined(t, "sh", "-c", script); out != "out\nerr\n" || code != 3 {
		t.Errorf("got %q and exit code %d, want both lines and 3", out, code)
	}
}

func TestTimeoutEndsACommand(t *testing.T) {
	r := Runner{Timeout: time.Millisecond}
	if _, code := r.TryCombined(t, "sleep", "600"); code != -1 {
		t.Errorf("got exit code %d, want -1", code)
	}
}

func TestProgramThatIgnoresItsSignalEndsWithItsTest(t *testing.T) {
	var pid int
	t.Run("start", func(t *testing.T) {
		p := Runner{StopTimeout: time.Millisecond}.Start(t, syscall.SIGTERM, "sh", "-c", `trap '' TERM; echo ready; exec sleep 600`)
		pid = p.PID()
		testkit.Eventually(t, time.Minute, "the program's output", func() bool { return strings.Contains(p.Output(t), "ready") })
	})
	if err := syscall.Kill(pid, 0); err == nil {
		t.Error("the program still runs")
	}
}
