package entrycmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

// notarized is what the commands print of a file and its entry.
type notarized struct {
	File          string   `json:"file"`
	Algorithm     string   `json:"algorithm"`
	Digest        string   `json:"digest"`
	TransactionID string   `json:"transactionId"`
	CollectionID  string   `json:"collectionId"`
	Writer        string   `json:"writer,omitempty"`
	Time          string   `json:"time,omitempty"`
	Tags          []string `json:"tags,omitempty"`
	Receipt       string   `json:"receipt,omitempty"` // the name of its file
	Trusted       *string  `json:"trusted"`
}

func newNotarized(file string, d wire.FileDigest, e wire.Entry, trusted *string) notarized {
	out := notarized{
		File: file, Algorithm: d.Kind, Digest: hex.EncodeToString(d.Value[:]),
		TransactionID: e.TransactionID, CollectionID: e.CollectionID, Trusted: trusted,
	}
	if e.Writer != "" { // only then does the receipt prove these
		out.Writer = e.Writer
		out.Time = e.Time
		out.Tags = e.Tags
	}
	return out
}

// openExactly opens a file, or standard input for "-". size is 0 if it is unknown.
func openExactly(env *command.Env, name string) (_ io.ReadCloser, size int64, _ error) {
	if name == "-" {
		return io.NopCloser(env.Stdin), 0, nil
	}
	info, err := os.Stat(name)
	if err == nil && info.IsDir() {
		return nil, 0, hint.Add(fmt.Errorf("%s is a directory", name), "name its files, or make an archive of it")
	}
	if err == nil {
		size = info.Size()
	}
	f, err := os.Open(name) //nolint:gosec // the user's own file
	return f, size, err
}

// digestOfFile hashes a file, or standard input for "-", and returns its size too.
func digestOfFile(ctx context.Context, env *command.Env, name string, salt entries.Salt) (wire.FileDigest, int64, error) {
	in, size, err := openExactly(env, name)
	if err != nil {
		return wire.FileDigest{}, 0, err
	}
	defer in.Close()
	return entries.DigestFile(ctx, progress.Begin(ctx, "hashing", size).Reader(in), salt)
}

// addSaltFile adds --salt to a command that looks for a file's entry. The result reads the salt, which is nil without the flag.
func addSaltFile(c *cobra.Command) func() (entries.Salt, error) {
	name := c.Flags().String("salt", "", "the salt file with which the file was notarized")
	return func() (entries.Salt, error) {
		if *name == "" {
			return nil, nil
		}
		salt, err := entries.ReadSalt(*name)
		if err != nil {
			return nil, fmt.Errorf("--salt: %w", err)
		}
		return salt, nil
	}
}
