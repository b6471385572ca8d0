package managedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// whereHelp explains the first argument of the commands that work on a backup's files.
const whereHelp = `

With the name of a network, the server does this in that network's store. With
store:NAME, it does so in that store. With file:///DIRECTORY or
s3://BUCKET/PREFIX?auth=env&endpoint=HOST, the command needs no server.
auth=env takes the keys from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
AWS_SESSION_TOKEN, and auth=file from ~/.aws/credentials. s3://KEY:SECRET@BUCKET
works too, but other users of this machine can see a command's arguments.`

// knownToServer matches the name of a network or of a store.
var knownToServer = regexp.MustCompile(`^(store:.*|[A-Za-z][A-Za-z0-9-]*)$`)

// askAboutBackup has the server work on a backup in the store of a network, or in a named store. The server
// reports no progress, so there is no time limit unless the user sets one.
func (n *control) askAboutBackup(ctx context.Context, method, path, where, asOf string, out any) error {
	if !n.timeoutGiven() {
		n.timeout = 0
	}
	ctx, cl, done, err := n.dial(ctx)
	if err != nil {
		return err
	}
	defer done()
	parameter := "network"
	if strings.HasPrefix(where, "store:") {
		parameter = "uri"
	}
	_, err = cl.Do(ctx, armclient.Call{Method: method, Path: n.backupsPath() + "/" + path + queryOf(parameter, where, "asOf", asOf)}, out)
	refused, ok := errors.AsType[*armclient.Error](err)
	if ok && refused.Code == azure.CodeNoSuchPath {
		return fmt.Errorf("the server is too old for this: replace %s by the file: or s3: address of the store", where)
	}
	return damageFromServer(err)
}

// damageFromServer gives a backup that the server has refused the exit code of a failed verification.
func damageFromServer(err error) error {
	refused, ok := errors.AsType[*armclient.Error](err)
	if ok && refused.Code == model.CodeBackupDamaged {
		return command.Unverified(err)
	}
	return err
}

func newBackupDelete(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "delete NETWORK|ADDRESS BACKUP",
		Short: "Delete a backup from a store",
		Long: `Deletes a backup, and the files that no other backup shares. While Object Lock
protects any of these, it deletes nothing, and says until when. A bucket with
versioning hides the files until its own rules remove them (synod backup list
--hidden). Elsewhere, this cannot be undone.` + whereHelp,
		Example: "  synod backup delete bank bank-20260501-120000\n  synod backup delete file:///srv/backups bank-20260501-120000 --yes",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	n := newControl(env, c)
	c.RunE = func(cmd *cobra.Command, argv []string) (err error) {
		argv[1], err = n.resolveBackup(cmd, argv[1], n.backupsAt(cmd.Context(), argv[0]))
		if err != nil {
			return err
		}
		remove := func() error {
			return n.askAboutBackup(cmd.Context(), http.MethodDelete, url.PathEscape(argv[1]), argv[0], "", nil)
		}
		if !knownToServer.MatchString(argv[0]) {
			st, err := openStore(argv[0])
			if err != nil {
				return command.Usagef(cmd, "%w", err)
			}
			remove = func() error { return backup.Delete(cmd.Context(), st, argv[1]) }
		}
		if !*yes {
			if err := confirm(env, "This deletes the backup. Type its name to continue: ", argv[1], "nothing was deleted"); err != nil {
				return err
			}
		}
		if err := remove(); err != nil {
			return err
		}
		return p.Line(map[string]string{"name": argv[1], "state": "deleted"}, "%s: deleted", argv[1])
	}
	return c
}

// openStore opens an existing store without the server, which alone knows the names of stores.
func openStore(address string) (backupstore.Store, error) {
	if knownToServer.MatchString(address) {
		return nil, errors.New("only the server knows stores by name: use a file: or s3: address; store:default is file:///DATA/backups, where DATA is the server's data directory")
	}
	return backupstore.Policy{Roots: []string{"/"}, S3: true, MustExist: true, Ambient: true}.Open(address)
}
