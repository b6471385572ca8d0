package ledgercmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/wholefile"
)

func newLedgerPrune(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "prune DIR --snapshots DIR --copy DIR",
		Short: "Remove ledger files that a snapshot and a copy replace",
		Long: `Removes the committed files of a ledger directory that end before a snapshot, if
the snapshot verifies with the service's certificate and the copy of each file
is identical. Otherwise removes nothing and prints the reason. History and
receipts still need the removed files: add the copy to
ledger.read_only_directories of the node.

Stop the node first, unless it already has the copy as a read-only directory.

This only moves files to an archive. It erases nothing, and removes no snapshot.
To let old transactions go, members vote for retention.`,
		Example: "  synod ledger prune ledger --snapshots snapshots --copy backup --service-cert service_cert.pem --dry-run",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	trust := command.NewOfflineTrust(env, c, "certificate of the service that made the snapshot, PEM")
	snapshots := c.Flags().String("snapshots", "", "directory of the snapshots")
	copied := c.Flags().String("copy", "", "directory that holds copies of the files")
	dry := c.Flags().Bool("dry-run", false, "print what would be removed, and remove nothing")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if *snapshots == "" || *copied == "" || !trust.Given() {
			return command.Usagef(cmd, "pass --snapshots, --copy and --service-cert or --policy")
		}
		keys, err := trust.Keys(cmd.Context())
		if err != nil {
			return err
		}
		from, signer, err := newestSnapshot(*snapshots, keys)
		if err != nil {
			return err
		}
		files, err := prunable(a[0], *copied, from)
		if err != nil {
			return err
		}
		if !*dry {
			for _, name := range files {
				if err := os.Remove(filepath.Join(a[0], name)); err != nil {
					return err
				}
			}
		}
		verb := "removed"
		if *dry {
			verb = "would remove"
		}
		if files == nil {
			files = []string{}
		}
		return p.Line(map[string]any{"snapshot": from, "files": files, "removed": !*dry, "trusted": signer},
			"%s %s before the snapshot of entry %d\nthe snapshot is signed by the trusted key %s", verb, command.Counted(len(files), "file"), from, signer)
	}
	return c
}

// newestSnapshot returns the entry of the newest snapshot that a trusted key has signed, and that key's fingerprint.
func newestSnapshot(dir string, keys trusted.List) (newest synod.SeqNo, signer string, err error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return 0, "", err
	}
	var refused error
	for _, file := range files {
		name, ok := ledger.ParseSnapshotName(file.Name())
		if !ok || !name.Committed || name.SeqNo <= newest {
			continue
		}
		for _, key := range keys {
			_, err := verifySnapshot(filepath.Join(dir, file.Name()), snapshot.Trust{Service: key.PEM(), Name: name})
			if err != nil {
				refused = errors.Join(refused, fmt.Errorf("%s: %w", file.Name(), err))
				continue
			}
			newest, signer = name.SeqNo, key.Fingerprint()
			break
		}
	}
	if newest == 0 {
		return 0, "", errors.Join(fmt.Errorf("no usable snapshot in %s", dir), refused)
	}
	return newest, signer, nil
}

func verifySnapshot(path string, trust snapshot.Trust) (*snapshot.Proof, error) {
	f, err := os.Open(path) //nolint:gosec // the user names the file
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return snapshot.Verify(f, info.Size(), trust)
}

// prunable are the names of the committed files that end before an entry, each of
// which has a copy.
func prunable(dir, copied string, before synod.SeqNo) ([]string, error) {
	chunks, _, err := ledger.List(dir)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, c := range ledger.OnlyCommitted(chunks) {
		if c.Last >= before {
			continue
		}
		name := filepath.Base(c.File)
		if err := wholefile.CheckCopy(c.File, filepath.Join(copied, name)); errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("nothing was removed: %s has no copy: %w", name, err)
		} else if err != nil {
			return nil, fmt.Errorf("nothing was removed: %w", err)
		}
		names = append(names, name)
	}
	return names, nil
}
