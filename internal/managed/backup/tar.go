package backup

import (
	"archive/tar"
	"context"
	"encoding/json"
	"io"
	"slices"

	"synod/internal/managed/backup/backupstore"
)

// WriteTar writes a backup as a tar archive: a directory that shares no file, with the manifest first. It
// returns an error that wraps ErrDamaged if a file does not match the manifest. The archive is not
// complete then.
func WriteTar(ctx context.Context, st backupstore.Store, m *Manifest, w io.Writer) error {
	files, lists, err := m.contents(ctx, st, 1)
	if err != nil {
		return err
	}
	alone := *m
	alone.Series, alone.Replaced = "", nil
	out := tar.NewWriter(w)
	text, err := json.MarshalIndent(alone, "", "  ")
	if err != nil {
		return err
	}
	header := func(name string, size int64) error {
		return out.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: m.Name + "/" + name, Size: size, Mode: 0o600, ModTime: m.UpdatedAt})
	}
	if err := header(manifestName, int64(len(text))); err != nil {
		return err
	}
	if _, err := out.Write(text); err != nil {
		return err
	}
	// A continuous backup replaces its pieces, so they do not wait for the other files.
	for _, f := range slices.Concat(m.pieces(), lists, slices.DeleteFunc(files, m.isPiece)) {
		if err := header(f.Path, f.SizeBytes); err != nil {
			return err
		}
		if err := m.copyFile(ctx, st, f, out); err != nil {
			return err
		}
	}
	return out.Close()
}
