//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// run runs the selected parts that have not passed yet. The failure of a part is a result, and no error.
func run(ctx context.Context, stages []stage, selected selection) error {
	began, err := readSource()
	if err != nil {
		return err
	}
	binaries, err := openLock("binaries.lock")
	if err != nil {
		return err
	}
	defer binaries.Close()
	err = alone(ctx, func() error { return build(ctx, binaries, began.product) })
	if err != nil {
		return err
	}
	for _, s := range stages {
		err = runStage(ctx, s, selected, began.product)
		if err != nil {
			return err
		}
	}
	return nil
}

// alone calls do while no other invocation builds or installs anything.
func alone(ctx context.Context, do func() error) error {
	lock, err := openLock("prepare.lock")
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

// build builds the product, unless another invocation is using the binaries. Each invocation then holds
// a shared lock on the file binaries, which names the product that they are of.
func build(ctx context.Context, binaries *os.File, product string) error {
	unused, err := tryLock(binaries, syscall.LOCK_EX)
	if err != nil {
		return err
	}
	if unused {
		log := filepath.Join(stateDir, "build.log")
		fmt.Println("building, see", log)
		passed, err := execute(ctx, stagesScript+" build", log)
		if err != nil {
			return err
		}
		if !passed {
			return fmt.Errorf("the build has failed: see %s", log)
		}
		err = os.WriteFile(binaries.Name(), []byte(product), 0o600)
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
	if !shared || string(built) != product {
		return errors.New("another invocation is testing the binaries of another product: end it first")
	}
	return nil
}

func runStage(ctx context.Context, s stage, selected selection, product string) error {
	now, err := readSource()
	if err != nil {
		return err
	}
	todo := make(chan part, len(s.parts))
	for _, p := range s.parts {
		if selected.has(p) && now.judge(p).canRun {
			todo <- p
		}
	}
	close(todo)
	if len(todo) == 0 {
		return nil
	}
	// The parts of a stage share ports, a cluster or a page, so one invocation runs them.
	lock, err := openLock(s.name + "/lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	locked, err := tryLock(lock, syscall.LOCK_EX)
	if err != nil {
		return err
	}
	if !locked {
		fmt.Printf("%s: another invocation is running it\n", s.name)
		return nil
	}
	fmt.Printf("%s: %d of %d parts to run, see %s\n", s.name, len(todo), len(s.parts), filepath.Join(stateDir, s.name))
	err = alone(ctx, func() error {
		// A part makes what it lacks, so after a failure here it fails too, and its log has the reason.
		_, err := execute(ctx, stagesScript+" prepare "+s.name, filepath.Join(stateDir, s.name, "prepare.log"))
		return err
	})
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var workers sync.WaitGroup
	for range s.parts[0].width {
		// Goroutine: runs parts until none is left, or ctx ends. This function waits.
		workers.Go(func() {
			for p := range todo {
				err := runPart(ctx, p, product)
				if err != nil {
					stop(err)
					return
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

func runPart(ctx context.Context, p part, product string) error {
	before, err := readSourceOf(product)
	if err != nil {
		return err
	}
	state := before.judge(p)
	if !state.canRun {
		return nil
	}
	began := time.Now()
	passed, err := execute(ctx, p.command, p.file(".log"))
	if err != nil {
		return err
	}
	took := time.Since(began).Round(time.Second)
	after, err := readSourceOf(product)
	if err != nil {
		return err
	}
	if after.judge(p).key != state.key {
		fmt.Printf("  %s does not count: its tests have changed meanwhile\n", p)
		return nil
	}
	skipped, allSkipped, err := p.skips()
	if err != nil {
		return err
	}
	passed = passed && !allSkipped
	err = p.record(result{Key: state.key, Commit: before.commit, Passed: passed, Took: took, FailedBefore: state.result != nil, Skipped: skipped})
	if err != nil {
		return err
	}
	if passed {
		fmt.Printf("  passed %s (%s)\n", p, took)
		return nil
	}
	fmt.Printf("  FAILED %s (%s): see %s\n", p, took, p.file(".log"))
	return p.keepLog()
}

// readSourceOf fails if the checkout no longer has the product that was built.
func readSourceOf(product string) (source, error) {
	s, err := readSource()
	if err == nil && s.product != product {
		err = errors.New("the product has changed since the build: run make release-check again")
	}
	return s, err
}

// watched runs the command $1, and ends its process group when descriptor 3 is closed. That happens even if
// this process is killed. Otherwise the command would go on, and meet its own repetition.
const watched = `(read -r -u 3; kill -TERM 0) & exec bash -c "$1" 3<&-`

// execute runs a command with its output in a log, and reports whether it has succeeded.
func execute(ctx context.Context, command, logFile string) (bool, error) {
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	log, err := os.Create(logFile) //nolint:gosec // in stateDir
	if err != nil {
		return false, err
	}
	defer log.Close()
	_, err = fmt.Fprintln(log, "$", command)
	if err != nil {
		return false, err
	}
	watch, alive, err := os.Pipe()
	if err != nil {
		return false, err
	}
	defer watch.Close()
	defer alive.Close()
	cmd := exec.CommandContext(ctx, "bash", "-c", watched, "bash", command) //nolint:gosec // from the script stages
	// The options of the make that has started this process, such as -i, must not reach those of the parts.
	cmd.Env = append(os.Environ(), "MAKEFLAGS=")
	cmd.Stdout, cmd.Stderr = log, log
	cmd.ExtraFiles = []*os.File{watch}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = alive.Close
	cmd.WaitDelay = 30 * time.Second
	err = cmd.Run()
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	if cmd.ProcessState == nil {
		return false, err
	}
	return cmd.ProcessState.Success(), nil
}
