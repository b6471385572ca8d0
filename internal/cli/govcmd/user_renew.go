package govcmd

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/expiry"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/member/pemfile"
	"synod/internal/store/keyfile"
	"synod/internal/store/userkeys"
)

const handoverHelp = `

The user keeps its ID and its data, so an application finds all that it has
stored. In a ledger, the new certificate gets the old one's roles, but is another
writer. The old certificate loses its access.

In a ledger, an administrator with a valid certificate decides this alone.
Otherwise members vote. Exit code 6: votes of other members are missing.`

func newUserRenew(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "renew NAME [--as MEMBER]",
		Short: "Renew a user's certificate, before or after it expires",
		Long: `Makes a new certificate for the key in NAME_privk.pem. Once the service accepts
it, it replaces NAME_cert.pem. Without --as, NAME itself acts as administrator
or member. If others have to act, the command says how: run it again afterwards.

A member's certificate never expires for votes and shares, and stays as it is. A
member who is a user too gets NAME_user_cert.pem, which synod entry and synod
proxy then use for --as NAME.` + handoverHelp,
		Example: "  synod user renew audit/member0\n  synod user renew keys/user0 --as keys/member0",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, h := command.NewPrinter(env, c), newHandover(env, c)
	life := addValidFor(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		a[0] = env.KeyPath(a[0])
		files, err := openRenewal(env, a[0])
		if err != nil {
			return err
		}
		ctx, done, err := h.connect(cmd.Context(), a[0])
		if err != nil {
			return err
		}
		defer done()
		err = h.renew(ctx, a[0], files, time.Duration(*life))
		if errors.Is(err, keyfile.ErrIssued) {
			return hint.Add(err, "get a new certificate for the same key from the issuer, and run: synod user replace OLD NEW --as MEMBER")
		}
		if err != nil {
			return h.printFailure(p, err, "once they have voted, run this command again")
		}
		return h.print(p, files.Present, keyfile.UserCertificate(a[0]))
	}
	return c
}

func openRenewal(env *command.Env, name string) (*keyfile.Renewal, error) {
	user, err := env.Keys().OpenUser(name)
	if err != nil {
		return nil, hint.Add(err, "NAME is the part of the file names before _cert.pem and _privk.pem, for instance keys/user0, or a key file")
	}
	key, err := user.Private()
	if err != nil {
		return nil, err
	}
	return keyfile.OpenRenewal(name, user.Certificate, key)
}

// renew takes the steps of a renewal that are still missing.
func (h *handover) renew(ctx context.Context, name string, files *keyfile.Renewal, life time.Duration) error {
	old, rights, err := h.find(ctx, append([]*x509.Certificate{files.Present}, files.Earlier...)...)
	if err != nil {
		return err
	}
	accepted := false
	if files.Next != nil {
		accepted, err = h.accepts(ctx, name, files.Next)
		if err != nil {
			return err
		}
	}
	lasts := !time.Now().Before(files.Present.NotBefore) && !expiry.Soon(files.Present.NotAfter, time.Now())
	switch {
	case accepted && (old == nil || h.keepOld || !h.canDecide()):
		// Others have done the rest since the last run.
	case old == nil && (h.canDecide() || !h.isLedger): // a ledger shows its users only to those who decide
		return notAUser(keyfile.UserCertificate(name))
	case old != nil && old != files.Present && h.canDecide() && lasts:
		return h.move(ctx, old, files.Present, rights) // it was renewed for another service, which must keep working
	default:
		err = files.Prepare(life)
		if err != nil {
			return err
		}
		if !h.canDecide() {
			return hint.Add(fmt.Errorf("wrote %s, but %s cannot give it access", files.NextFile(), name), fmt.Sprintf(
				"pass %s with --as. Or send both certificates to one, who runs: synod user replace %s %s --as NAME. Then run this command again",
				h.deciders(), hint.Quote(keyfile.UserCertificate(name)), hint.Quote(files.NextFile())))
		}
		err = h.move(ctx, old, files.Next, rights)
		if err != nil {
			return err
		}
	}
	return files.Finish(h.isMember(files.Present))
}

