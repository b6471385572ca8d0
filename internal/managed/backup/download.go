package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/copying"
	"synod/internal/store/takeover"
	"synod/internal/store/wholefile"
)

// downloading marks a directory whose files Fetch has written, and may therefore change or remove.
const downloading = takeover.IncompleteFile

// Interrupted reports whether dir has the files of a Fetch that has not ended.
func Interrupted(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, downloading))
	return err == nil
}

// beginDownload prepares dir for these files. It removes those of another backup that was interrupted.
func beginDownload(dir string, files []File) error {
	ours, wanted := Interrupted(dir), map[string]bool{}
	for _, f := range files {
		wanted[f.Path] = true
	}
	for _, sub := range []string{ledgerDir, snapshotDir} {
		d := filepath.Join(dir, sub)
		if err := wholefile.MkdirAll(d, 0o700); err != nil {
			return err
		}
		entries, err := os.ReadDir(d)
		if err != nil || len(entries) > 0 && !ours {
			return errors.Join(err, fmt.Errorf("%s is not empty: use an empty directory for the backup", d))
		}
		for _, e := range entries {
			if wanted[sub+"/"+e.Name()] {
				continue
			}
			if err := os.Remove(filepath.Join(d, e.Name())); err != nil {
				return err
			}
		}
	}
	return wholefile.Write(filepath.Join(dir, downloading), nil, 0o600)
}

func endDownload(dir string) error { return wholefile.Remove(filepath.Join(dir, downloading)) }

func dropDownload(dir string) error {
	return errors.Join(os.RemoveAll(filepath.Join(dir, ledgerDir)), os.RemoveAll(filepath.Join(dir, snapshotDir)), endDownload(dir))
}

// download copies files of the backup to a directory that beginDownload has prepared.
func (m *Manifest) download(ctx context.Context, st backupstore.Store, files []File, dir string) error {
	meter := progress.Begin(ctx, "downloading the backup", sizeOf(nil, files))
	for _, f := range slices.Backward(files) { // the snapshot first: a continuous backup replaces it
		if err := m.downloadFile(ctx, st, f, filepath.Join(dir, filepath.FromSlash(f.Path)), metered{meter}); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manifest) downloadFile(ctx context.Context, st backupstore.Store, f File, to string, seen io.Writer) error {
	return wholefile.InPlace(filepath.Clean(to), os.O_RDWR|os.O_APPEND, 0o600, func(out *os.File) error {
		info, err := out.Stat()
		if err == nil && info.Size() < f.SizeBytes {
			err = copying.NeedRoom(filepath.Dir(to), f.SizeBytes-info.Size())
		}
		if err != nil {
			return err
		}
		err = m.complete(ctx, st, f, out, info.Size(), seen)
		if errors.Is(err, ErrDamaged) && info.Size() > 0 { // a crash may have spoiled the first part
			if err = os.Truncate(to, 0); err == nil {
				err = m.complete(ctx, st, f, out, 0, seen)
			}
		}
		return err
	})
}

// complete adds the rest of a file to the first have bytes in out, and checks the whole.
func (m *Manifest) complete(ctx context.Context, st backupstore.Store, f File, out *os.File, have int64, seen io.Writer) error {
	first := io.NewSectionReader(out, 0, have)
	if have > 0 && have >= f.SizeBytes {
		return m.checkFile(ctx, f, first, seen)
	}
	rest, err := m.open(ctx, st, f)
	if err != nil {
		return err
	}
	defer rest.Close()
	if s, ok := rest.(io.Seeker); ok && have > 0 {
		_, err = s.Seek(have, io.SeekStart)
	} else {
		_, err = io.CopyN(io.Discard, rest, have)
	}
	if err != nil && !errors.Is(err, io.EOF) { // checkFile reports a short file
		return err
	}
	return m.checkFile(ctx, f, io.MultiReader(first, io.TeeReader(rest, out)), seen)
}
