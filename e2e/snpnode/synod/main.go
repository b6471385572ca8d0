// Command synod is the command synod for tests with snpnode: it trusts the test root in the file
// that SYNOD_SIMULATED_ROOT names. Releases do not contain it.
package main

import (
	"context"
	"fmt"
	"os"

	"synod/internal/cli"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
)

func main() {
	var root *simulated.Root
	pem, err := os.ReadFile(os.Getenv("SYNOD_SIMULATED_ROOT")) //nolint:gosec // the test chooses the file
	if err == nil {
		root, err = simulated.ParseRoot(pem)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "SYNOD_SIMULATED_ROOT must name a file of snpnode --make-root:", err)
		os.Exit(command.ExitUsage)
	}
	env := command.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Roots: root}
	os.Exit(cli.Run(context.Background(), env, os.Args[1:]))
}
