//go:build e2e && linux

package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/cli"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/testkit"
	"synod/internal/trust"
)

// TestMain has this process be the program whose name it was started under, so that no test compiles one. It is a node
// if it runs on a simulated machine.
func TestMain(m *testing.M) {
	root := func() *simulated.Root {
		return testkit.Must(simulated.ParseRoot(testkit.Must(os.ReadFile(os.Getenv("SYNOD_SIMULATED_ROOT")))))
	}
	switch name := filepath.Base(os.Args[0]); {
	case name == "synod":
		env := command.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Roots: root()}
		os.Exit(cli.Run(trust.WithRoots(context.Background(), env.Roots), env, os.Args[1:]))
	case name == "workload":
		os.Exit(runWorkload(root(), os.Args[1:]))
	case os.Getenv("SYNOD_SIMULATED_SNP") != "":
		main()
	default:
		os.Exit(m.Run())
	}
}
