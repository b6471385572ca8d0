//go:build !noportal

package dist

import (
	"embed"
	"io/fs"
)

//go:embed all:*
var files embed.FS

// Files returns the portal's files.
func Files() fs.FS { return files }
