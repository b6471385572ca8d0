//go:build e2e

package managed

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/script/bundle"
)

// deployJob returns the action that deploys a job with this step. GET /app/ticks counts its rows.
func deployJob(t *testing.T, step string) client.Action {
	t.Helper()
	const manifest = `{"endpoints": {"/ticks": {"get": {"js_module": "main.js", "js_function": "count",
		"mode": "readonly", "forwarding_required": "always", "authn_policies": ["no_auth"], "openapi": {}}}}}`
	source := `import { job, table } from "synod:db";
		const ticks = table("ticks", { key: (t) => [t.n] });
		export const count = () => ({ body: String(ticks.size) });
		export const tick = job({ every: "200ms" }, () => { ` + step + ` });`
	dir := t.TempDir()
	testkit.NoError(t, os.Mkdir(filepath.Join(dir, "src"), 0o700))
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "app.json"), []byte(manifest), 0o600))
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "src", "main.js"), []byte(source), 0o600))
	text := testkit.Must(testkit.Must(bundle.Build(dir)).Bundle.Encode())
	return client.Action{Name: "set_js_app", Args: map[string]any{"bundle": json.RawMessage(text)}}
}

func TestJobsRunAfterARestartAnElectionAndAPause(t *testing.T) {
	tier.Search(t, "make long") // CI has the unit tests of internal/script/jobs, and the script app_jobs
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), 3*time.Minute)
	w.user("net1", m).activate()
	advances := func(when string) {
		t.Helper()
		c := w.client("net1")
		defer c.Close()
		counts := map[int]bool{}
		w.eventually(time.Minute, "the job runs after "+when, func() bool {
			var count int
			_, err := c.Get(t.Context(), "/app/ticks", &count)
			if err == nil {
				counts[count] = true
			}
			return len(counts) > 2 // one step may have been under way
		}, func() any { return counts })
	}
	w.vote(w.client("net1"), deployJob(t, "ticks.insert({ n: ticks.size });"), m)
	advances("a deployment")
	w.stop()
	w.start()
	advances("a restart of the server")
	w.signal("net1", primary(t, w.whole("net1", 3, time.Minute)), syscall.SIGKILL)
	advances("an election")
	for _, state := range []string{model.RunningPaused, model.RunningActive} {
		w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.RunningState = state }), 3*time.Minute)
	}
	advances("a pause")
}

// failJob is a scenario of TestRealFaultsFireEachAlert.
func failJob(t *testing.T) *watched {
	m := newMember(t, false)
	x := newWorld(t).watch(desired(1, m), nil)
	x.user("net1", m).activate()
	c := x.client("net1")
	x.turn(func() { x.vote(c, deployJob(t, `throw new Error("a private row");`), m) }, "SynodJobFailing")
	n := x.network("net1")
	if got := n.Condition(model.ConditionJobsFailing).Message; !strings.Contains(got, "the job tick") || strings.Contains(got, "private") {
		t.Errorf("got %q, want the job's name without its exception", got)
	}
	x.vote(c, deployJob(t, ""), m)
	x.quiet("SynodJobFailing")
	return x
}
