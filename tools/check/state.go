//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// result is how a part has ended. A part that was interrupted has none.
type result struct {
	Key    string // see source.key
	Commit string
	Passed bool
	Took   time.Duration
	CPU    time.Duration

	FailedBefore bool     // with the same key
	Skipped      []string // tests that have skipped themselves
}

func (p part) file(extension string) string {
	return filepath.Join(p.suite.dir(), p.String()+extension)
}

// result returns the part's last result. One that is missing or damaged has no key, so the part runs again.
func (p part) result() (r result) {
	text, err := os.ReadFile(p.file(".json"))
	if err != nil {
		return result{}
	}
	err = json.Unmarshal(text, &r)
	if err != nil {
		return result{}
	}
	return r
}

func (p part) record(r result) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(p.file(".json"), text, 0o600)
}

var testVerdict = regexp.MustCompile(`(?m)^ *--- (PASS|SKIP): (\S+)`)

// skips returns the tests that go test -v reports as skipped in the part's log, and whether these are all.
// A test skips itself if a tool is missing, and go test still exits with 0.
func (p part) skips() (skipped []string, all bool, err error) {
	text, err := os.ReadFile(p.file(".log"))
	if err != nil {
		return nil, false, err
	}
	verdicts := testVerdict.FindAllStringSubmatch(string(text), -1)
	for _, verdict := range verdicts {
		if verdict[1] == "SKIP" {
			skipped = append(skipped, verdict[2])
		}
	}
	if len(verdicts) == 0 && strings.Contains(string(text), "[no tests to run]") { // as after a rename
		return []string{"all tests"}, true, nil
	}
	return skipped, len(skipped) > 0 && len(skipped) == len(verdicts), nil
}

// These are the extensions of a part's other files.
const (
	failedLog = ".failed.log" // the log of its last failure
	eventsLog = ".events"     // what go test -json has printed
)

// keepLog saves the log of a failure from the next attempt. That may pass by luck, or with another random seed.
func (p part) keepLog() error {
	text, err := os.ReadFile(p.file(".log"))
	if err != nil {
		return err
	}
	return os.WriteFile(p.file(failedLog), text, 0o600) //nolint:gosec // in .cache
}

// openLock opens a file for flock. The system releases its lock when the process ends in any way.
func openLock(name string) (*os.File, error) {
	err := os.MkdirAll(filepath.Dir(name), 0o750)
	if err != nil {
		return nil, err
	}
	return os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // in .cache
}

// tryLock takes a lock of the kind syscall.LOCK_EX or LOCK_SH, unless another process is in the way.
func tryLock(f *os.File, kind int) (bool, error) {
	err := syscall.Flock(int(f.Fd()), kind|syscall.LOCK_NB) //nolint:gosec // a descriptor fits
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
