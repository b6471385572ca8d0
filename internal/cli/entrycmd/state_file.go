package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/store/filelock"
	"synod/internal/store/wholefile"
	"synod/internal/trust"
)

const (
	// Another command holds the lock only while it writes the file.
	stateLockWait  = 10 * time.Second
	stateLockPause = 10 * time.Millisecond
)

// errDamagedState is wrapped by the error for a file that can be read, but has no client's state.
var errDamagedState = errors.New("it is not the state file of a client")

// stateFile is the name of a file with a client.State. Unlike that of client.WithStateFile, it may be
// shared by processes that run at the same time.
type stateFile string

// Load returns the state, or nil if the file is missing. client.Connect verifies its signature.
func (f stateFile) Load() (*client.State, error) {
	state, err := client.ReadState(string(f))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err == nil, errors.As(err, new(*fs.PathError)):
		return state, err
	}
	return nil, fmt.Errorf("%s: %w: %w", f, errDamagedState, err)
}

// Advance stores a state's root and its members, each unless the file's reach as far. So the file never goes back.
func (f stateFile) Advance(ctx context.Context, state client.State) error {
	if err := wholefile.MkdirAll(filepath.Dir(string(f)), 0o700); err != nil {
		return err
	}
	lock, err := f.lock(ctx)
	if err != nil {
		return err
	}
	defer lock.Close()
	stored, err := f.Load()
	if err != nil {
		return err
	}
	if stored == nil {
		return wholefile.WriteJSON(string(f), state)
	}
	members := trust.NewerMembers(stored.Members, state.Members)
	if stored.Root.TxID.SeqNo >= state.Root.TxID.SeqNo {
		if members == stored.Members {
			return nil
		}
		state = *stored
	}
	state.Members = members
	return wholefile.WriteJSON(string(f), state)
}

// lock locks a second file, because each write replaces the first.
func (f stateFile) lock(ctx context.Context) (*os.File, error) {
	ctx, cancel := context.WithTimeout(ctx, stateLockWait)
	defer cancel()
	for {
		lock, err := filelock.TryLock(string(f) + ".lock")
		if !errors.Is(err, filelock.ErrLocked) {
			return lock, err
		}
		if ctxtime.Sleep(ctx, stateLockPause) != nil {
			return nil, fmt.Errorf("%s.lock: %w", f, err)
		}
	}
}
