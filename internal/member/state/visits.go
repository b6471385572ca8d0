package state

import (
	"context"
	"encoding/json"
	"os"
)

// VisitCache returns the directory for the rows and ballots of a key's last visit. They have the whole application, and
// change seldom. So they are in a file of their own, whose digest the visit has.
func (d Dir) VisitCache(key string) string { return d.Path("visits", key) }

// LastVisit returns what SaveVisit has saved, or nil. The check of a connection reports a damaged file.
func (d Dir) LastVisit(key string) json.RawMessage {
	m, err := d.memory(key)
	if err != nil || isAbsent(d.VisitCache(key)) {
		return nil
	}
	return m.Visit
}

// SaveVisit saves a value of package changes.
func (d Dir) SaveVisit(ctx context.Context, key string, visit json.RawMessage) error {
	return d.locked(ctx, func() error {
		err := d.edit(key, func(m *memory) { m.Visit = visit })
		if err != nil {
			return err
		}
		return os.RemoveAll(d.oldVisit(key)) // it would name rows that the cache no longer has
	})
}
