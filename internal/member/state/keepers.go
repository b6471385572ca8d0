package state

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
)

// keeperNote tells a member's commands where one of its keepers saves the files of its service.
type keeperNote struct {
	Anchors string `json:"anchors"`
}

// keeperNotes returns the directory with a member's notes, or "" if the user has no directory for state.
func (d Dir) keeperNotes(member synod.MemberID) string {
	return d.Path("keepers", string(member))
}

// NoteKeeperAnchors remembers the directory in which a member's keeper saves anchors.
func (d Dir) NoteKeeperAnchors(member synod.MemberID, dir string) error {
	notes := d.keeperNotes(member)
	if notes == "" {
		return nil
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	return writeJSON(filepath.Join(notes, sha256hex.Sum([]byte(dir))+".json"), keeperNote{Anchors: dir})
}

// KeeperAnchors returns the directories that NoteKeeperAnchors has remembered. They may be gone by now.
func (d Dir) KeeperAnchors(member synod.MemberID) ([]string, error) {
	notes := d.keeperNotes(member)
	entries, err := os.ReadDir(notes)
	if notes == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var dirs []string
	for _, entry := range entries {
		file := filepath.Join(notes, entry.Name())
		if filepath.Ext(file) != ".json" {
			continue // an interrupted write has left it
		}
		var note keeperNote
		text, err := textfile.Read(file)
		if err == nil {
			err = textfile.UnmarshalUnique(text, &note)
		}
		if err != nil {
			return nil, fmt.Errorf("read %s: %w: remove the file, and pass your keeper's file of the service with --anchor", file, err)
		}
		dirs = append(dirs, note.Anchors)
	}
	return dirs, nil
}
