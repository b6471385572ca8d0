package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"synod/internal/base/glob"
	"synod/internal/base/progress"
	"synod/internal/managed/provision/driver"
)

// Explain implements driver.Driver.
func (d *Driver) Explain(_ context.Context, network string, ordinal int, problem string) string {
	return problem + "; " + driver.DescribeLogTail(d.logTail(network, ordinal))
}

// Progress implements driver.Driver.
func (d *Driver) Progress(_ context.Context, network string, ordinal int) (progress.Status, bool) {
	return progress.LastIn(d.logTail(network, ordinal))
}

// logTail returns the end of a node's log, nil if it cannot be read.
func (d *Driver) logTail(network string, ordinal int) []byte {
	f, err := os.Open(d.LogFile(network, ordinal))
	if err != nil {
		return nil
	}
	defer f.Close()
	if size, err := f.Seek(0, io.SeekEnd); err != nil || size > driver.LogTailMax {
		if _, err := f.Seek(-driver.LogTailMax, io.SeekEnd); err != nil {
			return nil
		}
	} else if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(f, driver.LogTailMax))
	if err != nil {
		return nil
	}
	return text
}

// rotate rotates the log of a node if it is large. The node keeps the file open, so rotate copies
// the file and then truncates it. A line that the node writes between these two actions is lost.
// The copy gets its name before the truncation, so that readers of the log miss nothing.
func (d *Driver) rotate(network string, ordinal int) error {
	name := d.LogFile(network, ordinal)
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || info.Size() < d.o.LogSizeMax {
		return err
	}
	err = d.putAside(name)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return nil // an error would stop the observation that reports the full disk; the next one retries
	}
	if err != nil {
		return fmt.Errorf("rotate log: %w", err)
	}
	return nil
}

func (d *Driver) putAside(name string) error {
	in, err := os.OpenFile(name, os.O_RDWR, 0) //nolint:gosec // a file in the server's own directories
	if err != nil {
		return err
	}
	defer in.Close()
	next := name + ".next"
	out, err := os.OpenFile(next, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600) //nolint:gosec // a file in the server's own directories
	if err != nil {
		return err
	}
	defer out.Close()
	if _, err = io.Copy(out, in); err == nil {
		err = out.Sync()
	}
	if err != nil {
		return errors.Join(err, os.Remove(next))
	}
	for i := d.o.LogsMax; i > 1; i-- {
		if err := os.Rename(older(name, i-1), older(name, i)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := os.Rename(next, older(name, 1)); err != nil {
		return err
	}
	if _, err := io.Copy(out, in); err != nil { // lines that were written meanwhile
		return err
	}
	return in.Truncate(0)
}

// goneLogsMax is the number of removed nodes whose logs are kept for each network. Without it,
// nodes that fail at each start would fill the disk.
const goneLogsMax = 32

// dropOldLogs removes the logs of the oldest removed nodes, beyond goneLogsMax.
func (d *Driver) dropOldLogs(network string) error {
	files, err := glob.In(filepath.Dir(d.LogFile(network, 0)), "*.log*")
	if err != nil {
		return err
	}
	of := map[int][]string{}
	for _, file := range files {
		number, _, _ := strings.Cut(filepath.Base(file), ".")
		ordinal, err := strconv.Atoi(number)
		if err != nil {
			continue
		}
		if _, err := os.Stat(d.home(network, ordinal)); errors.Is(err, fs.ErrNotExist) {
			of[ordinal] = append(of[ordinal], file)
		}
	}
	gone := slices.Sorted(maps.Keys(of))
	for _, ordinal := range gone[:max(len(gone)-goneLogsMax, 0)] {
		for _, file := range of[ordinal] {
			if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

func older(name string, i int) string { return name + "." + strconv.Itoa(i) }
