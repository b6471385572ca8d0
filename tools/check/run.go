//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// runner is one invocation.
type runner struct {
	suite suite
	built source              // what the binaries are of
	locks map[string]*os.File // by stage; nil if another invocation runs that stage
	cpu   atomic.Int64        // of all commands that have ended
}

func (r *runner) cpuTime() time.Duration { return time.Duration(r.cpu.Load()) }

// run runs the selected parts that have not passed yet. The failure of a part is a result, and no error.
func (r *runner) run(ctx context.Context, stages []stage, selected selection) (err error) {
	if !r.suite.remembers() {
		err = os.RemoveAll(r.suite.dir())
		if err != nil {
			return err
		}
	}
	r.built, err = r.suite.readSource()
	if err != nil {
		return err
	}
	todo := r.built.queue(stages, selected)
	fmt.Printf("%d of %d parts to run, with their logs in %s\n", len(todo), len(allParts(stages)), r.suite.dir())
	if len(todo) == 0 {
		return nil
	}
	binaries, err := r.build(ctx)
	if err != nil {
		return err
	}
	defer binaries.Close()
	r.locks = map[string]*os.File{}
	defer r.releaseStages()
	return r.runAll(ctx, todo)
}

// lintStage has the quick checks, whose failures are the most frequent ones.
const lintStage = "lint"

// queue returns the parts to run: the linters, then the parts that failed last time, and then all others.
func (s source) queue(stages []stage, selected selection) []part {
	var linters, failed, others []part
	for _, p := range allParts(stages) {
		last := p.result()
		switch {
		case !selected.has(p) || !s.judge(p).canRun:
		case p.stage == lintStage:
			linters = append(linters, p)
		case last.Key != "" && !last.Passed:
			failed = append(failed, p)
		default:
			others = append(others, p)
		}
	}
	return slices.Concat(linters, failed, others)
}

// runAll starts the parts in their order, each as soon as the machine has room for it.
func (r *runner) runAll(ctx context.Context, todo []part) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	room := newMachine(len(todo))
	var running sync.WaitGroup
	for _, p := range todo {
		room.take(p)
		ours, err := r.enterStage(ctx, p.stage)
		err = cmp.Or(err, context.Cause(ctx))
		if err != nil {
			stop(err)
			break
		}
		if !ours {
			room.giveBack(p)
			continue
		}
		// Goroutine: runs one part, which ends with ctx. This function waits.
		running.Go(func() {
			defer room.giveBack(p)
			err := r.runPart(ctx, p)
			if err != nil {
				stop(err)
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// machine keeps count of the running parts. A part of the width 3 takes a third of the machine.
type machine struct {
	taken float64
	ended chan float64
}

func newMachine(parts int) *machine { return &machine{ended: make(chan float64, parts)} }

func (p part) share() float64 { return 1 / float64(p.width) }

// take waits until the part fits. Only one goroutine may call it.
func (m *machine) take(p part) {
	const roundingError = 1e-6
	for m.taken+p.share() > 1+roundingError {
		m.taken -= <-m.ended
	}
	m.taken += p.share()
}

func (m *machine) giveBack(p part) { m.ended <- p.share() }

func (r *runner) runPart(ctx context.Context, p part) error {
	before, err := r.readBuiltSource()
	if err != nil {
		return err
	}
	state := before.judge(p)
	if !state.canRun {
		return nil
	}
	out, err := newPartOutput(p)
	if err != nil {
		return err
	}
	ended, err := r.execute(ctx, p.command, out)
	err = errors.Join(err, out.Close())
	if err != nil {
		return err
	}
	after, err := r.readBuiltSource()
	if err != nil {
		return err
	}
	if after.judge(p).key != state.key {
		fmt.Printf("  %s does not count, because files have changed meanwhile: %s\n", p, strings.Join(after.changedSince(before), " "))
		return nil
	}
	// In the other suites, the tier skips many tests on purpose, and tools/left-out judges them.
	if r.suite.isOfCommit() {
		var allSkipped bool
		ended.Skipped, allSkipped, err = p.skips()
		if err != nil {
			return err
		}
		ended.Passed = ended.Passed && !allSkipped
	}
	ended.Key = state.key
	ended.Commit = before.commit
	ended.FailedBefore = state.result != nil
	err = p.record(ended)
	if err != nil {
		return err
	}
	if ended.Passed {
		fmt.Printf("  passed %s (%s)\n", p, rounded(ended.Took))
		return nil
	}
	fmt.Printf("  FAILED %s (%s): see %s\n%s", p, rounded(ended.Took), p.file(".log"), out.notShown())
	return p.keepLog()
}

// readBuiltSource fails if the checkout no longer has the product that was built.
func (r *runner) readBuiltSource() (source, error) {
	s, err := r.suite.readSource()
	if err == nil && s.product != r.built.product {
		changed := strings.Join(s.changedSince(r.built), " ")
		err = fmt.Errorf("the product has changed since the build: run make %s again. All changed files: %s", r.suite, changed)
	}
	return s, err
}
