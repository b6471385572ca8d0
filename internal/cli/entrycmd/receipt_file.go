package entrycmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/store/wholefile"
)

// addReceiptFile adds the flags that save an entry's receipt.
func addReceiptFile(c *cobra.Command) *entries.ReceiptFile {
	var file entries.ReceiptFile
	f := c.Flags()
	f.StringVar(&file.Name, "receipt", "", "save the receipt in this new file; it includes the contents")
	f.BoolVar(&file.Metadata, "metadata", false, "let the saved receipt also prove the writer, time and tags")
	f.BoolVar(&file.Hidden, "hide-contents", false, "put only a digest of the entry into the saved receipt")
	return &file
}

// checkReceiptFile makes sure that a receipt can be saved, and replaces no other.
func checkReceiptFile(cmd *cobra.Command, file entries.ReceiptFile) error {
	switch {
	case file.Metadata && file.Hidden:
		return command.Usagef(cmd, "a receipt that hides its entry cannot prove the metadata: pass --metadata or --hide-contents")
	case file.Name == "" && (file.Metadata || file.Hidden):
		return command.Usagef(cmd, "--metadata and --hide-contents decide what a saved receipt has: pass --receipt FILE too")
	case file.Name == "":
		return nil
	}
	err := checkNewFiles(file.Name)
	if err != nil {
		return fmt.Errorf("--receipt needs a new file: %w", err)
	}
	return nil
}

// checkNewFiles makes sure that files can be created. They all exist for a moment, so two names of one file fail too.
func checkNewFiles(names ...string) error {
	if len(names) == 0 {
		return nil
	}
	first, rest := names[0], names[1:] //nolint:gosec // the list is not empty
	err := wholefile.Create(first, nil, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(checkNewFiles(rest...), wholefile.Remove(first))
}
