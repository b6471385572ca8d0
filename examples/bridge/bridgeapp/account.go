package bridgeapp

import (
	"encoding/json"
	"math"

	"synod"
	"synod/app"
)

// account is the money of a user. Locked money is on its way to another network.
type account struct {
	Owner   string `json:"owner"` // user ID
	Balance uint64 `json:"balance"`
	Locked  uint64 `json:"locked"`
}

var accounts = app.MapOf[string, account]("accounts")

// fits reports whether the account can take more money. Locked money keeps its room, so a refund
// always fits.
func (a account) fits(amount uint64) bool { return amount <= math.MaxUint64-a.Balance-a.Locked }

type accountPath struct {
	Account string `path:"account"`
}

// open creates an account for the caller.
func open(c *app.Context, in accountPath) (app.None, error) {
	switch exists, err := accounts.Has(c.Tx(), in.Account); {
	case err != nil:
		return app.None{}, err
	case exists:
		return app.None{}, synod.Errorf(409, "AccountExists", "Account %q is open already.", in.Account)
	}
	return app.None{}, accounts.Put(c.Tx(), in.Account, account{Owner: c.Caller.ID})
}

// balance returns an account of the caller. Those of others look like missing ones.
func balance(c *app.Context, in accountPath) (account, error) {
	found, ok, err := accounts.Get(c.Tx(), in.Account)
	if err == nil && (!ok || found.Owner != c.Caller.ID) {
		return account{}, synod.Errorf(404, synod.CodeResourceNotFound, "You have no account %q.", in.Account)
	}
	return found, err
}

type depositOrder struct {
	Account string `json:"account"`
	Amount  uint64 `json:"amount"`
}

// deposit creates money. Members give this right with isAdmin in the user's data.
func deposit(c *app.Context, in depositOrder) (app.None, error) {
	var data struct {
		IsAdmin bool `json:"isAdmin"`
	}
	if json.Unmarshal(c.Caller.Data, &data) != nil || !data.IsAdmin {
		return app.None{}, synod.Errorf(403, synod.CodeAuthorizationFailed, "Only an administrator makes deposits.")
	}
	done, err := credit(c.Tx(), in.Account, in.Amount)
	if err == nil && !done {
		err = synod.Errorf(400, synod.CodeInvalidInput, "Account %q does not exist, or cannot hold so much.", in.Account)
	}
	return app.None{}, err
}

// credit adds money to an account. It returns false if the account is missing or full.
func credit(tx app.Tx, name string, amount uint64) (bool, error) {
	to, ok, err := accounts.Get(tx, name)
	if err != nil || !ok || !to.fits(amount) {
		return false, err
	}
	to.Balance += amount
	return true, accounts.Put(tx, name, to)
}
