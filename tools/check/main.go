//go:build linux

// Command check runs the tests of make test, make check or make release-check, and remembers what has passed.
// The Makefile runs it in the root of the repository, and docs/internals/testing.md describes it.
//
// Each of these three suites has a script in the directory stages, which lists its stages and their parts.
// A part is one command. Its result counts while the product (tools/product), the part's own tests, its command
// and its recipes in the Makefile stay the same.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	if len(os.Args) == 3 && os.Args[1] == superviseFlag {
		os.Exit(supervise(os.Args[2]))
	}
	name := flag.String("suite", "check", "the `target` of make: test, check or release-check")
	only := flag.String("only", "", "`stages` to run, separated by spaces; STAGE/PART selects one part")
	skip := flag.String("skip", "", "`stages` to leave out")
	status := flag.Bool("status", false, "run nothing, and print the table")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := check(ctx, suite(*name), selection{strings.Fields(*only), strings.Fields(*skip)}, *status)
	stop()
	if err != nil {
		fmt.Printf("make %s has NOT passed: %v\n", *name, err)
		os.Exit(1)
	}
}

func check(ctx context.Context, su suite, selected selection, onlyStatus bool) error {
	began := time.Now()
	stages, err := su.readPlan()
	if err != nil {
		return err
	}
	err = selected.check(stages)
	if err != nil {
		return err
	}
	r := runner{suite: su}
	var stopped error
	if !onlyStatus {
		stopped = r.run(ctx, stages, selected)
	}
	now, err := su.readSource()
	if err != nil {
		return err
	}
	others, open := report(stages, selected, now)
	if !onlyStatus {
		fmt.Printf("This run took %s, with %s of CPU time.\n", rounded(time.Since(began)), rounded(r.cpuTime()))
	}
	err = errors.Join(stopped, open)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		fmt.Printf("The selected parts are done. make %s still lacks: %s\n", su, strings.Join(others, " "))
		return nil
	}
	err = su.finish(ctx, stages)
	if err != nil {
		return err
	}
	if su.isOfCommit() {
		fmt.Printf("make %s passed for the product of commit %s\n", su, now.commit)
		return nil
	}
	fmt.Printf("make %s passed\n", su)
	return nil
}

func rounded(d time.Duration) time.Duration { return d.Round(time.Second) }
