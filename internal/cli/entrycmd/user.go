package entrycmd

import (
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/todo"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/keyfile"
	"synod/internal/store/userkeys"
)

const userHelp = `USER is the file of a certificate (.pem, .crt or .cer), or an ID: a certificate's
SHA-256 fingerprint, or the oid or else the sub of the user's tokens.
Only an administrator may do this. The command waits for the commit.`

func newUser(env *command.Env) *cobra.Command {
	return command.NewGroup("user", "List, add and remove the users of a ledger", newUserList(env), newUserAdd(env), newUserRemove(env))
}

func newUserList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List all users of a ledger, with their roles and when they expire",
		Long: `Only an administrator may list the users. A certificate's ID is its SHA-256
fingerprint. Its end is unknown until the user writes, or until you add the user
again with the file of its certificate. A user is suspended if a recovery has
brought it back, and members are voting on its removal.`,
		Example: "  synod entry user list",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		users, err := l.Users(cmd.Context())
		if err != nil {
			return adviseOnUsers(err)
		}
		return command.PrintList(p, users, []string{"user", "roles", "expires"}, func(u wire.User) []string {
			roles := showRoles(u.AssignedRoles)
			if u.Suspended {
				roles += " (suspended)"
			}
			return []string{oneLine(u.UserID, 256), roles, showEnd(u.NotAfter)}
		})
	}
	return c
}

func newUserAdd(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "add USER --role ROLE",
		Short:   "Add a user to a ledger, or replace its roles",
		Long:    "A Reader may read, a Contributor also append, and an Administrator also manage users.\n\n" + userHelp,
		Example: "  synod entry user add alice_cert.pem --role Contributor\n  synod entry user add billing --role Reader",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n, idOf := newPrinter(env, c), newAccess(env, c), addUserID(c)
	roles := c.Flags().StringArray("role", nil, "Reader, Contributor, Administrator or a custom role; may be repeated")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if len(*roles) == 0 || slices.Contains(*roles, "") {
			return command.Usagef(cmd, "pass the user's role with --role: Reader, Contributor, Administrator or a custom role")
		}
		id, cert, err := idOf(a[0])
		if err != nil {
			return err
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		user, before, err := l.SetUser(cmd.Context(), id, cert, *roles)
		if err != nil {
			return adviseOnUsers(err)
		}
		noteRoles(cmd.Context(), env, l, user.UserID, before, user.AssignedRoles)
		if len(before) > 0 {
			return p.Line(user, "%s is now %s, and was %s: committed", oneLine(user.UserID, 256), showRoles(user.AssignedRoles), showRoles(before))
		}
		return p.Line(user, "added %s as %s: committed", oneLine(user.UserID, 256), showRoles(user.AssignedRoles))
	}
	return c
}

func newUserRemove(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "remove USER",
		Short: "Remove a user from a ledger",
		Long: `Ends the roles of the user's key, under each certificate that was made for it.
With NAME_earlier_certs.pem, which a renewal has written, the renewed certificate
beside that file keeps its roles. The user's entries stay. The last administrator
cannot be removed.

` + userHelp,
		Example: "  synod entry user remove alice_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n, idOf := newPrinter(env, c), newAccess(env, c), addUserID(c)
	keepKey := c.Flags().Bool("keep-key", false, "remove only this certificate, and leave other certificates of its key their roles")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		id, cert, err := idOf(a[0])
		if err != nil {
			return err
		}
		keepsKey := *keepKey
		if cert != nil && !keepsKey {
			keepsKey, err = isRenewed(a[0], cert)
		}
		if err != nil {
			return command.Usagef(cmd, "%s is from a renewal, but the renewed certificate cannot be read: %v. "+
				"To remove only the earlier certificate, add --keep-key. To remove the user, pass its present certificate", a[0], err)
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		if cert == nil && !keepsKey && wire.IsFingerprint(id) {
			cert, err = command.CertificateOf(cmd.Context(), l.Client(), id)
		}
		if err != nil {
			return err
		}
		removal, err := l.RemoveUser(cmd.Context(), id, cert, keepsKey)
		if removal.Key != "" {
			noteEnding(cmd.Context(), env, l, removal.Key)
		}
		if err != nil {
			return adviseOnUsers(err)
		}
		user := removal.User
		if len(user.AssignedRoles) == 0 {
			return p.Line(user, "removed the other certificates of the key of %s: committed", oneLine(user.UserID, 256))
		}
		if removal.Key == "" && !keepsKey && wire.IsFingerprint(id) {
			command.Warn(env, "other certificates of this key keep their roles. To end them too, run the command again once all nodes run Synod 0.7.0 or later")
		}
		noteRoles(cmd.Context(), env, l, user.UserID, user.AssignedRoles, nil)
		return p.Line(user, "removed %s, who was %s: committed", oneLine(user.UserID, 256), showRoles(user.AssignedRoles))
	}
	return c
}

