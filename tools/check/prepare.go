//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// alone calls do while no other invocation builds or installs anything.
func alone(ctx context.Context, do func() error) error {
	lock, err := openLock(".cache/prepare.lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	for {
		locked, err := tryLock(lock, syscall.LOCK_EX)
		if err != nil {
			return err
		}
		if locked {
			return do()
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// build returns a shared lock on the binaries, which keeps other invocations from replacing them.
func (r *runner) build(ctx context.Context) (*os.File, error) {
	binaries, err := openLock(".cache/binaries.lock")
	if err != nil {
		return nil, err
	}
	err = alone(ctx, func() error { return r.buildUnlessUsed(ctx, binaries) })
	if err != nil {
		return nil, errors.Join(err, binaries.Close())
	}
	return binaries, nil
}

// buildUnlessUsed builds nothing if another invocation is using the binaries. The lock's file says what they were built for.
func (r *runner) buildUnlessUsed(ctx context.Context, binaries *os.File) error {
	wanted := string(r.suite) + " " + r.built.product
	unused, err := tryLock(binaries, syscall.LOCK_EX)
	if err != nil {
		return err
	}
	if unused {
		ended, err := r.execute(ctx, r.suite.script()+" build", os.Stdout)
		if err != nil {
			return err
		}
		if !ended.Passed {
			return errors.New("the build has failed: see its output above")
		}
		fmt.Printf("built in %s, with %s of CPU time\n", rounded(ended.Took), rounded(ended.CPU))
		err = os.WriteFile(binaries.Name(), []byte(wanted), 0o600)
		if err != nil {
			return err
		}
	}
	built, err := os.ReadFile(binaries.Name())
	if err != nil {
		return err
	}
	shared, err := tryLock(binaries, syscall.LOCK_SH)
	if err != nil {
		return err
	}
	if !shared || string(built) != wanted {
		return errors.New("another invocation is testing the binaries of another product, or for another target of make: end it first")
	}
	return nil
}

// enterStage prepares a stage before its first part, and reports whether this invocation may run it.
// The parts of a stage share ports, a cluster or a page, so only one invocation runs them.
func (r *runner) enterStage(ctx context.Context, name string) (bool, error) {
	lock, entered := r.locks[name]
	if entered {
		return lock != nil, nil
	}
	dir := filepath.Join(r.suite.dir(), name)
	lock, err := openLock(filepath.Join(dir, "lock"))
	if err != nil {
		return false, err
	}
	locked, err := tryLock(lock, syscall.LOCK_EX)
	if err != nil {
		return false, errors.Join(err, lock.Close())
	}
	if !locked {
		fmt.Printf("%s: another invocation is running it\n", name)
		r.locks[name] = nil
		return false, lock.Close()
	}
	r.locks[name] = lock
	log, err := os.Create(filepath.Join(dir, "prepare.log")) //nolint:gosec // in .cache
	if err != nil {
		return false, err
	}
	defer log.Close()
	return true, alone(ctx, func() error {
		// A part makes what it lacks, so after a failure here it fails too, and its log has the reason.
		_, err := r.execute(ctx, r.suite.script()+" prepare "+name, log)
		return err
	})
}

func (r *runner) releaseStages() {
	for _, lock := range r.locks {
		if lock != nil {
			_ = lock.Close() // nothing was written
		}
	}
}
