package harness

import (
	"os"
	"path/filepath"
)

// Many tests hand their environment to synod, which would then use the developer's current context, and save
// anchors and records among the developer's own. A test of contexts unsets SYNOD_CONTEXT, and has an
// XDG_STATE_HOME of its own.
func init() {
	setenv("SYNOD_CONTEXT", "none")
	cache, err := os.UserCacheDir()
	if err == nil { // else there is no home directory to protect
		setenv("XDG_STATE_HOME", filepath.Join(cache, "synod-e2e"))
	}
}

func setenv(name, value string) {
	err := os.Setenv(name, value)
	if err != nil {
		panic(err)
	}
}
