package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"synod/internal/base/ctxtime"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// CleanChunks deletes old ledger files that have a copy in a read-only directory
// (files_cleanup.max_committed_ledger_chunks). The ledger then reads the copies.
func (s *FileServer) CleanChunks(ctx context.Context) error {
	said := ""
	for s.Config.FilesCleanup.ChunksMax != config.KeepAll && ctx.Err() == nil {
		_ = ctxtime.Sleep(ctx, s.Config.FilesCleanup.Interval)
		if s.State.Startup() != core.StatePartOfNetwork {
			continue // a recovery reads and renames the files
		}
		if err := s.removeCopiedChunks(ctx); err != nil && err.Error() != said {
			said = err.Error()
			s.Log.LogAttrs(ctx, slog.LevelWarn, "an old ledger file is kept", slog.String("err", said))
		}
	}
	return nil
}

// removeCopiedChunks returns the reason for the oldest file that it cannot remove.
func (s *FileServer) removeCopiedChunks(ctx context.Context) error {
	snapshots, err := s.Snapshots.List()
	if err != nil {
		return err
	}
	chunks := slices.DeleteFunc(s.Ledger.CommittedChunks(), func(name ledger.Name) bool {
		_, err := os.Lstat(filepath.Join(s.Config.Ledger.Directory, name.String()))
		return err != nil
	})
	var first error
	for _, name := range chunks[:max(0, int64(len(chunks))-s.Config.FilesCleanup.ChunksMax)] {
		// A recovery from the newest snapshot must need no other directory.
		if ctx.Err() != nil || (len(snapshots) > 0 && name.End >= snapshots[0].Name.SeqNo) {
			break
		}
		path := filepath.Join(s.Config.Ledger.Directory, name.String())
		err := removeIfCopied(path, s.Config.Ledger.ReadOnlyDirectories)
		if err == nil {
			s.Log.Info(ctx, "Removed an old ledger file that has a copy", slog.String("file", path))
		}
		first = cmp.Or(first, err)
	}
	return first
}

// removeIfCopied removes a file if one of the directories has a copy with the same name.
func removeIfCopied(path string, dirs []string) error {
	reason := fmt.Errorf("%s has no copy in ledger.read_only_directories", path)
	for _, dir := range dirs {
		err := checkCopy(path, filepath.Join(dir, filepath.Base(path)))
		if err == nil {
			_ = ledger.Disk().SyncDir(dir) // the copy's name may be in memory only; a read-only directory cannot be synced
			return os.Remove(path)
		}
		if !errors.Is(err, os.ErrNotExist) {
			reason = err
		}
	}
	return reason
}

// checkCopy returns an error unless other is a separate file with the same content.
func checkCopy(path, other string) error {
	own, ownErr := os.Stat(path)
	copied, copiedErr := os.Lstat(other)
	if copiedErr == nil && !copied.Mode().IsRegular() { // the ledger would not read it
		return fmt.Errorf("%s is a link, or no regular file: make a copy", other)
	}
	if ownErr == nil && copiedErr == nil && os.SameFile(own, copied) {
		return fmt.Errorf("%s is only another name of %s: make a copy", other, path)
	}
	return wholefile.CheckCopy(path, other)
}
