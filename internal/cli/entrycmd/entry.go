package entrycmd

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/ledgerapp/wire"
)

// New makes the command synod entry.
func New(env *command.Env) *cobra.Command {
	group := command.NewGroup("entry", "Append, read and verify the entries of a ledger",
		newAppend(env), newGet(env), newList(env), newVerify(env), newImport(env), newExport(env))
	for _, c := range group.Commands() {
		run := c.RunE
		c.RunE = func(cmd *cobra.Command, a []string) error {
			if err := run(cmd, a); err != nil {
				return visibleError{err}
			}
			return nil
		}
	}
	return group
}

// access has the flags that name a ledger and its user.
type access struct {
	*command.Conn
	as, tokenFile string
}

func newAccess(env *command.Env, c *cobra.Command) *access {
	n := &access{Conn: command.NewConn(env, c)}
	c.Flags().StringVar(&n.as, "as", env.Getenv("SYNOD_USER"), "the user: NAME_cert.pem with NAME_privk.pem (SYNOD_USER)")
	c.Flags().StringVar(&n.tokenFile, "token-file", "", "file with a bearer token, instead of --as; read for each request")
	return n
}

func (n *access) credentials(cmd *cobra.Command) ([]client.Option, error) {
	if n.tokenFile == "" {
		return pemfile.ReadClientCertificate(n.as)
	}
	if cmd.Flags().Changed("as") {
		return nil, command.Usagef(cmd, "both --as and --token-file name a user: pass one")
	}
	token := func(context.Context) (string, error) {
		text, err := textfile.Read(n.tokenFile)
		return string(text), err
	}
	first, err := token(cmd.Context())
	if err != nil {
		return nil, fmt.Errorf("--token-file: %w", err)
	}
	if info, err := os.Stat(n.tokenFile); err == nil && info.Mode().IsRegular() {
		return []client.Option{client.WithTokenFunc(token)}, nil
	}
	return []client.Option{client.WithToken(first)}, nil // a pipe can be read only once
}

// check is Entry.Check without the exit code of a service's refusal.
func check(e wire.Entry) error {
	err := e.Check()
	if refused := refusal(err); refused.Message != "" {
		return fmt.Errorf("%s", refused.Message)
	}
	return err
}

// inParallel calls do for 0 to n-1. It returns the first index that failed, with its error, or n.
func inParallel(n, workers int, do func(i int) error) (int, error) {
	var next atomic.Int64
	var running sync.WaitGroup
	errs := make([]error, n)
	for range min(n, workers) {
		// Goroutine: takes indexes in order. It ends when none is left or one has failed; Wait is below.
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if errs[i] = do(i); errs[i] != nil {
					next.Store(int64(n))
				}
			}
		})
	}
	running.Wait()
	for i, err := range errs {
		if err != nil {
			return i, err
		}
	}
	return n, nil
}
