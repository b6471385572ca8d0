package harness

import (
	"os"
	"slices"
	"testing"
)

// Sandbox is a running "synod sandbox", as it describes itself. Members and Users are the beginnings of
// the names of their files, which end with _cert.pem and _privk.pem.
type Sandbox struct {
	*Process `json:"-"` // also runs the first node

	URL         string   `json:"url"`
	Dir         string   `json:"dir"`
	Ledger      string   `json:"ledger"` // of the first node
	ServiceCert string   `json:"service_cert"`
	Members     []string `json:"members"`
	Users       []string `json:"users"`
	Commands    []string `json:"commands"` // that it suggests to a newcomer
	Others      []struct {
		URL string `json:"url"`
		PID int    `json:"pid"`
	} `json:"others"` // the nodes except the first
}

// StartSandbox runs "synod sandbox" until the test ends, and waits until the service is open. flags must
// choose a directory and free ports, for example with LocalNodes.
func (r Runner) StartSandbox(t testing.TB, flags ...string) Sandbox {
	t.Helper()
	var s Sandbox
	s.Process = r.StartSynod(t, &s, append([]string{"sandbox"}, flags...)...)
	return s
}

// LocalNodes returns the flags of a sandbox for a number of nodes on free ports.
func LocalNodes(count int) []string {
	return slices.Repeat([]string{"--node", "local://127.0.0.1:0"}, count)
}

// Env returns the test's environment, with the variables that point synod to the first node.
func (s Sandbox) Env() []string {
	return append(os.Environ(), "SYNOD_URL="+s.URL, "SYNOD_SERVICE_CERT="+s.ServiceCert)
}

// Synod runs a command for the service in its directory, and returns the standard output. The command
// must succeed.
func (s Sandbox) Synod(t testing.TB, args ...string) string {
	t.Helper()
	return In(s.Dir).WithEnv(s.Env()).Run(t, Bin("synod"), args...)
}
