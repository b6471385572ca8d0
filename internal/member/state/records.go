package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"synod/internal/base/hint"
	"synod/internal/base/memo"
	"synod/internal/consortium/signing"
	"synod/internal/store/wholefile"
)

// ErrNoDirectory is the error for a user without a directory for state.
var ErrNoDirectory = errors.New("there is no directory for the member's records: set XDG_STATE_HOME to one that you keep")

// parsed has valid records by their text. A keeper reads them in each round of a recovery, and each recovery makes them longer.
var parsed memo.Cache[*signing.Records]

// sharedRecords is signing.ParseRecords for the text of a file, and for a caller that changes nothing.
func sharedRecords(text []byte) (*signing.Records, error) {
	return parsed.Get(text, func() (*signing.Records, error) {
		return signing.ParseRecords(append([]byte{}, text...)) // not nil, even if the file is empty
	})
}

// RecordsFile returns the file with the records of a member's key, or "" if the user has no directory for it.
func (d Dir) RecordsFile(memberKey string) string {
	return d.Path("records", memberKey+".json")
}

// RemoveRecords deletes the records of a key that is being destroyed. A file that stays behind does no harm.
func (d Dir) RemoveRecords(memberKey string) {
	file := d.RecordsFile(memberKey)
	if file != "" {
		_ = os.Remove(file)
		_ = os.Remove(file + ".lock")
	}
}

// Records returns the records of a member's key, which are empty if it has no file.
// Callers share the result, and must not change it; see UpdateRecords.
func (d Dir) Records(memberKey string) (*signing.Records, error) {
	text, err := d.RecordsText(memberKey)
	if err != nil {
		return nil, err
	}
	if text == nil {
		return signing.ParseRecords(nil)
	}
	return sharedRecords(text)
}

// IsCopy reports whether the records of a member on this machine call the service with a key a copy.
func (d Dir) IsCopy(key string) bool {
	k, err := d.readDespiteAnchor(key)
	return err == nil && k.isCopy
}

// MarkCopy sets status.Recovery.Copy if the records of a member on this machine call the service a copy.
func (d Dir) MarkCopy(status *signing.Status) {
	if status.Recovery == nil {
		return
	}
	for _, m := range status.Members {
		all, err := d.Records(m.Key) // the commands that sign report a damaged file
		if err == nil && all.IsCopy(status.Key) {
			status.Recovery.Copy = true
		}
	}
}

// RecordsText returns the text of a member's records, or nil if it has no file.
func (d Dir) RecordsText(memberKey string) ([]byte, error) {
	file := d.RecordsFile(memberKey)
	_, err := os.Lstat(file) // a link to a disk that is not mounted is no fresh start
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	text, err := wholefile.Read(file)
	if err == nil {
		_, err = sharedRecords(text)
	}
	if err != nil {
		return nil, hint.Add(fmt.Errorf("read the member's records %s: %w", file, err),
			"restore the file: it keeps you from signing two histories. If it is lost, move it away, and sign with another member's newest trust file as --policy")
	}
	return text, nil
}

// UpdateRecords changes a member's records under their own lock. When it returns nil, the result is on disk.
func (d Dir) UpdateRecords(ctx context.Context, memberKey string, change func(old []byte) ([]byte, error)) error {
	file := d.RecordsFile(memberKey)
	if file == "" {
		return ErrNoDirectory
	}
	held, err := Lock(ctx, file+".lock")
	if err != nil {
		return recordsNotSaved(file, err)
	}
	defer held.Close()
	old, err := d.RecordsText(memberKey)
	if err != nil {
		return err
	}
	next, err := change(old)
	if err != nil || bytes.Equal(old, next) {
		return err
	}
	err = wholefile.Write(file, next, 0o600)
	if err != nil {
		return recordsNotSaved(file, err)
	}
	return nil
}

func recordsNotSaved(file string, err error) error {
	return fmt.Errorf("save the member's records %s: %w", file, err)
}