func newUserReplace(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "replace OLD NEW --as MEMBER",
		Short: "Accept the renewed certificate of another user, or its new key",
		Long: `OLD and NEW are files with certificates of the same key. The command needs none of
the user's secrets, and changes no file.

If the key is lost or stolen, pass --new-key. Members then always vote, and the
old key ends under all its certificates. Whoever holds the new key gets all that
the user has, so confirm with the user that NEW is theirs.` + handoverHelp,
		Example: "  synod user replace ann_cert.pem ann_next_cert.pem --as keys/member0",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p, h := command.NewPrinter(env, c), newHandover(env, c)
	c.Flags().BoolVar(&h.newKey, "new-key", false, "NEW has another key than OLD")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if len(h.as) == 0 {
			return command.Usagef(cmd, "pass a member, or a ledger's administrator, with --as")
		}
		if h.newKey && h.keepOld {
			return command.Usagef(cmd, "--new-key ends the old key: leave out --keep-old")
		}
		old, next, err := readRenewed(a[0], a[1], h.newKey)
		if err != nil {
			return err
		}
		ctx, done, err := h.connect(cmd.Context(), "")
		if err != nil {
			return err
		}
		defer done()
		if h.newKey {
			err = h.checkNewKey(ctx, old)
		}
		if err != nil {
			return err
		}
		found, rights, err := h.find(ctx, old, next)
		if err != nil {
			return err
		}
		switch found {
		case nil:
			return notAUser(a[0])
		case old:
			err = h.move(ctx, old, next, rights)
		}
		if err != nil {
			return h.printFailure(p, err, "")
		}
		return h.print(p, next, a[1])
	}
	return c
}

// readRenewed reads a certificate and its renewal. Anybody can send an administrator two files, so
// another key is refused without newKey: it would take over the user's rights. A stranger's certificate for the user's key would
// lock the user out, and an application may give rights by the subject.
func readRenewed(oldFile, nextFile string, newKey bool) (old, next *x509.Certificate, err error) {
	old, err = readLeaf(oldFile)
	if err != nil {
		return nil, nil, err
	}
	next, err = readLeaf(nextFile)
	if err != nil {
		return nil, nil, err
	}
	now := time.Now()
	switch {
	case old.Equal(next):
		err = fmt.Errorf("%s and %s are the same certificate", oldFile, nextFile)
	case newKey && userkeys.SameKey(old, next):
		err = fmt.Errorf("%s has the same key as %s: leave out --new-key, or make a new key", nextFile, oldFile)
	case !newKey && !userkeys.SameKey(old, next):
		err = fmt.Errorf("%s has another key than %s, so it is no renewal: if the user has a new key, pass --new-key", nextFile, oldFile)
	case newKey && !now.Before(next.NotBefore) && !now.After(next.NotAfter): // members vote on its subject and issuer
	case !newKey && !bytes.Equal(old.RawSubject, next.RawSubject):
		err = fmt.Errorf("%s has the subject %.100q instead of %.100q, so it is no renewal: add it as a new user", nextFile, next.Subject, old.Subject)
	case isSelfSigned(old) && !isSelfSigned(next):
		err = fmt.Errorf("%s is not signed with the user's key, so anybody can have made it: ask the user to run synod user renew", nextFile)
	case !isSelfSigned(old) && isSelfSigned(next):
		err = fmt.Errorf("%s is self-signed, but %s is from %.100q: ask that issuer for the renewal", nextFile, oldFile, old.Issuer)
	case now.Before(next.NotBefore) || now.After(next.NotAfter):
		err = fmt.Errorf("%s is not valid now, but from %s to %s", nextFile, next.NotBefore.Format(time.RFC3339), next.NotAfter.Format(time.RFC3339))
	}
	return old, next, err
}

func isSelfSigned(cert *x509.Certificate) bool {
	return cert.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature) == nil
}

func readLeaf(file string) (*x509.Certificate, error) {
	text, err := pemfile.Read(file, pemfile.Leaf)
	if err != nil {
		return nil, err
	}
	return identity.ParseCertPEM([]byte(text))
}

func notAUser(file string) error {
	return hint.Add(fmt.Errorf("%s is the certificate of no user of this service", file),
		"check --url. A user who was removed has to be added again. A member needs no renewal to vote or to send a share")
}
