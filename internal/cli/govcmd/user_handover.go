package govcmd

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
)

// handover moves the rights of a user from one certificate to another.
type handover struct {
	cmd       *cobra.Command
	conn      *command.Conn
	as, roles []string
	keepOld   bool

	// connect sets these.
	service       *client.Client
	isLedger      bool
	members       []synod.MemberID
	voters        []string       // the names of those who act, and are members
	administrator *client.Client // nil unless one of those who act is a ledger's administrator

	proposal *client.Proposal // nil unless move has made one
}

// userRights is what a service has stored about a user.
type userRights struct {
	roles []string        // in a ledger
	data  json.RawMessage // in other applications
}

func newHandover(env *command.Env, c *cobra.Command) *handover {
	h := &handover{cmd: c, conn: command.NewConn(env, c)}
	f := c.Flags()
	f.StringArrayVar(&h.as, "as", nil, "a member or a ledger's administrator, with NAME_cert.pem and NAME_privk.pem; may be repeated to cast several votes")
	f.BoolVar(&h.keepOld, "keep-old", false, "leave the old certificate its rights too, for programs that still run with it")
	f.StringArrayVar(&h.roles, "role", nil, "in a ledger: give this role, and do not look up the old ones; may be repeated")
	propose.AddReasonFlags(c)
	return h
}

// connect finds out what the people of --as may decide. Without that flag, self acts.
func (h *handover) connect(ctx context.Context, self string) (context.Context, func(), error) {
	ctx, service, disconnect, err := h.conn.Dial(ctx)
	if err != nil {
		return nil, nil, err
	}
	h.service = service
	done := func() {
		h.closeAdministrator()
		disconnect()
	}
	names := h.as
	if len(names) == 0 {
		names = []string{self}
	}
	err = h.readActors(ctx, names)
	if err != nil {
		done()
		return nil, nil, err
	}
	return ctx, done, nil
}

func (h *handover) closeAdministrator() {
	if h.administrator != nil {
		h.administrator.Close()
	}
}

func (h *handover) readActors(ctx context.Context, names []string) error {
	members, err := h.service.Members(ctx)
	if err != nil {
		return err
	}
	for _, m := range members {
		h.members = append(h.members, m.ID)
	}
	h.isLedger, err = hasLedgerActions(ctx, h.service)
	if err != nil {
		return err
	}
	if len(h.roles) > 0 && !h.isLedger {
		return command.Usagef(h.cmd, "--role is for ledgers, and this service is none")
	}
	for _, name := range names {
		key, err := h.conn.Env().Keys().Open(name)
		if err != nil {
			return err
		}
		if h.isMember(key.Certificate) {
			h.voters = append(h.voters, name)
		}
		if h.isLedger && h.administrator == nil {
			err = h.tryAdministrator(ctx, name)
		}
		if err != nil {
			return err
		}
	}
	if len(h.as) > 0 && !h.canDecide() {
		return fmt.Errorf("--as %s: want %s", h.as[0], h.deciders())
	}
	return nil
}

func (h *handover) isMember(cert *x509.Certificate) bool {
	return slices.Contains(h.members, identity.MemberIDOf(cert.Raw))
}

func (h *handover) canDecide() bool { return h.administrator != nil || len(h.voters) > 0 }

func (h *handover) deciders() string {
	if h.isLedger {
		return "a member or an administrator whose certificate is valid"
	}
	return "a member of this service"
}

// find returns the first of the certificates that is a user's, or nil.
func (h *handover) find(ctx context.Context, certs ...*x509.Certificate) (*x509.Certificate, userRights, error) {
	if h.isLedger {
		return h.findInLedger(ctx, certs)
	}
	for _, cert := range certs {
		var user struct {
			Row struct { // as in CCF, the route shows the table's whole row
				Data json.RawMessage `json:"user_data"`
			} `json:"userData"`
		}
		err := h.service.Governance(ctx, "service/users/"+sha256hex.Sum(cert.Raw), &user)
		if !synod.HasStatus(err, http.StatusNotFound) {
			return cert, userRights{data: user.Row.Data}, err
		}
	}
	return nil, userRights{}, nil
}

// accepts reports whether the service takes a certificate for the key of name.
func (h *handover) accepts(ctx context.Context, name string, cert *x509.Certificate) (bool, error) {
	if !h.isLedger {
		found, _, err := h.find(ctx, cert)
		return found != nil, err
	}
	user, err := h.dialAs(name, cert)
	if err != nil {
		return false, err
	}
	defer user.Close()
	roles, err := ledgerRoles(ctx, user, cert)
	return len(roles) > 0, err
}

// move gives next the rights, and takes them from old. The error is a *propose.Undecided while votes are missing.
func (h *handover) move(ctx context.Context, old, next *x509.Certificate, rights userRights) error {
	if h.administrator != nil {
		return h.moveAsAdministrator(ctx, old, next, rights.roles)
	}
	actions := []client.Action{h.grant(next, rights), h.revoke(old)}
	if h.keepOld {
		actions = actions[:1]
	}
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return err
	}
	var waits *propose.Undecided
	h.proposal, waits, err = propose.DecideTogether(ctx, h.cmd, h.service, h.voters, body)
	if waits != nil {
		return waits
	}
	return err
}

// grant returns the action that gives a certificate the rights. For a ledger it has only the fingerprint, because
// proposals are public and a certificate can name a person.
func (h *handover) grant(cert *x509.Certificate, rights userRights) client.Action {
	if h.isLedger {
		return client.Action{Name: wire.SetUserAction, Args: wire.Grant{UserID: wire.Fingerprint(cert.Raw), Roles: rights.roles}}
	}
	return client.Action{Name: "set_user", Args: map[string]any{"cert": identity.CertPEM(cert.Raw), "user_data": rights.data}}
}

// revoke returns the action that takes all rights from a certificate.
func (h *handover) revoke(cert *x509.Certificate) client.Action {
	if h.isLedger {
		return h.grant(cert, userRights{roles: []string{}})
	}
	return client.Action{Name: "remove_user", Args: map[string]any{"user_id": sha256hex.Sum(cert.Raw)}}
}

func (h *handover) print(p *command.Printer, cert *x509.Certificate, file string) error {
	id := sha256hex.Sum(cert.Raw)
	result := map[string]any{"id": id, "file": file, "notAfter": cert.NotAfter, "proposal": h.proposal}
	return p.Line(result, "renewed: %s is valid until %s, as user %s", file, cert.NotAfter.UTC().Format(time.DateOnly), id)
}

// printFailure prints the proposal if err says that it needs votes. advice may be empty.
func (h *handover) printFailure(p *command.Printer, err error, advice string) error {
	waits, ok := errors.AsType[*propose.Undecided](err)
	if !ok {
		return err
	}
	err = waits.Print(p, map[string]any{"proposal": h.proposal}, "renewed")
	return hint.Add(err, advice)
}
