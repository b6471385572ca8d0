package managedcmd

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
)

func TestShowEscapesTheProgressOfAnOperation(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"steps": [{"progress": {"text": "reading\u001b[2J"}}]}`)
	}))
	defer server.Close()
	cl, err := armclient.Dial(armclient.Config{URL: server.URL, Authority: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})})
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	var out strings.Builder
	if err := showOperation(t.Context(), cl, &command.Printer{Out: &out}, exampleOperation); err != nil || !strings.Contains(out.String(), "reading<U+001B>[2J") {
		t.Errorf("got %q, %v, want the progress without control characters", &out, err)
	}
}