// isRenewed reports whether a file has earlier certificates, whose key is still in use. The last step of a shipper's
// renewal removes such a file's certificate, and must not shut the shipper out.
func isRenewed(file string, earlier *x509.Certificate) (bool, error) {
	renewed := keyfile.RenewedOf(file)
	if renewed == "" {
		return false, nil
	}
	_, present, err := readUser(renewed)
	return present != nil && userkeys.SameKey(earlier, present), err
}

const notRemembered = "this change is not remembered, so a restore could undo it unnoticed: %v"

// noteEnding is noteRoles for a key that has ended.
func noteEnding(ctx context.Context, env *command.Env, l *entries.Ledger, key string) {
	err := env.State().SeeEnding(ctx, l.Fingerprint(), key)
	if err != nil {
		command.Warn(env, notRemembered, err)
	}
}

// noteRoles is for an administrator who is also a member, whose approval of a restore must know what it has removed.
func noteRoles(ctx context.Context, env *command.Env, l *entries.Ledger, id string, before, after []string) {
	undone, err := env.State().SeeRoles(ctx, l.Fingerprint(), id, before, after)
	if err != nil {
		command.Warn(env, notRemembered, err)
	}
	if len(undone) > 0 {
		command.Warn(env, "you have seen the removal of %s, and your approval of a recovery would repeat it. To end that, run: synod %s",
			recovery.List(undone), todo.LiftCommand(recovery.Names(undone)))
	}
}

// addUserID adds --id. The result returns the ID of the user that an argument names, and its certificate or nil.
func addUserID(c *cobra.Command) func(string) (string, *x509.Certificate, error) {
	isID := c.Flags().Bool("id", false, "USER is an ID, even if it looks like a file")
	return func(text string) (string, *x509.Certificate, error) {
		if text == "" {
			return "", nil, command.Usagef(c, "USER is empty: if you passed a shell variable, check that it is set")
		}
		if *isID {
			return text, nil, nil
		}
		id, cert, err := readUser(text)
		if err != nil || id != text {
			return id, cert, err
		}
		// --as takes such a name, but here it would give the role to whoever has a token with that subject.
		for _, file := range []string{text + "_cert.pem", text} {
			if info, err := os.Stat(file); err == nil && !info.IsDir() {
				return "", nil, command.Usagef(c, "%s would be taken as an ID, but there is a file %s: pass a certificate whose name ends in .pem, .crt or .cer, or add --id", text, file)
			}
		}
		return id, nil, nil
	}
}

func showEnd(end time.Time) string {
	if end.IsZero() {
		return "unknown"
	}
	return end.UTC().Format(time.DateOnly)
}

func showRoles(roles []string) string { return oneLine(strings.Join(roles, ","), 1000) }

// adviseOnUsers adds the next step to an error of the routes for users.
func adviseOnUsers(err error) error {
	refused, isRefusal := errors.AsType[*synod.Error](err)
	switch {
	case entries.MayBeCommitted(err):
		return hint.Add(err, "the change may be committed: check with `synod entry user list`")
	case errors.Is(err, entries.ErrKeyUnknown):
		return hint.Add(err, "pass the file of the user's certificate. To remove only this certificate, add --keep-key")
	case !isRefusal:
		return err
	case refused.Status == http.StatusForbidden:
		return hint.Add(err, "name an administrator with --as, SYNOD_USER or --token-file. If none is left, members can name one: see docs/ledger/administer.md")
	case refused.Status == http.StatusNotFound:
		return hint.Add(err, "`synod entry user list` shows the ID of each user")
	case refused.Code == wire.CodeConflict:
		return hint.Add(err, "`synod entry user add USER --role Administrator` adds one")
	}
	return err
}
