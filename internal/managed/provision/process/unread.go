package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/managed/model"
)

const (
	// unreadFile exists in the directory of a node whose ledger a recovery could not read.
	unreadFile = "unread"
	// unreadDir is the directory of a network with the directories of such nodes. Only users remove them.
	unreadDir = "unread"
)

func wasUnread(home string) bool {
	_, err := os.Stat(filepath.Join(home, unreadFile))
	return err == nil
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
