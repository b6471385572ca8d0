package transfers

import (
	"errors"
	"hash/fnv"

	"synod"
	"synod/app"
)

// declarePast declares the endpoints for past transfers and the feed of new ones.
func declarePast(a *app.App) {
	p := &payments{a.IndexBy("accounts by transfer", settled.Name(), accountsOf).Version("1")}
	a.Get("/transfers/receipt", app.HistoricalQuery(proven), app.NoAuth).Historical()
	app.Typed(a, "GET", "/accounts/{account}/before", before, app.UserCert).Historical()
	app.Typed(a, "GET", "/accounts/{account}/transfers", p.list, app.UserCert).Historical()
	a.Get("/transfers/changes", app.ChangeFeed(app.Feed{Maps: []string{count.Name()}, Event: total}), app.NoAuth).Historical()
}

// proven returns a transfer of any age with its receipt. The client sets its transaction ID
// in the header x-ms-ccf-transaction-id.
func proven(c *app.Context, s *app.State) error {
	if settled.Len(s) == 0 {
		return synod.Errorf(404, synod.CodeResourceNotFound, "Transaction %s is not a transfer.", s.ID())
	}
	proof, err := s.Proof()
	if err != nil {
		return err
	}
	c.Bytes("application/json", proof.Receipt)
	return nil
}

type accountAt struct {
	Account string `path:"account"`
	SeqNo   uint64 `query:"seqno"`
}

// before returns the balance of the caller's account after a transaction.
func before(c *app.Context, in accountAt) (account, error) {
	var found account
	err := c.Node().History().At(synod.SeqNo(in.SeqNo), []string{accounts.Name()}, func(r app.Reader) error {
		there, ok, err := accounts.Get(r, in.Account)
		if err == nil && (!ok || there.Bank != c.Caller.ID) {
			err = synod.Errorf(404, synod.CodeResourceNotFound, "You had no account %s at that time.", in.Account)
		}
		found = there
		return err
	})
	if errors.Is(err, app.ErrNotYet) {
		c.Retry("The accounts at that time are being read")
		return account{}, nil
	}
	return found, err
}

// payments finds the transfers of an account.
type payments struct{ byAccount *app.KeyIndex }

// accountsOf returns the accounts of a transfer.
func accountsOf(w app.Write) [][]byte {
	_, o, err := settled.Change(w)
	if err != nil || w.Deleted {
		return nil
	}
	return [][]byte{[]byte(o.From), []byte(o.To)}
}

// list returns the transfers of the caller's account, oldest first. With their salts, payer and
// payee can check the receipts.
func (p *payments) list(c *app.Context, in accountPath) ([]claim, error) {
	if _, err := owned(c, in.Account); err != nil {
		return nil, err
	}
	seqnos, err := p.byAccount.Find(c, []byte(in.Account), 1, c.Node().Committed().SeqNo, 0)
	if errors.Is(err, app.ErrNotYet) {
		c.Retry(err.Error())
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	claims := []claim{}
	if len(seqnos) == 0 {
		return claims, nil
	}
	handle := fnv.New64a() // requests for the same transfers share their handle
	_, _ = handle.Write([]byte(in.Account))
	states, err := c.Node().History().States(handle.Sum64(), seqnos, app.DefaultExpiry)
	if errors.Is(err, app.ErrNotYet) {
		c.Retry("The transfers are being read")
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, s := range states {
		if err := settled.ForEach(s, func(_ string, o claim) bool { claims = append(claims, o); return true }); err != nil {
			return nil, err
		}
	}
	return claims, nil
}

// total returns the feed's event for a transfer.
func total(_ *app.Context, s *app.State) (any, error) {
	n, _, err := count.Get(s)
	return map[string]uint64{"transfers": n}, err
}
