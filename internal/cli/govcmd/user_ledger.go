package govcmd

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/keyfile"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

func ledgerUserPath(cert *x509.Certificate) string {
	return "/app/ledgerUsers/" + wire.Fingerprint(cert.Raw) + "?api-version=" + wire.APIVersion
}

func keyHeader(cert *x509.Certificate) http.Header {
	header := http.Header{}
	header.Set(wire.KeyHeader, userkeys.KeyID(cert))
	return header
}

// dialAs returns a further client for the service, which shows a certificate for the key of name.
func (h *handover) dialAs(name string, cert *x509.Certificate) (*client.Client, error) {
	user, err := h.conn.Env().Keys().OpenUser(name)
	if err != nil {
		return nil, err
	}
	key, err := user.Private()
	if err != nil {
		return nil, err
	}
	opts := []client.Option{
		client.WithServiceCertificate(h.service.ServiceCertificate()),
		client.WithClientKey([]byte(identity.CertPEM(cert.Raw)), key),
	}
	if h.conn.AllowExpired {
		opts = append(opts, client.WithExpiredCertificates())
	}
	return client.Dial(h.service.URL(), opts...)
}

// ledgerRoles returns the roles of a certificate. There are none if it, or the caller's, is expired or unknown,
// or if its key has ended: a renewal would let that key in again.
func ledgerRoles(ctx context.Context, caller *client.Client, cert *x509.Certificate) ([]string, error) {
	resp, err := caller.Do(ctx, client.Request{Path: ledgerUserPath(cert), Header: keyHeader(cert)})
	if synod.HasStatus(err, http.StatusUnauthorized) || synod.HasStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var user wire.User
	err = json.Unmarshal(resp.Body, &user)
	return user.AssignedRoles, err
}

// tryAdministrator sets h.administrator if the ledger takes name as one.
func (h *handover) tryAdministrator(ctx context.Context, name string) error {
	cert, err := readLeaf(keyfile.UserCertificate(name))
	if err != nil {
		return err
	}
	caller, err := h.dialAs(name, cert)
	if err != nil {
		return err
	}
	roles, err := ledgerRoles(ctx, caller, cert)
	if !slices.Contains(roles, wire.Administrator) {
		caller.Close()
		return err
	}
	h.administrator = caller
	return nil
}

func (h *handover) findInLedger(ctx context.Context, certs []*x509.Certificate) (_ *x509.Certificate, _ userRights, err error) {
	if !h.canDecide() {
		return nil, userRights{}, nil
	}
	if len(h.roles) > 0 {
		return certs[0], userRights{roles: h.roles}, nil
	}
	var history knownRoles
	if h.administrator == nil {
		history, err = h.rolesFromHistory(ctx)
		if err != nil {
			return nil, userRights{}, hint.Add(fmt.Errorf("read the user's roles from the ledger's history: %w", err),
				"wait longer with --timeout, or name the roles, for instance with --role Administrator")
		}
	}
	for _, cert := range certs {
		roles, isKnown := history.byID[wire.Fingerprint(cert.Raw)]
		if !isKnown && history.horizon > 0 {
			return nil, userRights{}, hint.Add(
				fmt.Errorf("the user's roles are not known: retention has removed the transactions up to %d, and no later one sets them", history.horizon),
				"name the roles, for instance with --role Administrator, or let an administrator run the command")
		}
		if h.administrator != nil {
			roles, err = ledgerRoles(ctx, h.administrator, cert)
		}
		if err != nil || len(roles) > 0 {
			return cert, userRights{roles: roles}, err
		}
	}
	return nil, userRights{}, nil
}

// knownRoles has the present roles of the users whose roles were set after the horizon. An earlier grant of the members
// is still in the ledger, but proves nothing: an administrator may have taken it back in a transaction that is gone.
type knownRoles struct {
	byID    map[string][]string
	horizon synod.SeqNo
}

// rolesFromHistory returns the present roles of users. The application shows them to nobody once the
// last administrator's certificate has expired. But a member can follow its public maps, whatever the dates.
func (h *handover) rolesFromHistory(ctx context.Context) (knownRoles, error) {
	key, err := h.conn.Env().Keys().Open(h.voters[0])
	if err != nil {
		return knownRoles{}, err
	}
	member, err := h.dialAs(h.voters[0], key.Certificate)
	if err != nil {
		return knownRoles{}, err
	}
	defer member.Close()
	newest, err := member.Get(ctx, "/node/network", nil)
	if err != nil {
		return knownRoles{}, err
	}
	// A signature follows each transaction, and shows that the feed has passed it.
	maps := strings.Join([]string{wire.GrantedMap, wire.AssignedMap, tables.COSESignatures}, ",")
	roles := knownRoles{byID: map[string][]string{}}
	complete := errors.New("the history is complete")
	err = member.Follow(ctx, client.Feed{Path: "/node/changes?maps=" + maps, FromStart: true, SkipGone: true}, func(e client.Event) error {
		var err error
		if e.Skipped {
			roles = knownRoles{byID: map[string][]string{}, horizon: e.ID.SeqNo}
		} else {
			err = applyRoles(roles.byID, e.Data)
		}
		if err == nil && e.ID.SeqNo >= newest.TxID.SeqNo {
			return complete
		}
		return err
	})
	if !errors.Is(err, complete) {
		return knownRoles{}, err
	}
	return roles, nil
}

// applyRoles adds the writes of one transaction.
func applyRoles(roles map[string][]string, event []byte) error {
	var change client.Change
	err := json.Unmarshal(event, &change)
	if err != nil {
		return err
	}
	for _, w := range change.Writes {
		var row wire.Grant
		switch {
		case w.Map == tables.COSESignatures:
			continue
		case w.Deleted:
		case w.Map == wire.GrantedMap:
			err = json.Unmarshal(w.Value, &row)
		default:
			err = json.Unmarshal(w.Value, &row.Roles)
		}
		if err != nil {
			return fmt.Errorf("transaction %s: %w", change.TransactionID, err)
		}
		// As the ledger shows them to an administrator, so that all members make the same proposal.
		for i, role := range row.Roles {
			row.Roles[i], _ = wire.BuiltInRole(role)
		}
		roles[string(w.Key)] = row.Roles
	}
	return nil
}

// moveAsAdministrator removes the old certificate only after the new one's roles are committed, so that no
// failure leaves the user without either.
func (h *handover) moveAsAdministrator(ctx context.Context, old, next *x509.Certificate, roles []string) error {
	body, err := json.Marshal(wire.User{AssignedRoles: roles})
	if err != nil {
		return err
	}
	withDates := ledgerUserPath(next) + "&" + wire.DatesOf(next).Encode()
	add := client.Request{Method: http.MethodPatch, Path: withDates, Header: keyHeader(next), Body: body}
	add.Header.Set("Content-Type", "application/json")
	remove := client.Request{Method: http.MethodDelete, Path: ledgerUserPath(old)}
	if !userkeys.SameKey(old, next) {
		remove.Header = keyHeader(old) // which ends the key under its other certificates too
	}
	requests := []client.Request{add}
	if !h.keepOld {
		requests = append(requests, remove)
	}
	for _, request := range requests {
		resp, err := h.administrator.Do(ctx, request)
		if err != nil {
			return err
		}
		err = h.service.WaitCommitted(ctx, resp.TxID)
		if err != nil {
			return err
		}
	}
	return nil
}
