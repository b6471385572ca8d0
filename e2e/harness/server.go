//go:build e2e

package harness

import (
	"strings"
	"testing"
)

// Server is a running "synod server", as it describes itself.
type Server struct {
	*Process `json:"-"`

	URL       string `json:"url"`
	Portal    string `json:"portal"` // the address that signs in, once
	CA        string `json:"ca"`     // name of a file
	TokenFile string `json:"tokenFile"`
	Data      string `json:"data"`
}

// StartServer runs "synod server" on a free port until the test ends, and waits until it serves. binary
// is Bin("synod"), or that of another build. Without the flag --temp, nodes outlive their server, and
// the test must stop them.
func (r Runner) StartServer(t testing.TB, binary string, flags ...string) Server {
	t.Helper()
	var s Server
	s.Process = r.startJSON(t, &s, binary, append([]string{"server", "--listen", "127.0.0.1:0"}, flags...))
	t.Cleanup(func() {
		s.Stop()
		if strings.Contains(s.Output(t), "PRIVATE KEY") {
			t.Error("the server's log has a private key")
		}
	})
	return s
}

// StartTempServer is StartServer for a server with a portal, whose networks and data end with the test.
func StartTempServer(t testing.TB, binary string, flags ...string) Server {
	t.Helper()
	s := In(t.TempDir()).StartServer(t, binary, append([]string{"--temp"}, flags...)...)
	if s.Portal == "" {
		t.Fatal("the server names no address of its portal")
	}
	return s
}
