package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/copying"
	"synod/internal/managed/backup/nodefiles"
)

// A manifest is written for each backup, so it must not grow with the ledger. It has only the newest ledger
// files. Earlier ones are in a chain of lists, which never change. Each link is a digest.

const (
	listDir = "lists"
	// manifestFilesMax and listFilesMax bound the ledger files in a manifest and in a list that this release writes.
	manifestFilesMax = 32
	listFilesMax     = 1000
	// listLimit bounds a list, in bytes.
	listLimit = 1 << 20
)

// Earlier leads to a list of ledger files. The numbers cover this list and all before it.
type Earlier struct {
	SHA256    string      `json:"sha256"` // of the list, hex
	Last      synod.SeqNo `json:"last"`
	Files     int         `json:"files"`
	SizeBytes int64       `json:"size_bytes"`
}

func (e *Earlier) path() string { return listDir + "/" + e.SHA256 + ".json" }

// list is the content of a file in listDir.
type list struct {
	Earlier *Earlier `json:"earlier,omitempty"`
	Files   []File   `json:"files"`
}

// link checks a list, and returns what leads to it. text is the encoded list.
func (l *list) link(text []byte) (*Earlier, error) {
	if len(l.Files) == 0 || slices.ContainsFunc(l.Files, isSnapshot) {
		return nil, errors.New("it is empty, or has a snapshot")
	}
	last, err := checkFiles(l.Earlier, l.Files)
	return &Earlier{SHA256: sha256hex.Sum(text), Last: last, Files: countOf(l.Earlier, l.Files), SizeBytes: sizeOf(l.Earlier, l.Files)}, err
}

func countOf(earlier *Earlier, files []File) int {
	if earlier == nil {
		return len(files)
	}
	return earlier.Files + len(files)
}

// fold moves ledger files to new lists if they are too many for the manifest, and returns the rest.
func (m *Manifest) fold(ctx context.Context, st backupstore.Store, chunks []File) ([]File, error) {
	if len(chunks) <= manifestFilesMax {
		return chunks, nil
	}
	last := len(chunks) - 1 // the next backup reads this one again
	for files := range slices.Chunk(chunks[:last], listFilesMax) {
		l := list{m.Earlier, files}
		text, err := json.Marshal(l)
		if err != nil {
			return nil, err
		}
		if m.Earlier, err = l.link(text); err != nil {
			return nil, err
		}
		want := File{SizeBytes: int64(len(text)), SHA256: m.Earlier.SHA256}
		if err := putChecked(ctx, st, m.key(m.Earlier.path()), bytes.NewReader(text), want, io.Discard); err != nil {
			return nil, err
		}
	}
	return chunks[last:], nil
}

// contents returns the snapshots of a backup, its ledger files with entries from the sequence number from on,
// and the lists that have some of these. The ledger files are in order.
func (m *Manifest) contents(ctx context.Context, st backupstore.Store, from synod.SeqNo) (files, lists []File, err error) {
	parts, count := [][]File{m.Files}, 0
	var meter *progress.Meter
	for e := m.Earlier; e != nil && e.Last >= from; {
		if meter == nil {
			meter = progress.Begin(ctx, "reading the list of files", 0)
		}
		l, size, err := m.readList(ctx, st, e)
		if err != nil {
			return nil, nil, err
		}
		if count += len(l.Files); count > copying.FilesMax {
			return nil, nil, fmt.Errorf("backup %s: %w: it has more than %d files", m.Name, ErrDamaged, copying.FilesMax)
		}
		meter.Add(size)
		parts, lists = append(parts, l.Files), append(lists, File{Path: e.path(), SizeBytes: size, SHA256: e.SHA256})
		e = l.Earlier
	}
	slices.Reverse(parts)
	return slices.DeleteFunc(slices.Concat(parts...), func(f File) bool {
		n, ok := nodefiles.CommittedChunk(path.Base(f.Path))
		return ok && n.End < from
	}), lists, nil
}

// readList reads the list to which e leads, and returns its size in bytes.
func (m *Manifest) readList(ctx context.Context, st backupstore.Store, e *Earlier) (l list, size int64, err error) {
	r, err := m.open(ctx, st, File{Path: e.path()})
	if err != nil {
		return l, 0, err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, listLimit))
	if err != nil {
		return l, 0, err
	}
	var found *Earlier
	if err = json.Unmarshal(text, &l); err == nil {
		found, err = l.link(text)
	}
	if err == nil && *found != *e {
		err = errors.New("it is not the list that the manifest names")
	}
	if err != nil {
		return l, 0, m.damagedFile(File{Path: e.path()}, fmt.Errorf("%s: %w", e.path(), err))
	}
	return l, int64(len(text)), nil
}
