package managedcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/armclient"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
	"synod/internal/verify/unpack"
)

const fetchHelp = `Downloads a backup through the server, so you need no keys of its store. The
command verifies the files with the key in the server's record of the network.
DIRECTORY must be new, and appears only when it is complete.

To restore seats, name restore in the data directory of synod seat run, as its
system user. The seat then stops its node, and offers the backup to the members.

Exit code 3: the backup is damaged, or is another service's.`

func newBackupFetch(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "fetch NETWORK BACKUP DIRECTORY", Short: "Download a backup's files, from which a node can recover", Long: fetchHelp,
		Example: "  synod backup fetch bank bank-20260501-120000 seat/restore", Args: command.Args(cobra.ExactArgs(3)),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		ctx, network, dir := cmd.Context(), argv[0], filepath.Clean(argv[2])
		_, err := os.Lstat(dir)
		if err == nil {
			return hint.Add(fmt.Errorf("%s already exists", dir), "name a new directory")
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		name, err := n.resolveBackup(cmd, argv[1], n.backupsOfServer(ctx, "", network))
		if err != nil {
			return err
		}
		found, err := n.fetchBackup(ctx, network, name, dir)
		if err != nil {
			return backupKeys{}.explain(err)
		}
		printWarnings(env, found.Warnings)
		return p.Line(found, "%s: %s verified up to %s, in %s", name, command.Counted(found.Entries, "transaction"), found.Good, dir)
	}
	return c
}

// fetchBackup works beside dir, because a seat takes that directory as soon as it exists.
func (n *control) fetchBackup(ctx context.Context, network, name, dir string) (_ *backup.Check, err error) {
	err = wholefile.MkdirAll(filepath.Dir(dir), 0o700)
	if err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp(filepath.Dir(dir), filepath.Base(dir)+".part-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	expected, err := n.expectedOfBackup(ctx, network, name)
	if err != nil {
		return nil, err
	}
	archive, files := filepath.Join(work, "backup.tar"), filepath.Join(work, "files")
	err = n.downloadBackup(ctx, network, name, archive)
	if err != nil {
		return nil, err
	}
	scratch := &unpack.Scratch{}
	defer command.RemoveUnpacked(n.env, scratch)
	unpacked, err := scratch.Top(ctx, archive)
	if err != nil {
		return nil, command.ArchiveError(err)
	}
	err = os.Remove(archive) // makes room for the files
	if err != nil {
		return nil, err
	}
	st, inside, err := backup.OpenUnpacked(ctx, unpacked)
	if err != nil {
		return nil, err
	}
	found, err := backup.Fetch(ctx, st, inside, files, expected)
	if err != nil {
		return nil, err
	}
	return found, wholefile.Rename(files, dir)
}

// expectedOfBackup returns the key and the end that the server has verified. The store must name neither.
func (n *control) expectedOfBackup(ctx context.Context, network, name string) (o backup.Options, err error) {
	var check model.BackupCheck
	err = n.askAboutBackup(ctx, http.MethodPost, url.PathEscape(name)+"/verify", network, "", &check)
	if err != nil {
		return o, err
	}
	if check.Trusted == nil {
		err = command.Unverified(errors.New("the server has no record of the key that has signed the backup"))
		return o, hint.Add(err, "run synod backup verify with the store's address, your trust file and --to")
	}
	key, err := trusted.ParseFingerprint(*check.Trusted)
	if err != nil {
		return o, err
	}
	o.Trusted = trusted.List{key}
	o.Contains, err = synod.ParseTxID(check.SignedUpTo)
	return o, err
}

// downloadBackup saves the archive, and says what a restore of it would undo.
func (n *control) downloadBackup(ctx context.Context, network, name, file string) error {
	ctx, cl, done, err := n.dial(ctx)
	if err != nil {
		return err
	}
	defer done()
	backups, err := listBackups(ctx, cl, n.backupsPath()+queryOf("network", network))
	if err != nil {
		return err
	}
	for _, b := range backups {
		if b.Share == name && b.RestoreWarning != "" {
			command.Warn(n.env, "%s", printable.OneLine(b.RestoreWarning))
		}
	}
	return wholefile.CreateFunc(file, 0o600, func(out *os.File) error {
		path := n.backupsPath() + "/" + url.PathEscape(name) + "/archive" + queryOf("network", network)
		_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path, Download: out}, nil)
		return err
	})
}
