//go:build noportal

package dist

import "io/fs"

// Files returns nil, because this build is without the portal.
func Files() fs.FS { return nil }
