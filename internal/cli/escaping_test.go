package cli

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func TestNodeCannotRewriteTheTerminal(t *testing.T) {
	const (
		inJSON       = `"a\u001b[2K\u202eb"`
		escaped      = "a<U+001B>[2K<U+202E>b"
		constitution = "a\x1b[2K\u202eb\r\n\xff"
	)
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/gov/service/members":
			_, _ = io.WriteString(w, `{"value": [{"memberId": "m", "status": `+inJSON+`}]}`)
		case "/gov/service/constitution":
			_, _ = io.WriteString(w, constitution)
		default:
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"error": {"code": "InvalidInput", "message": `+inJSON+`}}`)
		}
	}))
	defer node.Close()
	cert := filepath.Join(t.TempDir(), "service_cert.pem")
	testkit.NoError(t, os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw}), 0o600))
	run := func(group, verb string) (stdout, stderr string) {
		stdout, stderr, _ = runCommand(t, nil, group, verb, "--url", node.URL, "--service-cert", cert)
		return stdout, stderr
	}

	members, _ := run("member", "list")
	_, refusal := run("user", "list")
	for stream, got := range map[string]string{"standard output": members, "standard error": refusal} {
		if strings.ContainsAny(got, "\x1b\u202e") || !strings.Contains(got, escaped) {
			t.Errorf("%s: got %+q, want the node's text only as %s", stream, got, escaped)
		}
	}
	data, _ := run("constitution", "show")
	if data != constitution {
		t.Errorf("data: got %+q, want %+q", data, constitution)
	}
}
