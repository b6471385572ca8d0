package process

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/store/wholefile"
)

// removedSuffix ends the name of a node's directory while its files are deleted. Such a name is no ordinal.
const removedSuffix = ".removed"

// removeHome deletes the directory of a node. A power cut can interrupt the deletion. If the rest still had the
// node's name, it could have a certificate without spec.json. The server would take that for the disk of an unknown
// service, and wait for a person instead of recovering the network. So the directory first loses its name.
func removeHome(home string) error {
	nodes := filepath.Dir(home)
	err := wholefile.Rename(home, home+removedSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, finishRemovals(nodes))
}

// finishRemovals deletes what removeHome has renamed in a network's directory of nodes.
func finishRemovals(nodes string) error {
	entries, err := os.ReadDir(nodes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), removedSuffix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(nodes, e.Name())))
		}
	}
	return err
}

// finishAllRemovals continues the deletions that the end of an earlier server has interrupted. A failure must not
// keep the server from starting. The network's next removeHome tries again, and reports the failure.
func finishAllRemovals(dir string) {
	networks, _ := os.ReadDir(dir)
	for _, network := range networks {
		_ = finishRemovals(filepath.Join(dir, network.Name(), "nodes"))
	}
}
