package filelock

import "errors"

// ErrLocked is the error of TryLock for a file that is in use.
var ErrLocked = errors.New("another process holds the lock")
