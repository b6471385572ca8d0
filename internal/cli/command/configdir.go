package command

import (
	"cmp"
	"path/filepath"
)

// ConfigDir returns the directory of the user's own configuration, or "" if there is none. A relative
// path does not count, because it would lead into whichever checkout the user is in.
func ConfigDir(getenv func(string) string) string {
	dir := cmp.Or(getenv("XDG_CONFIG_HOME"), getenv("APPDATA"), filepath.Join(getenv("HOME"), ".config"))
	if !filepath.IsAbs(dir) {
		return ""
	}
	return filepath.Join(dir, "synod")
}
