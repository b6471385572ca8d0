// Command manual writes the manual pages of all commands, and their completion for four
// shells, from the command tree of synod:
//
//	go -C tools/release run ./cmd/manual -time SECONDS DIR
//
// DIR gets man/man1 and completions, as a release has them below share. The same commands
// and time make the same bytes.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli"
)

func main() {
	seconds := flag.Int64("time", 0, "date of the pages, in seconds since 1970")
	flag.Parse()
	if err := run(flag.Arg(0), time.Unix(*seconds, 0).UTC()); err != nil {
		fmt.Fprintln(os.Stderr, "manual:", err)
		os.Exit(1)
	}
}

func run(dir string, date time.Time) error {
	if dir == "" {
		return errors.New("want a directory")
	}
	root := cli.Command()
	if err := writePages(root, filepath.Join(dir, "man/man1"), date); err != nil {
		return err
	}
	for shell, name := range map[string]string{"bash": "synod", "zsh": "_synod", "fish": "synod.fish", "powershell": "synod.ps1"} {
		var b bytes.Buffer
		err := cli.WriteCompletion(root, &b, shell)
		if err != nil {
			return fmt.Errorf("completion %s: %w", shell, err)
		}
		if err := write(filepath.Join(dir, "completions", shell, name), b.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

func writePages(c *cobra.Command, dir string, date time.Time) error {
	if err := write(filepath.Join(dir, pageName(c)+".1"), page(c, date)); err != nil {
		return err
	}
	for _, child := range c.Commands() {
		if child.Hidden {
			continue
		}
		if err := writePages(child, dir, date); err != nil {
			return err
		}
	}
	return nil
}

func write(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	return os.WriteFile(name, content, 0o644) //nolint:gosec // no secret
}
