package bench

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// evict removes a file from the page cache, so that the next reader waits for the disk.
func evict(path string) error {
	f, err := os.Open(path) //nolint:gosec // a file of the benchmark
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}
