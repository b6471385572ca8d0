package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
	"synod/internal/store/founding"
)

// Releases up to 0.6.0 have a directory for each kind of fact. Their files stay where they are, so a crash loses
// nothing, and a program of 0.6.0 that still runs keeps its bans. Each read takes those that have changed since.
const (
	oldAnchors  = "anchors"
	oldSeen     = "seen"
	oldShown    = "shown"
	oldRemovals = "removals"
)

// oldMemory is a file in seen/. Its other fields have kept their names.
type oldMemory struct {
	servicefile.File
	recovery.Stored
}

func (d Dir) oldFile(dir, key string) string { return d.Path(dir, key+".json") }

func (d Dir) oldVisit(key string) string { return d.Path("visits", key, "visit.json") }

// Migrate writes the file of a key, if an earlier release has saved something that it lacks.
func (d Dir) Migrate(ctx context.Context, key string) error {
	return d.update(ctx, key, func(*memory) {})
}

// migrateRest needs the directory's lock. No command changes the files of replaced keys, but a review reads them.
func (d Dir) migrateRest() {
	for _, key := range d.keys() {
		if isAbsent(d.ServiceFile(key)) {
			_ = d.edit(key, func(*memory) {}) //nolint:errcheck // the old files stay, and their readers report a damaged one
		}
	}
}

// IsOfOldRelease reports whether a release up to 0.6.0 was the last to compare the service.
func (d Dir) IsOfOldRelease(key string) bool {
	var old oldMemory
	m, err := d.memory(key)
	return err == nil && readJSON(d.oldFile(oldSeen, key), &old) == nil && !m.At.After(old.At)
}

// migrate adds the files of earlier releases to a memory. It writes nothing, so it works in another user's directory.
func (d Dir) migrate(m *memory) error {
	var (
		shown    struct{ Shown servicefile.Transactions }
		old      oldMemory
		removals servicefile.Removals
		anchor   *founding.Anchor
	)
	// A command of 0.6.0 may move what it has shown into seen/, so that comes second.
	err := errors.Join(d.readOld(m, oldShown, &shown), d.readOld(m, oldSeen, &old), d.readOld(m, oldRemovals, &removals))
	if err != nil {
		return err
	}
	m.anchorDamage = d.readOld(m, oldAnchors, &anchor)
	if m.anchorDamage != nil {
		anchor = nil
	}
	old.Shown, old.Removals, old.Anchor = shown.Shown, removals, anchor
	old.File.Baseline = old.Stored.Baseline(anchor, old.Undecided())
	if servicefile.IsLater(anchor, old.Newest) {
		info, err := os.Stat(d.oldFile(oldAnchors, m.Key)) // an anchor has no time
		if err != nil {
			return err
		}
		old.At = info.ModTime().UTC()
	}
	if servicefile.IsLater(anchor, m.Anchor) { // unlike an import, it is from the member's act on this device
		old.Anchor, m.Anchor = m.Anchor, anchor
	}
	m.Add(&old.File)
	withoutHolders(m.Removals.List, &m.Baseline)
	m.Settled = withMissing(m.Settled, old.Settled)
	for id, accepted := range old.Consents {
		m.addConsents(id, accepted)
	}
	m.dropSettled()

	text, _ := os.ReadFile(d.oldVisit(m.Key)) // without it, the next visit is the first
	if json.Valid(text) {
		m.Visit = text
	}
	return nil
}

// readOld leaves a value as it is, unless a file has something that the memory has not taken yet.
func (d Dir) readOld(m *memory, dir string, into any) error {
	file := d.oldFile(dir, m.Key)
	text, err := textfile.Read(file)
	digest := sha256hex.Sum(text)
	if (err != nil && isAbsent(file)) || (err == nil && m.Migrated[dir] == digest) {
		return nil
	}
	var head struct {
		Version int    `json:"version"`
		Key     string `json:"service_key"`
	}
	if err == nil {
		err = textfile.UnmarshalUnique(text, &head)
	}
	switch {
	case err != nil:
	case head.Version != 1:
		err = fmt.Errorf("it has version %d, want 1", head.Version)
	case dir == oldAnchors && head.Key != m.Key:
		err = errors.New("it is the anchor of another key")
	default:
		err = textfile.UnmarshalUnique(text, into)
	}
	if err == nil {
		m.Migrated = withMissing(map[string]string{dir: digest}, m.Migrated)
	}
	return damaged(file, err)
}

func withMissing(to, from map[string]string) map[string]string {
	for name, value := range from {
		if to == nil {
			to = map[string]string{}
		}
		if to[name] == "" {
			to[name] = value
		}
	}
	return to
}

// filesOf returns the files that have the transactions of a key.
func (d Dir) filesOf(key string) []string {
	files := []string{d.ServiceFile(key), d.oldFile(oldAnchors, key), d.oldFile(oldSeen, key), d.oldFile(oldShown, key)}
	return slices.DeleteFunc(files, isAbsent)
}

// oldProposal returns the digests in proposals/, which do not say of which service they are. 0.5.0 has none for the firmware.
func (d Dir) oldProposal(id string) servicefile.Proposal {
	read := func(name string) string {
		digest, _ := os.ReadFile(d.Path("proposals", sha256hex.Sum([]byte(strings.ToLower(name))))) // without it, the proposal is unread
		return string(digest)
	}
	return servicefile.Proposal{Members: read(id), Firmware: read("firmware of " + id)}
}
