//go:build e2e

package harness

import "os"

// Many tests hand their environment to synod, which would then use the developer's current context. A test
// of contexts unsets the variable, and has an XDG_STATE_HOME of its own.
func init() {
	err := os.Setenv("SYNOD_CONTEXT", "none")
	if err != nil {
		panic(err)
	}
}
