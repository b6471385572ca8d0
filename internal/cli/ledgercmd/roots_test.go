package ledgercmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
)

type vector struct {
	Name, Kind, Verdict             string
	Service                         string `json:"service_certificate"`
	Endorsements                    []string
	Root, Older, Newer, Proof, Fork json.RawMessage
}

func vectors(t *testing.T) map[string]vector {
	t.Helper()
	var file struct{ Cases []vector }
	b, err := os.ReadFile("../../../receipt/testdata/clients/vectors.json")
	if err := errors.Join(err, json.Unmarshal(b, &file)); err != nil {
		t.Fatal(err)
	}
	byName := map[string]vector{}
	for _, v := range file.Cases {
		byName[v.Name] = v
	}
	return byName
}

func saved(t *testing.T, format string, a ...any) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, fmt.Appendf(nil, format, a...), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func runReceipt(t *testing.T, certificates string, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	c := NewReceipt(&command.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetArgs(append(args, "--service-cert", saved(t, "%s", certificates)))
	err := c.ExecuteContext(t.Context())
	return out.String(), err
}

func TestRootsAndForksGetTheVerdictsOfTheVectors(t *testing.T) {
	for name, v := range vectors(t) {
		var args []string
		switch {
		case v.Kind == "root" && v.Endorsements == nil:
			args = []string{"verify-root", saved(t, "%s", v.Root)}
		case v.Kind == "consistency":
			args = []string{"verify-root", saved(t, "%s", v.Older), saved(t, "%s", v.Newer), "--proof", saved(t, `{"proof":%s}`, v.Proof)}
		case v.Kind == "fork":
			args = []string{"verify-fork", saved(t, "%s", v.Fork)}
		default:
			continue
		}
		out, err := runReceipt(t, v.Service, args...)
		if ok := v.Verdict == "ok"; strings.HasPrefix(out, "verified") != ok || errors.As(err, new(*command.UnverifiedError)) == ok {
			t.Errorf("%s: got %q and %v, want the verdict %s", name, out, err, v.Verdict)
		}
	}
}

func TestVerifyRootReadsFilesAsPeopleHaveThem(t *testing.T) {
	all := vectors(t)
	v := all["consistency: 3 to 7"]
	state := saved(t, "\ufeff{\"version\":1,\"hardware\":false,\"root\":%s}\r\n", v.Older)
	response := saved(t, `{"proof":%s,"root":%s}`, v.Proof, v.Newer)
	service, err := trusted.Parse([]byte(v.Service))
	if err != nil {
		t.Fatal(err)
	}
	out, err := runReceipt(t, all["root: CCF"].Service+v.Service, "verify-root", response, state)
	if want := "verified: 2.7 extends 2.3\ntrusted key " + service.Fingerprint() + "\n"; out != want || err != nil {
		t.Errorf("got %q and %v, want %q", out, err, want)
	}
	if _, err := runReceipt(t, v.Service, "verify-root", saved(t, `{"error":{}}`)); err == nil || !strings.Contains(err.Error(), "no signed root") {
		t.Errorf("an error response: got %v, want \"no signed root\"", err)
	}
	if _, err := runReceipt(t, "", "verify-root", state); err == nil || errors.As(err, new(*command.UnverifiedError)) {
		t.Errorf("an empty certificate file: got %v, want an error that is no verdict", err)
	}
}
