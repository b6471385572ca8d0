package backup

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"synod/internal/managed/backup/backupstore"
)

// pageFiles is the number of addresses in a page.
const pageFiles = 5000

// PresignBackup returns a list with which backupstore.OpenPresigned reads one backup of a store as it is now, and nothing else.
func PresignBackup(ctx context.Context, st backupstore.Store, name string, valid time.Duration) ([]byte, error) {
	return presignBackup(ctx, st, name, valid, pageFiles)
}

func presignBackup(ctx context.Context, st backupstore.Store, name string, valid time.Duration, perPage int) ([]byte, error) {
	m, err := Read(ctx, st, name)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	keys := func() ([][]string, []string, error) { return m.pages(ctx, st, perPage) }
	return backupstore.Lend(ctx, st, backupstore.Loan{Name: name, Manifest: text, IsLarge: len(m.Files) >= perPage, PerPage: perPage, Keys: keys}, valid)
}

// pages divides the keys of the backup's files and lists into full pages, and the rest. A page stays the same while
// the backup grows. The pages are in the order in which Fetch needs them.
func (m *Manifest) pages(ctx context.Context, st backupstore.Store, perPage int) (pages [][]string, rest []string, err error) {
	files, lists, err := m.contents(ctx, st, 1)
	slices.Reverse(lists)
	for _, kind := range [][]File{files, lists} {
		var page []string
		for _, f := range kind {
			if isSnapshot(f) {
				rest = append(rest, m.key(f.Path))
			} else if page = append(page, m.key(f.Path)); len(page) == perPage {
				pages, page = append(pages, page), nil
			}
		}
		rest = append(rest, page...)
	}
	slices.Reverse(pages)
	return pages, rest, err
}
