package nodeapi

import (
	"sync"
	"time"

	"synod/app"
	"synod/internal/base/expiry"
	"synod/internal/crypto/identity"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// Anybody may ask for the users that expire, and the search reads all users. So with more than searchedAtOnceMax
// users, a response is reused for reuseForEachUser times their number: ten minutes for 100,000.
const (
	searchedAtOnceMax = 100
	reuseForEachUser  = 6 * time.Millisecond
)

// expiringUsers has the result of the last search.
type expiringUsers struct {
	mu    sync.Mutex
	found []expiry.Group // guarded by mu
	at    time.Time      // guarded by mu
	reuse time.Duration  // guarded by mu
}

func (n *API) expiryRoutes(a *app.App) {
	local(get(a, "/expiry", n.listExpiring, text{
		summary:     "Users whose certificates or tokens expire within 30 days, or have lately expired",
		description: "One element of `users` for each kind and day. With more than 100 users, the response can be old: ten minutes with 100,000.",
	})).Hide()
}

func (n *API) listExpiring(c *app.Context) (nodewire.Expiring, error) {
	var list app.CredentialLister
	if n.State.AppOpen() { // a recovering node cannot read private maps yet
		list = n.App.Credentials()
	}
	users, err := n.expiring.get(c.Tx(), list, c.Now())
	return nodewire.Expiring{Users: users}, err
}

// get searches the users that members have added, and those of list, which may be nil.
func (e *expiringUsers) get(tx app.Tx, list app.CredentialLister, now time.Time) ([]expiry.Group, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if now.Sub(e.at).Abs() < e.reuse {
		return e.found, nil
	}
	tally := expiry.Tally{Now: now}
	searched := 0
	tx.ForEach(tables.UserCerts, func(_, text []byte) bool {
		searched++
		cert, err := identity.ParseCertPEM(text)
		if err == nil { // otherwise nobody can sign in with it
			tally.Add(expiry.OfUser(cert))
		}
		return true
	})
	if list != nil {
		err := list(tx, func(u app.UserCredential) {
			searched++
			tally.Add(expiry.User(u))
		})
		if err != nil {
			return nil, err
		}
	}
	e.found, e.at, e.reuse = tally.Groups(), now, 0
	if searched > searchedAtOnceMax {
		e.reuse = time.Duration(searched) * reuseForEachUser
	}
	return e.found, nil
}
