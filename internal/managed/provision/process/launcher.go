package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/managed/provision/driver"
	"synod/internal/store/wholefile"
)

// AddressesFile is the file in a node's directory with the address of each interface, once the node listens.
const AddressesFile = "rpc_addresses.json"

// lentFile is the file in a stopped node's directory with driver.Node.Lent.
const lentFile = "lent"

// Launcher runs nodes inside something else, such as a virtual machine. The Driver treats the launcher's
// command as the node: it has to write the node's certificates and AddressesFile into the node's directory,
// stop at SIGTERM, and end with the node's exit code.
type Launcher interface {
	// Prepare returns the command of a node. One of its arguments must be l.ConfigFile.
	Prepare(ctx context.Context, l Launch) (command []string, err error)
	// Unpack puts the ledger, snapshots and sealed secrets of a node that has ended into its directory. It is
	// safe to repeat. damage is "", or says why they cannot be read. Errors are those of this machine.
	Unpack(ctx context.Context, home string) (damage string, err error)
}

// Launch is a node that has not started yet.
type Launch struct {
	Spec    driver.NodeSpec
	Ordinal int
	// Home has the files that Config names, those of the ledger, and nothing else.
	Home string
	// Config is the result of Options.NodeConfig, with the command. Prepare may change it. The Driver then
	// writes it to ConfigFile.
	Config     map[string]any
	ConfigFile string
}

// Unpack makes the files of a network's stopped nodes readable in their directories. Without a Launcher
// they always are.
func (d *Driver) Unpack(ctx context.Context, network string) error {
	all, err := d.ordinals(network)
	for i := 0; i < len(all) && err == nil; i++ {
		err = d.unpack(ctx, network, all[i])
	}
	return err
}

func (d *Driver) unpack(ctx context.Context, network string, ordinal int) error {
	if d.o.Launcher == nil {
		return nil
	}
	home, l := d.home(network, ordinal), &look{}
	if _, runs := l.process(home); runs || l.err != nil {
		return l.err
	}
	damage, err := d.o.Launcher.Unpack(ctx, home)
	if err == nil && damage != "" { // the disk may have commits that no other has
		err = writeFile(filepath.Join(home, unreadFile), []byte(damage))
	}
	if err != nil {
		return fmt.Errorf("read the disk of node %d: %w", ordinal, err)
	}
	return nil
}

// lend copies the earlier ledger files of a stopped node into the directory of a new one. An attempt counts
// even if it fails, so that the attempts end.
func (d *Driver) lend(ctx context.Context, home, network string, h driver.History) error {
	from, l, lent := d.home(network, h.Node), &look{}, 0
	if l.json(filepath.Join(from, lentFile), &lent); l.err != nil {
		return l.err
	}
	if err := errors.Join(wholefile.WriteJSON(filepath.Join(from, lentFile), lent+1), d.unpack(ctx, network, h.Node)); err != nil {
		return err
	}
	return h.Copy(ctx, filepath.Join(home, "ledger"), filepath.Join(from, "ledger"))
}

// noteBoot keeps the time that a launcher needs from counting against the node.
func noteBoot(n *driver.Node, home string) {
	if info, err := os.Stat(filepath.Join(home, AddressesFile)); err == nil {
		n.StartedAt = info.ModTime().UTC()
	} else if n.Alive {
		n.Waiting = "its machine is booting"
	}
}
