package cli

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/provisiontest"
)

func TestListOfHalfAResponseIsNoSuccess(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"member list", "user list", "proposal list", "jwt list", "seat list", "app ci-key list", "trust status", "trust successions --out $DIR/successions.json",
		"network list", "network events bank", "operation list bank", "backup list bank",
		"server tokens list",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int64
			address, certificate := provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.Header().Set("Content-Type", "application/json")
				_, _ = io.WriteString(w, `{"value":[{"name":"first"},{"na`)
			})
			dir := t.TempDir()
			file := filepath.Join(dir, "cert.pem")
			testkit.NoError(t, os.WriteFile(file, []byte(certificate), 0o600))
			variables := map[string]string{
				"XDG_STATE_HOME": dir, "SYNOD_URL": "https://" + address, "SYNOD_SERVICE_CERT": file,
				"SYNOD_SERVER": "https://" + address, "SYNOD_SERVER_CA": file, "SYNOD_TOKEN": "token",
			}
			var out strings.Builder
			env := command.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &out, Getenv: func(name string) string { return variables[name] }}
			code := Run(t.Context(), env, strings.Fields(strings.ReplaceAll(line, "$DIR", dir)))
			if code == command.ExitOK || requests.Load() == 0 {
				t.Errorf("got exit code %d after %d requests, want a refusal of the response\n%s", code, requests.Load(), &out)
			}
		})
	}
}
