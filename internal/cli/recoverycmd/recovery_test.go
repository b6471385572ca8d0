package recoverycmd

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/cli/command"
)

func TestStatusEscapesTheProgressOfANode(t *testing.T) {
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"node_state": "ReadingPrivateLedger", "progress": "reading\u001b[2J"}`)
	}))
	defer node.Close()
	cert := filepath.Join(t.TempDir(), "service_cert.pem")
	if err := os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	c := newRecoveryStatus(&command.Env{Stdout: &out, Stderr: io.Discard, Getenv: func(string) string { return "" }})
	c.SetArgs([]string{"--url", node.URL, "--service-cert", cert})
	if err := c.ExecuteContext(t.Context()); err != nil || !strings.Contains(out.String(), "reading<U+001B>[2J") {
		t.Errorf("got %q, %v, want the progress without control characters", &out, err)
	}
}

// A node cannot know what a newer ledger had.
func TestStatusSpeaksOnlyOfTheChosenLedger(t *testing.T) {
	t.Parallel()
	got := dropped(&client.Recovery{})
	if !strings.HasSuffix(got, "the chosen ledger was read to its end") {
		t.Errorf("got %q, want no claim that nothing is lost", got)
	}
}
