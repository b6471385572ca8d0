//go:build unix

// Command release-check runs in turn all tests that CI leaves out, and continues where it has stopped.
// `make release-check` runs it in the root of the repository, and docs/internals/testing.md describes it.
//
// The script stages lists the stages and their parts. A part is one command. Its result counts while the
// product (tools/product), the part's own tests, its command and its recipes in the Makefile stay the same.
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
)

func main() {
	only := flag.String("only", "", "`stages` to run, separated by spaces; STAGE/PART selects one part")
	skip := flag.String("skip", "", "`stages` to leave out")
	status := flag.Bool("status", false, "run nothing, and print the table")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := check(ctx, selection{strings.Fields(*only), strings.Fields(*skip)}, *status)
	stop()
	if err != nil {
		fmt.Println("make release-check has NOT passed:", err)
		os.Exit(1)
	}
}

func check(ctx context.Context, selected selection, onlyStatus bool) error {
	stages, err := readPlan()
	if err != nil {
		return err
	}
	err = selected.check(stages)
	if err != nil {
		return err
	}
	var stopped error
	if !onlyStatus {
		stopped = run(ctx, stages, selected)
	}
	now, err := readSource()
	if err != nil {
		return err
	}
	return errors.Join(stopped, report(stages, selected, now, stopped == nil))
}
