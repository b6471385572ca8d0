package backupstore

import (
	"fmt"
	"path"
	"strings"
)

// A store treats some keys specially. Package backup describes all keys of a backup.
const (
	// ManifestName is the last file that a backup writes.
	ManifestName = "manifest.json"
	// SharedDir has the files that backups share. It is no valid name of a backup.
	SharedDir = "_shared/"
	// ClaimDir has the claims of all series, <series>.<backup>.
	ClaimDir = SharedDir + "claims/"
	// UnsharedName marks a series that no further backup may join.
	UnsharedName = "unshared"
)

// checkKey returns an error if key is not a clean relative path.
func checkKey(key string) error {
	if key == "" || len(key) > 512 || path.Clean(key) != key || path.IsAbs(key) ||
		key == ".." || strings.HasPrefix(key, "../") || strings.ContainsAny(key, "\\\x00") {
		return fmt.Errorf("invalid file name in a backup store: %q", key)
	}
	return nil
}
