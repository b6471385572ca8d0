package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

// New makes the command synod entry.
func New(env *command.Env) *cobra.Command {
	group := command.NewGroup("entry", "Append, read and verify the entries of a ledger",
		newAppend(env), newGet(env), newList(env), newVerify(env), newImport(env), newExport(env),
		newNotarize(env), newFind(env), newVerifyFile(env), newUser(env), newResetTime(env))
	finishEach(group)
	return group
}

// finishEach makes each command below a group save its history, and print errors safely.
func finishEach(group *cobra.Command) {
	for _, c := range group.Commands() {
		if c.HasSubCommands() {
			finishEach(c)
			continue
		}
		run := c.RunE
		c.RunE = func(cmd *cobra.Command, a []string) error {
			err := run(cmd, a)
			if h, ok := cmd.Context().Value(historyKey{}).(*history); ok {
				err = h.finish(cmd.Context(), err)
			}
			if err != nil {
				return visibleError{err}
			}
			return nil
		}
	}
}

// access has the flags that name a ledger and its user.
type access struct {
	*command.Conn
	as, tokenFile string
	history       history
	user          command.User // credentials sets it
}

func newAccess(env *command.Env, c *cobra.Command) *access {
	n := &access{Conn: command.NewConn(env, c)}
	c.Flags().StringVar(&n.as, "as", env.Getenv("SYNOD_USER"), "the user: NAME_cert.pem with NAME_privk.pem (SYNOD_USER)")
	c.Flags().StringVar(&n.tokenFile, "token-file", "", "file with a bearer token, instead of --as; read for each request")
	n.history.conn = n.Conn
	c.Flags().StringVar(&n.history.named, "state", "", "file that remembers the ledger's history, or "+noState+" (default: one for each ledger in the state directory)")
	return n
}

func (n *access) credentials(cmd *cobra.Command) ([]client.Option, error) {
	if n.tokenFile == "" {
		var err error
		n.user, err = command.ReadUser(n.Env(), n.as)
		return n.user.Options, err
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

// earlierIDs returns the IDs that the user had before synod user renew, the newest first.
func (n *access) earlierIDs() (ids []string, _ error) {
	certs, err := n.user.EarlierCertificates()
	for _, cert := range certs {
		ids = append(ids, wire.Fingerprint(cert.Raw))
	}
	return ids, err
}

func (n *access) connect(cmd *cobra.Command) (*entries.Ledger, error) {
	opts, err := n.credentials(cmd)
	if err != nil {
		return nil, err
	}
	cmd.SetContext(context.WithValue(cmd.Context(), historyKey{}, &n.history))
	s, err := n.history.connect(cmd.Context(), opts)
	if err != nil {
		return nil, n.explainOtherKey(err)
	}
	return entries.Open(cmd.Context(), s, n.URL, n.Timeout)
}

// explainOtherKey replaces the client's error for an unexpected key, whose advice is for programs.
func (n *access) explainOtherKey(err error) error {
	refused, ok := errors.AsType[*client.IdentityError](err)
	switch {
	case !ok || refused.Reason != client.ReasonChanged || n.Policy != "":
		return err
	case n.history.hasLeftKey(refused):
		return hint.Add(command.Unverified(fmt.Errorf("the service at %s has a key that it had left, as %s remembers", n.URL, n.history.file)),
			"this is the ledger from before a recovery: check --url. To use it beside its successor, name another file with --state")
	}
	return hint.Add(command.Unverified(fmt.Errorf("%s is not the certificate of the service at %s", n.ServiceCert, n.URL)),
		"check --service-cert and --url. After a recovery, `synod identity get` fetches the new certificate: let members confirm its fingerprint. "+
			"A trust file (--policy) follows recoveries by itself")
}

// warnIfPublic passes on the node's word, because the managed service could call a public ledger private.
func warnIfPublic(env *command.Env, l *entries.Ledger) {
	if !l.Private() {
		command.Warn(env, "the ledger is public: its operator, and whoever has its files, can read the entries")
	}
}
