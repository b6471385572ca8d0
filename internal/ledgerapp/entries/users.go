package entries

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"synod/client"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/userkeys"
)

// userPagesMax ends a list that a node never ends. The most users that administrators can add fill 100 pages.
const userPagesMax = 1000

// Users returns all users with their roles, in the order of their IDs.
func (l *Ledger) Users(ctx context.Context) ([]wire.User, error) {
	var users []wire.User
	link := path("ledgerUsers", url.Values{"expiry": {"true"}})
	for range userPagesMax {
		var page wire.Users
		if err := l.readNewest(ctx, link, &page); err != nil {
			return nil, err
		}
		users = append(users, page.LedgerUsers...)
		link = page.NextLink
		if link == "" {
			return users, nil
		}
	}
	return nil, fmt.Errorf("the node's list of users has not ended after %d pages", userPagesMax)
}

// SetUser adds a user, or replaces its roles, and waits for the commit. It also returns the roles from before.
// cert is the user's certificate, or nil. The ledger gets only its dates, and the digest of its key.
func (l *Ledger) SetUser(ctx context.Context, id string, cert *x509.Certificate, roles []string) (now wire.User, before []string, _ error) {
	var earlier wire.User
	err := l.readNewest(ctx, userPath(id), &earlier)
	if err != nil && refusal(err).Status != http.StatusNotFound {
		return now, nil, err
	}
	header := http.Header{"Content-Type": {"application/json"}}
	if cert != nil {
		header.Set(wire.KeyHeader, userkeys.KeyID(cert))
	}
	res, err := l.Call(ctx, client.Request{
		Method: http.MethodPatch, Path: path(userRoute(id), wire.DatesOf(cert)),
		Header: header, Body: jsonLine(wire.User{AssignedRoles: roles}),
	})
	if err != nil {
		return now, nil, err
	}
	if err := json.Unmarshal(res.Body, &now); err != nil {
		return now, nil, fmt.Errorf("transaction %s is committed, but its response is not a user: %w", res.TxID, err)
	}
	return now, earlier.AssignedRoles, nil
}

// Removal is the result of RemoveUser.
type Removal struct {
	// User is the user as it was. It has no roles if only other certificates of its key had some.
	User wire.User
	// Key is the key that has ended under all its certificates, or "".
	Key string
}

// ErrKeyUnknown is the error for a removal that would leave the other certificates of a key their roles.
var ErrKeyUnknown = errors.New("nothing was removed, because the ledger does not know the user's key, so other certificates of that key would keep their roles")

// RemoveUser takes all roles from a user, and waits for the commit. Unless keepsKey is set, it also ends the key of
// a certificate, which cert or the ledger must name. cert may be nil.
// Unlike the route, it fails for an unknown ID: a typing error must not look like a removal.
func (l *Ledger) RemoveUser(ctx context.Context, id string, cert *x509.Certificate, keepsKey bool) (Removal, error) {
	r := Removal{User: wire.User{UserID: id}}
	shown, unknown := l.readWithHeader(ctx, userPath(id), &r.User)
	key := shown.Get(wire.KeyHeader)
	if cert != nil {
		key = userkeys.KeyID(cert)
	}
	header := http.Header{}
	if key != "" && !keepsKey {
		header.Set(wire.KeyHeader, key)
	}
	// After a renewal, the roles are with another certificate of the key.
	if unknown != nil && (len(header) == 0 || refusal(unknown).Status != http.StatusNotFound) {
		return r, unknown
	}
	if key == "" && !keepsKey && wire.IsFingerprint(id) {
		return r, ErrKeyUnknown
	}
	res, err := l.Call(ctx, client.Request{Method: http.MethodDelete, Path: userPath(id), Header: header})
	if err != nil {
		return r, err
	}
	removed := res.Header.Get(wire.RemovedHeader)
	if removed != "" {
		r.Key = key
	}
	if removed == "" || removed == "0" {
		return r, unknown
	}
	return r, nil
}

func userPath(id string) string { return path(userRoute(id), url.Values{}) }

func userRoute(id string) string {
	// The IDs "." and ".." would otherwise lead to another route.
	return "ledgerUsers/" + strings.ReplaceAll(url.PathEscape(id), ".", "%2E")
}

// readNewest reads a committed state that has all earlier writes, also at a follower.
func (l *Ledger) readNewest(ctx context.Context, path string, out any) error {
	_, err := l.readWithHeader(ctx, path, out)
	return err
}

// readWithHeader is readNewest, and returns the response's header.
func (l *Ledger) readWithHeader(ctx context.Context, path string, out any) (http.Header, error) {
	res, err := l.Call(ctx, client.Request{Path: path, Header: http.Header{"X-Synod-Consistency": {"linearizable"}}})
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(res.Body, out)
	if err != nil {
		return nil, fmt.Errorf("the node's response cannot be read: %w", err)
	}
	return res.Header, nil
}
