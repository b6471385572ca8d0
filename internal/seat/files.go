package seat

import (
	"errors"
	"os"
	"path/filepath"

	"synod/internal/base/textfile"
	"synod/internal/store/hostfile"
	"synod/internal/store/wholefile"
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

// moveAside gives a node's directory a name in asideDir.
func (h *host) moveAside(dir home, name string) error {
	err := h.inside(dir, func(root *os.Root, home string) error {
		err := root.MkdirAll(asideDir, 0o700)
		if err != nil {
			return err
		}
		err = wholefile.SyncDir(h.Dir)
		if err != nil {
			return err
		}
		return root.Rename(home, filepath.Join(asideDir, name))
	})
	if err != nil {
		return err
	}
	return errors.Join(wholefile.SyncDir(filepath.Join(h.Dir, asideDir)), wholefile.SyncDir(filepath.Dir(dir.dir)))
}

// moveBackup gives restoreDir the name of a node's directory.
func (h *host) moveBackup(to home) error {
	err := h.inside(to, func(root *os.Root, home string) error { return root.Rename(restoreDir, home) })
	if err != nil {
		return err
	}
	return errors.Join(wholefile.SyncDir(filepath.Dir(to.dir)), wholefile.SyncDir(h.Dir))
}

// inside gives change the name of a node's directory, in a root that no link leads out of.
func (h *host) inside(dir home, change func(root *os.Root, home string) error) error {
	root, err := os.OpenRoot(h.Dir + "/.") // with the dot, a FIFO in its place is an error
	if err != nil {
		return err
	}
	return errors.Join(change(root, filepath.Join(nodesDir, filepath.Base(dir.dir))), root.Close())
}
