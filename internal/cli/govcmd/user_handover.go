package govcmd

import (
	"cmp"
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
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/store/userkeys"
)

// handover moves the rights of a user from one certificate to another.
type handover struct {
	cmd       *cobra.Command
	conn      *command.Conn
	as, roles []string
	keepOld   bool
	newKey    bool

	// connect sets these.
	service       *client.Client
	isLedger      bool
	members       []synod.MemberID
	voters        []string       // the names of those who act, and are members
	administrator *client.Client // nil unless one of those who act is a ledger's administrator

	id       string           // of the user in an application, once find has seen it
	proposal *client.Proposal // nil unless move has made one
}

// userRights is what a service has stored about a user.
type userRights struct {
	roles []string // in a ledger
	id    string   // in other applications
	data  json.RawMessage
}

func newHandover(env *command.Env, c *cobra.Command) *handover {
	h := &handover{cmd: c, conn: command.NewConn(env, c)}
	f := c.Flags()
	f.StringArrayVar(&h.as, "as", nil, "a member or a ledger's administrator, with NAME_cert.pem and NAME_privk.pem; may be repeated to cast several votes")
	f.BoolVar(&h.keepOld, "keep-old", false, "leave the old certificate its rights too, for programs that still run with it")
	f.StringArrayVar(&h.roles, "role", nil, "in a ledger: give this role, and do not look up the old ones; may be repeated")
	propose.AddReasonFlags(c)
	command.AddYes(c)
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
		var user govwire.User
		err := h.service.Governance(ctx, govwire.ResourceUsers+"/"+fingerprintOf(cert), &user)
		if err != nil && !synod.HasStatus(err, http.StatusNotFound) {
			return nil, userRights{}, err
		}
		if userkeys.Admits([]byte(user.Certificate), fingerprintOf(cert)) { // a replaced first certificate still names the user
			h.id = user.ID
			return cert, userRights{id: user.ID, data: dataOf(user)}, nil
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
	if h.administrator != nil && !h.newKey {
		return h.moveAsAdministrator(ctx, old, next, rights.roles)
	}
	actions, err := h.actions(ctx, old, next, rights)
	if err != nil {
		return err
	}
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return err
	}
	var waits *propose.Undecided
	h.proposal, waits, err = propose.DecideTogether(ctx, h.cmd, h.service, h.voters, body)
	if waits != nil {
		return waits.ByID() // the other members lack the user's key
	}
	return err
}

// actions returns the proposal of move.
func (h *handover) actions(ctx context.Context, old, next *x509.Certificate, rights userRights) ([]client.Action, error) {
	var actions []client.Action
	switch {
	case h.isLedger && (h.keepOld || h.newKey):
		actions = []client.Action{setRoles(next, rights.roles)}
	case h.isLedger:
		actions = []client.Action{setRoles(next, rights.roles), setRoles(old, []string{})}
	case h.keepOld:
		actions = passID(rights.id, rights.data, next, old)
	default:
		actions = passID(rights.id, rights.data, next)
	}
	if h.newKey {
		users, err := govwire.ReadUsers(ctx, h.service.Governance)
		if err != nil {
			return nil, err
		}
		others := slices.DeleteFunc(users, func(u govwire.User) bool { return u.ID == rights.id })
		actions = append(actions, endKey(others, old, h.isLedger)...)
	}
	if h.isLedger {
		return actions, nil
	}
	return actions, checkNodesKeepIDs(ctx, h.cmd, h.service)
}

// checkNewKey refuses a replacement that would leave the old key some access.
func (h *handover) checkNewKey(ctx context.Context, old *x509.Certificate) error {
	if len(h.voters) == 0 {
		return errors.New("only members can end all certificates of a key: pass a member with --as")
	}
	member, err := memberWithKeyOf(ctx, h.service, old)
	if member != "" {
		return hint.Add(fmt.Errorf("the old key is also member %s, and would keep its vote", command.ShortID(member)),
			"synod member replace replaces it as a member and as a user")
	}
	return err
}

func (h *handover) print(p *command.Printer, cert *x509.Certificate, file string) error {
	id := cmp.Or(h.id, fingerprintOf(cert))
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
