//go:build e2e

package examples

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/examples/bridge/bridgeapp"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

// bridge is a running network of the example.
type bridge struct {
	*service
	t *testing.T
}

func startBridge(t *testing.T, name string, flags ...string) bridge {
	t.Helper()
	s := &service{harness.In(".").StartSandbox(t, append([]string{
		"--app", harness.Bin("bridge"), "--actions", testkit.Repo("examples", "bridge", "constitution"),
		"--dir", filepath.Join(t.TempDir(), name), "--address", "127.0.0.1:0",
	}, flags...)...)}
	s.propose(t, "set_bridge_name", map[string]any{"name": name})
	return bridge{s, t}
}

func (b bridge) certificate() []byte {
	b.t.Helper()
	pem, err := os.ReadFile(b.ServiceCert)
	if err != nil {
		b.t.Fatal(err)
	}
	return pem
}

// want sends a request whose response must have a status and contain a text.
func (b bridge) want(status int, text, method, path string, body []byte) reply {
	b.t.Helper()
	a := b.call(b.t, b.Users[0], method, "/app/"+path, body)
	if a.Status != status || !strings.Contains(string(a.Body), text) {
		b.t.Fatalf("%s %s: %d %s, want %d %s", method, path, a.Status, a.Body, status, text)
	}
	return a
}

// step takes a step that must end in a state, and returns its proof.
func (b bridge) step(path string, body []byte, state bridgeapp.State) []byte {
	b.t.Helper()
	a := b.want(200, fmt.Sprintf(`"state":%q`, state), "POST", path, body)
	id, err := synod.ParseTxID(a.Header.Get("x-ms-ccf-transaction-id"))
	if err != nil {
		b.t.Fatal(err)
	}
	c, err := client.Dial(b.URL, client.WithServiceCertificate(b.certificate()))
	if err != nil {
		b.t.Fatal(err)
	}
	defer c.Close()
	got, err := c.Receipt(b.t.Context(), id, receipt.Options{})
	if err != nil {
		b.t.Fatal(err)
	}
	proof, err := json.Marshal(map[string]any{"statement": json.RawMessage(a.Body), "receipt": json.RawMessage(got.JSON)})
	if err != nil {
		b.t.Fatal(err)
	}
	return proof
}

// TestBridgeMovesMoneyBetweenServices moves money between two services, whose members decide whom to believe.
func TestBridgeMovesMoneyBetweenServices(t *testing.T) {
	east, west := startBridge(t, "east"), startBridge(t, "west", "--readers", "1")
	east.propose(t, "set_bridge_peer", map[string]any{"name": "west", "service_certificate": string(west.certificate())})
	east.want(204, "", "PUT", "accounts/alice", nil)
	west.want(204, "", "PUT", "accounts/bob", nil)
	east.want(204, "", "POST", "deposits", []byte(`{"account":"alice","amount":100}`))

	locked := east.step("send", []byte(`{"payer":"alice","id":"1","to":"west","payee":"bob","amount":30}`), bridgeapp.Locked)
	west.want(403, "UnknownNetwork", "POST", "receive", locked)
	west.propose(t, "set_bridge_peer", map[string]any{"name": "east", "service_certificate": string(east.certificate())})
	west.step("receive", locked, bridgeapp.Credited)
	east.step("settle", west.step("receive", locked, bridgeapp.Credited), bridgeapp.Burned)

	locked = east.step("send", []byte(`{"payer":"alice","id":"2","to":"west","payee":"nobody","amount":50}`), bridgeapp.Locked)
	east.want(200, `"balance":20,"locked":50`, "GET", "accounts/alice", nil)
	east.step("settle", west.step("receive", locked, bridgeapp.Refused), bridgeapp.Refunded)
	east.want(200, `"balance":70,"locked":0`, "GET", "accounts/alice", nil)
	west.want(200, `"balance":30,"locked":0`, "GET", "accounts/bob", nil)

	west.propose(t, "remove_bridge_peer", map[string]any{"name": "east"})
	west.want(403, "UnknownNetwork", "POST", "receive", locked)
}
