package command

import (
	"context"
	"errors"
	"fmt"

	"synod/internal/base/hint"
	"synod/internal/verify/unpack"
)

// OpenLedger returns the directories with the ledger files in paths, which may also be archives, backups or
// single files. done removes what was unpacked.
func OpenLedger(ctx context.Context, env *Env, paths []string) (dirs []string, done func(), err error) {
	scratch := &unpack.Scratch{}
	done = func() { RemoveUnpacked(env, scratch) }
	dirs, err = scratch.Ledger(ctx, paths)
	if err != nil {
		done()
		return nil, nil, ArchiveError(err)
	}
	for _, note := range scratch.Notes {
		_, _ = fmt.Fprintf(env.Stderr, "note: %s\n", note)
	}
	return dirs, done, nil
}

// RemoveUnpacked removes the temporary files of an archive.
func RemoveUnpacked(env *Env, scratch *unpack.Scratch) {
	err := scratch.Close()
	if err != nil {
		Warn(env, "temporary files remain: %v", err)
	}
}

// ArchiveError gives an error of package unpack its exit code and its hint.
func ArchiveError(err error) error {
	switch {
	case errors.Is(err, unpack.ErrRefused):
		return Unverified(err)
	case errors.Is(err, unpack.ErrNoArchive):
		return hint.Add(err, "pass a directory, a backup's .tar or .tar.gz, or ledger files under their own names. "+
			"For a receipt, use synod receipt verify, and for an export of entries, synod entry verify")
	}
	return err
}
