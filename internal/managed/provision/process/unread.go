package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

const (
	// unreadFile exists in the directory of a node whose ledger a recovery could not read. It may say why.
	unreadFile = "unread"
	// unreadDir is the directory of a network with the directories of such nodes. Only users remove them.
	unreadDir = "unread"
)

func wasUnread(home string) bool {
	_, err := os.Stat(filepath.Join(home, unreadFile))
	return err == nil
}

// noLedger returns driver.ErrNoLedger, with the reasons why disks could not be read.
func (d *Driver) noLedger(network string, ordinals []int) error {
	err := driver.ErrNoLedger
	for _, ordinal := range ordinals {
		if why, _ := (&look{}).read(filepath.Join(d.home(network, ordinal), unreadFile)); len(why) > 0 {
			err = fmt.Errorf("%w; node %d: %s", err, ordinal, driver.ShortLine(string(why)))
		}
	}
	return err
}

// KeptDisks implements driver.Driver. Deleted networks leave no files.
func (d *Driver) KeptDisks(_ context.Context, network string, _ bool) (reason, message string, err error) {
	dir, err := d.network(network)
	if err != nil {
		return "", "", err
	}
	if entries, _ := os.ReadDir(filepath.Join(dir, unreadDir)); len(entries) == 0 { // usually there is no such directory
		return "", "", nil
	}
	return model.ReasonNotRead, fmt.Sprintf("a recovery could not read the ledgers of some nodes, which may have committed transactions that the service lacks. "+
		"Their files stay in networks/%s/%s of the server's data directory until you delete them", filepath.Base(dir), unreadDir), nil
}
