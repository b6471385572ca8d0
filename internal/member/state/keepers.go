package state

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
)

// keeperNote tells a member's commands where one of its keepers saves the files of its service.
type keeperNote struct {
	Anchors string `json:"anchors"`
	// Service is the key at the set-up. It is "" after a revocation, and up to 0.6.0.
	Service string `json:"service,omitempty"`
}

// keeperNotes returns the directory with a member's notes, or "" if the user has no directory for state.
func (d Dir) keeperNotes(member synod.MemberID) string {
	return d.Path("keepers", string(member))
}

// NoteKeeperAnchors remembers the directory in which a member's keeper saves anchors.
func (d Dir) NoteKeeperAnchors(member synod.MemberID, key, dir string) error {
	notes := d.keeperNotes(member)
	if notes == "" {
		return nil
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	return writeJSON(filepath.Join(notes, sha256hex.Sum([]byte(dir))+".json"), keeperNote{Anchors: dir, Service: key})
}

// KeeperAnchors returns the directories that NoteKeeperAnchors has remembered. They may be gone by now.
func (d Dir) KeeperAnchors(member synod.MemberID) ([]string, error) {
	notes, err := d.readKeeperNotes(member)
	var dirs []string
	for _, note := range notes {
		dirs = append(dirs, note.Anchors)
	}
	return dirs, err
}

// HasKeeper reports whether this machine has set up a member's keeper for the service with a key, and has not revoked it.
func (d Dir) HasKeeper(member synod.MemberID, key string) bool {
	notes, err := d.keepersOf(member, key)
	return err != nil || len(notes) > 0 // a damaged file may name one
}

// NoteRevocation ends HasKeeper. The keeper's files still bind the member.
func (d Dir) NoteRevocation(member synod.MemberID, key string) error {
	notes, err := d.keepersOf(member, key)
	for _, note := range notes {
		err = errors.Join(err, d.NoteKeeperAnchors(member, "", note.Anchors))
	}
	return err
}

func (d Dir) keepersOf(member synod.MemberID, key string) ([]keeperNote, error) {
	m, err := d.memory(key)
	if err != nil {
		return nil, err
	}
	notes, err := d.readKeeperNotes(member)
	return slices.DeleteFunc(notes, func(note keeperNote) bool { return !slices.Contains(m.Keys(), note.Service) }), err
}

func (d Dir) readKeeperNotes(member synod.MemberID) ([]keeperNote, error) {
	notes := d.keeperNotes(member)
	entries, err := os.ReadDir(notes)
	if notes == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var all []keeperNote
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
		all = append(all, note)
	}
	return all, nil
}
