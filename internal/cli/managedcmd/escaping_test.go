package managedcmd

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// The text of a hostile server: as it is, in JSON, and as a command must show it.
const (
	hostileText = "a\x1b[2K\u202eb"
	hostileJSON = `"a\u001b[2K\u202eb"`
	escapedText = "a<U+001B>[2K<U+202E>b"
)

// againstHostileServer returns all that a command prints. Each response can be read as a network, an operation or a
// list of either. The network is available from the second response on.
func againstHostileServer(t *testing.T, line string) string {
	t.Helper()
	const fields = `"name": TEXT, "status": "Succeeded", "steps": [{"name": TEXT, "progress": {"text": TEXT}}], "properties": {"runningState": TEXT,
		"appUri": "https://;echo x", "nodes": [{"reason": TEXT}], "conditions": [{"type": "Available", "status": "False", "reason": TEXT, "message": TEXT}]}`
	var responses atomic.Int32
	return againstServer(t, line, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Azure-AsyncOperation", "https://"+r.Host+"/operation")
		body := strings.ReplaceAll(`{"value": [{`+fields+`}], `+fields+`}`, "TEXT", hostileJSON)
		number := responses.Add(1)
		if number > 1 {
			body = strings.ReplaceAll(body, "False", "True")
		}
		_, _ = io.WriteString(w, body)
	})
}

// againstServer returns all that a command prints.
func againstServer(t *testing.T, line string, respond http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewTLSServer(respond)
	defer server.Close()
	dir := t.TempDir()
	ca, token := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "token")
	testkit.NoError(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	testkit.NoError(t, os.WriteFile(token, []byte("for-tests"), 0o600))

	var out strings.Builder
	env := &command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
	env.EscapeStreams()
	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	noActivation := func(env *command.Env, c *cobra.Command, _ func() []string) *command.Printer {
		return command.NewPrinter(env, c)
	}
	root.AddCommand(NewNetwork(env, noActivation), NewOperation(env))
	root.SetErr(env.Stderr)
	root.SetArgs(append(strings.Fields(line), "--server", server.URL, "--server-ca", ca, "--token-file", token, "--subscription", "s"))
	err := root.ExecuteContext(t.Context())
	t.Logf("%s: the error is %+q", line, err) // some refuse this network, after they have shown it
	return out.String()
}

func TestServerCannotRewriteTheTerminal(t *testing.T) {
	var steps strings.Builder
	env := &command.Env{Stderr: &steps}
	env.EscapeStreams()
	printSteps := recoveryPrinter(t.Context(), env, hostileText, func() string { return hostileText }, "")
	printSteps(&armclient.Operation{Steps: []armclient.Step{{Name: hostileText, EndedAt: time.Now()}, {Name: "WaitForMembers", Message: hostileText}}})
	printed := map[string]string{"the steps of an operation": steps.String()}
	for _, line := range []string{
		"network list", "network show bank", "network nodes bank", "network health bank", "network recover bank",
		"network wait bank --healthy --interval 0", "operation show " + exampleOperation,
	} {
		printed[line] = againstHostileServer(t, line)
	}
	for what, got := range printed {
		if strings.ContainsAny(got, "\x1b\u202e") || !strings.Contains(got, escapedText) {
			t.Errorf("%s: got %+q, want the server's text only as %s", what, got, escapedText)
		}
	}
}

func TestJSONKeepsTheServersText(t *testing.T) {
	got := againstHostileServer(t, "network list -o json")
	if !strings.Contains(got, `a\u001b[2K`+"\u202eb") {
		t.Errorf("got %+q, want the name %s", got, hostileJSON)
	}
}

func TestRecoverQuotesTheServersAddress(t *testing.T) {
	got := againstHostileServer(t, "network recover bank --yes")
	if !strings.Contains(got, "identity get --url 'https://;echo x' ") {
		t.Errorf("got %+q, want a command with the address in quotes", got)
	}
}

func TestServerCannotAddToTheCommandsOfNetworkUp(t *testing.T) {
	const forged = "\x1b[8m\n  export forged=1"
	net := &networkResource{Name: forged, Properties: networkProperties{
		AppURI: "https://bank#$(id)", Members: []memberResource{{EncryptionKey: "key"}},
	}}
	net.Properties.AfterReboot = forged
	var out strings.Builder
	testkit.NoError(t, new(networkUp).printResult(&command.Printer{Out: &out}, net, "member0", "my cert.pem"))
	got := out.String()
	if strings.Contains(got, "\x1b") || strings.Contains(got, "\n  export") {
		t.Errorf("got %+q, want no escape sequence and no line with export", got)
	}
	if !strings.HasSuffix(got, "curl --cacert 'my cert.pem' 'https://bank#$(id)/node/network'\n") {
		t.Errorf("got %+q, want a command with its arguments in quotes", got)
	}

	// The server also says whether the network is a ledger, for which the command prints its own line with export.
	net.Properties.Kind = model.KindLedger
	out.Reset()
	up := &networkUp{saver: command.NewContextSaver(&command.Env{}, &cobra.Command{})}
	testkit.NoError(t, up.printResult(&command.Printer{Out: &out}, net, "member0", "my cert.pem"))
	got = out.String()
	if strings.Count(got, "\n  export") != 1 || !strings.Contains(got, "\n  export SYNOD_URL='https://bank#$(id)' ") {
		t.Errorf("got %+q, want one line with export, and the address in quotes", got)
	}
}

func TestNameOfANetworkCannotPassForACommand(t *testing.T) {
	for name, want := range map[string]string{"bank-1": "bank-1 is open", "  export forged=1 #": "'  export forged=1 #' is open"} {
		var out strings.Builder
		testkit.NoError(t, new(networkUp).printResult(&command.Printer{Out: &out}, &networkResource{Name: name}, "member0", "cert.pem"))
		if !strings.HasPrefix(out.String(), want) {
			t.Errorf("got %q, want %q first", out.String(), want)
		}
	}
}
