package entries

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"synod/client"
	"synod/internal/ledgerapp/wire"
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
// cert is the user's certificate, or nil. The ledger gets only its dates.
func (l *Ledger) SetUser(ctx context.Context, id string, cert *x509.Certificate, roles []string) (now wire.User, before []string, _ error) {
	var earlier wire.User
	err := l.readNewest(ctx, userPath(id), &earlier)
	if err != nil && refusal(err).Status != http.StatusNotFound {
		return now, nil, err
	}
	res, err := l.Call(ctx, client.Request{
		Method: http.MethodPatch, Path: path(userRoute(id), wire.DatesOf(cert)),
		Header: http.Header{"Content-Type": {"application/json"}}, Body: jsonLine(wire.User{AssignedRoles: roles}),
	})
	if err != nil {
		return now, nil, err
	}
	if err := json.Unmarshal(res.Body, &now); err != nil {
		return now, nil, fmt.Errorf("transaction %s is committed, but its response is not a user: %w", res.TxID, err)
	}
	return now, earlier.AssignedRoles, nil
}

// RemoveUser takes all roles from a user, waits for the commit, and returns the user as it was.
// Unlike the route, it fails for an unknown ID: a typing error must not look like a removal.
func (l *Ledger) RemoveUser(ctx context.Context, id string) (wire.User, error) {
	var user wire.User
	if err := l.readNewest(ctx, userPath(id), &user); err != nil {
		return user, err
	}
	_, err := l.Call(ctx, client.Request{Method: http.MethodDelete, Path: userPath(id)})
	return user, err
}

func userPath(id string) string { return path(userRoute(id), url.Values{}) }

func userRoute(id string) string {
	// The IDs "." and ".." would otherwise lead to another route.
	return "ledgerUsers/" + strings.ReplaceAll(url.PathEscape(id), ".", "%2E")
}

// readNewest reads a committed state that has all earlier writes, also at a follower.
func (l *Ledger) readNewest(ctx context.Context, path string, out any) error {
	res, err := l.Call(ctx, client.Request{Path: path, Header: http.Header{"X-Synod-Consistency": {"linearizable"}}})
	if err != nil {
		return err
	}
	if err := json.Unmarshal(res.Body, out); err != nil {
		return fmt.Errorf("the node's response cannot be read: %w", err)
	}
	return nil
}
