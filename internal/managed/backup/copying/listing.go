package copying

import (
	"context"

	"synod/internal/base/progress"
)

// Listing shows the progress of a list of files. Without it, one of millions of files would look like a stall. A
// short one shows nothing.
type Listing struct {
	files int
	meter *progress.Meter
}

// Add counts some files, and their size.
func (l *Listing) Add(ctx context.Context, files int, bytes int64) {
	const shortMax = 1000
	l.files += files
	if l.files <= shortMax {
		return
	}
	if l.meter == nil {
		l.meter = progress.Begin(ctx, "listing the files", 0)
	}
	l.meter.Add(bytes)
}

// FilesMax bounds the files of a backup or a node, and so the memory for a hostile one. It is one file a minute for 30 years.
const FilesMax = 1 << 24
