package launcher

import (
	"fmt"
	"io"
	"os"
)

// OpenLog opens a node's log for appending, so that a restart keeps the earlier lines.
func OpenLog(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644) //nolint:gosec // the caller's file, with no secret
	if err != nil {
		return nil, fmt.Errorf("make log: %w", err)
	}
	return f, nil
}

// LogTail returns up to size bytes from the end of the node's log. It only serves to explain another
// failure, so a log that cannot be read counts as empty.
func (n *Node) LogTail(size int64) string {
	f, err := os.Open(n.Log)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	end, _ := f.Seek(0, io.SeekEnd)
	tail, _ := io.ReadAll(io.NewSectionReader(f, max(end-size, 0), size))
	return string(tail)
}
