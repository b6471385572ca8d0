package config

import (
	"errors"
	"fmt"
	"os"
	"time"

	"synod/internal/store/hostfile"
)

// retryInterval is the pause between two tries of Load (CCF: src/host/run.cpp).
const retryInterval = 100 * time.Millisecond

// Load reads the file at path. If the file is missing or is not JSON, it retries until
// timeout has passed, because some containers mount the file late. It does not retry after
// other errors.
func Load(path string, timeout time.Duration, defaults ...Defaults) (*Config, error) {
	end := time.Now().Add(timeout)
	for {
		c, err := load(path, defaults)
		if err == nil || !retryable(err) || !time.Now().Before(end) {
			return c, err
		}
		time.Sleep(min(retryInterval, max(0, time.Until(end))))
	}
}

func load(path string, defaults []Defaults) (*Config, error) {
	text, err := hostfile.ReadConfiguration(path, FileSizeMax)
	if err != nil {
		return nil, fmt.Errorf("read configuration %s: %w", path, err)
	}
	c, err := Parse(text, defaults...)
	if faulty, ok := errors.AsType[*Error](err); ok {
		faulty.File = path
	}
	return c, err
}

func retryable(err error) bool {
	if faulty, ok := errors.AsType[*Error](err); ok {
		return faulty.Syntax
	}
	return errors.Is(err, os.ErrNotExist)
}
