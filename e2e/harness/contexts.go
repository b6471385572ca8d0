package harness

import (
	"crypto/rand"
	"os"
	"path/filepath"
)

// Many tests hand their environment to synod, which would then use the developer's current context, and save
// anchors and records among the developer's own. A test of contexts unsets SYNOD_CONTEXT, and has an
// XDG_STATE_HOME of its own.
//
// Each run gets a new state directory. A recorded service has the same key in every run, and a member who
// remembers an earlier run's recovery of that service rightly refuses the next one.
func init() {
	setenv("SYNOD_CONTEXT", "none")
	setenv("XDG_STATE_HOME", filepath.Join(os.TempDir(), "synod-e2e-state-"+rand.Text()))
}

func setenv(name, value string) {
	err := os.Setenv(name, value)
	if err != nil {
		panic(err)
	}
}
