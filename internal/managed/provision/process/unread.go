package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"synod"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/wholefile"
)

const (
	// unreadFile exists in the directory of a node whose ledger a recovery could not read. It may say why.
	unreadFile = "unread"
	// unreadDir is the directory of a network with the directories of such nodes. Only users remove them.
	unreadDir = "unread"
	// endsFile has the driver.Ends of a node from before a recovery.
	endsFile = "ends.json"
)

func wasUnread(home string) bool {
	_, err := os.Stat(filepath.Join(home, unreadFile))
	return err == nil
}

func readEnds(home string) (driver.Ends, error) {
	var ends driver.Ends
	l := &look{}
	l.json(filepath.Join(home, endsFile), &ends)
	return ends, l.err
}

// recordEnds writes the mark first, because KeepBeyond does not return to a node whose ends are complete.
func recordEnds(home string, ends driver.Ends, keep bool) error {
	if keep && !wasUnread(home) {
		err := writeFile(filepath.Join(home, unreadFile), nil)
		if err != nil {
			return err
		}
	}
	return wholefile.WriteJSON(filepath.Join(home, endsFile), ends)
}

// KeepBeyond implements driver.Driver.
func (d *Driver) KeepBeyond(_ context.Context, network string, last synod.TxID) error {
	all, err := d.ordinals(network)
	if err != nil {
		return err
	}
	for _, ordinal := range all {
		home := d.home(network, ordinal)
		before, err := readEnds(home)
		after := before.After(last, wasUnread(home))
		if err == nil && after != before {
			err = recordEnds(home, after, true)
		}
		if err != nil {
			return fmt.Errorf("compare the ledger of node %d with the recovered one: %w", ordinal, err)
		}
	}
	return nil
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
	entries, _ := os.ReadDir(filepath.Join(dir, unreadDir)) // usually there is no such directory
	if len(entries) == 0 {
		reason, message, err = d.markedDisks(network)
		if reason == "" {
			reason, message = replacedDisks(dir)
		}
		return reason, message, err
	}
	var ranges strings.Builder
	for _, e := range entries {
		ends, _ := readEnds(filepath.Join(dir, unreadDir, e.Name())) // the warning holds without them
		ranges.WriteString(ends.Describe("node " + e.Name()))
	}
	return model.ReasonNotRead, fmt.Sprintf("the service has continued without the whole ledgers of some nodes, which may have committed transactions that the service lacks. "+
		"%sKeep networks/%s/%s of the server's data directory: it may have the only copy", &ranges, filepath.Base(dir), unreadDir), nil
}

// markedDisks is KeptDisks for the disks that Stop will move to unreadDir. A recovery can wait for days before that.
func (d *Driver) markedDisks(network string) (reason, message string, err error) {
	all, err := d.ordinals(network)
	var homes []string
	for _, ordinal := range all {
		if wasUnread(d.home(network, ordinal)) {
			homes = append(homes, fmt.Sprintf("networks/%s/nodes/%d", strings.ToLower(network), ordinal))
		}
	}
	if len(homes) == 0 {
		return "", "", err
	}
	return model.ReasonSuspect, "a recovery cannot use the whole ledgers of some nodes, which may have committed transactions that the other disks lack. " +
		"Keep " + strings.Join(homes, " and ") + " of the server's data directory: it may have the only copy", nil
}
