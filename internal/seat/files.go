package seat

import (
	"errors"
	"os"
	"path/filepath"

	"synod/internal/base/textfile"
	"synod/internal/store/hostfile"
)

// In a TEE, a hostile host changes Config.Dir at any time, and this program may be root. So it opens files only
// through package hostfile, and makes and removes directories only through an os.Root. A directory that becomes a
// link between two steps can still receive a file, as it can from a node. That file has one of this package's
// names or a ledger's, is new, and is not executable.

// readOwn returns a text in Config.Dir.
func readOwn(name string) ([]byte, error) {
	open := func(name string) (*os.File, error) { return hostfile.Open(name, os.O_RDONLY) }
	return textfile.Opener(open).Read(name)
}

// makeDir makes a directory of a node.
func (h *host) makeDir(dir home, name string) error {
	return h.inside(dir, func(root *os.Root, home string) error { return root.MkdirAll(filepath.Join(home, name), 0o700) })
}

func (h *host) removeHome(dir home) error { return h.inside(dir, (*os.Root).RemoveAll) }

// inside gives change the name of a node's directory, in a root that no link leads out of.
func (h *host) inside(dir home, change func(root *os.Root, home string) error) error {
	root, err := os.OpenRoot(h.Dir + "/.") // with the dot, a FIFO in its place is an error
	if err != nil {
		return err
	}
	return errors.Join(change(root, filepath.Join(nodesDir, filepath.Base(dir.dir))), root.Close())
}
