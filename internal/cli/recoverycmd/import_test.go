package recoverycmd

import (
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
)

// The portal's seen.test.ts compares what a browser exports with this file.
func TestCommandLineImportsThePortalsFile(t *testing.T) {
	file := testkit.Repo("portal", "src", "trust", "testdata", "service_file.txt")
	home := t.TempDir()
	var out strings.Builder
	env := &command.Env{Stdout: &out, Stderr: io.Discard, Getenv: func(name string) string { return map[string]string{"XDG_STATE_HOME": home}[name] }}
	c := newRecoveryImport(env)
	c.SetArgs([]string{file})
	testkit.NoError(t, c.ExecuteContext(t.Context()))

	key := testkit.Must(state.ReadImport(file)).Key
	promises.Whole(t, file, testkit.Must(os.ReadFile(file)), testkit.Must(state.ReadImport(env.State().ServiceFile(key))))
	seen := testkit.Must(env.State().Seen(key))
	bans := recovery.Names(seen.Baseline.InForce())
	if !slices.Equal(bans, []string{"4.50"}) || len(seen.Votes) != 1 || seen.Anchor == nil || seen.JoinPolicyOutdated {
		t.Errorf("got %+v and %q, want the browser's ban, vote, anchor and join policy", seen, &out)
	}
}
