package transfers

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/app"
)

// order is an order to transfer money. It is the body of a request.
type order struct {
	Amount uint64 `json:"amount"` // in cents
	From   string `json:"from"`
	To     string `json:"to"`
}

// Validate refuses an order without effect.
func (o order) Validate() error {
	if o.From == o.To {
		return errors.New("from and to are the same account")
	}
	return positive(o.Amount)
}

// claim is what the receipt of a transfer proves. Its digest is in the public part of the ledger.
// Without the random salt, anybody could hash likely orders until one matches.
type claim struct {
	order
	Salt string `json:"salt,omitempty"` // empty in transfers that an earlier version has stored
}

// Digest returns the claims digest of a transfer: the SHA-256 of the claim as compact JSON.
func (c claim) Digest() ([32]byte, error) {
	b, err := json.Marshal(c)
	return sha256.Sum256(b), err
}

// The number of transfers is public: everybody with the ledger can read it. The transfers
// themselves and their receivers are encrypted there.
var (
	count    = app.ValueOf[uint64]("public:transfers.count")
	settled  = app.MapOf[string, claim]("transfers")
	partners = app.SetOf[string]("transfers.partners")
)

type receiptNumber struct {
	Number uint64 `json:"number"`
	Salt   string `json:"salt"` // the caller needs it to check the receipt
}

// transfer transfers money from an account of the caller. If it returns an error, all its
// writes are dropped.
func transfer(c *app.Context, in order) (receiptNumber, error) {
	from, err := owned(c, in.From)
	if err != nil {
		return receiptNumber{}, err
	}
	if from.Balance < in.Amount {
		return receiptNumber{}, synod.Errorf(409, "InsufficientFunds", "Account %s has %d cents.", in.From, from.Balance)
	}
	from.Balance -= in.Amount
	if err := accounts.Put(c.Tx(), in.From, from); err != nil {
		return receiptNumber{}, err
	}
	if _, err := credit(c.Tx(), in.To, in.Amount); err != nil {
		return receiptNumber{}, err
	}
	salted := claim{order: in, Salt: rand.Text()}
	digest, err := salted.Digest()
	if err != nil {
		return receiptNumber{}, err
	}
	c.Claim(digest)
	return record(c.Tx(), salted)
}

// record gives a transfer a number and stores it.
func record(tx app.Tx, in claim) (receiptNumber, error) {
	n, _, err := count.Get(tx)
	if err != nil {
		return receiptNumber{}, err
	}
	n++
	if err := count.Put(tx, n); err != nil {
		return receiptNumber{}, err
	}
	if err := partners.Add(tx, in.To); err != nil {
		return receiptNumber{}, err
	}
	return receiptNumber{n, in.Salt}, settled.Put(tx, key(n), in)
}

// key returns a key whose order matches the number, because stored keys are sorted by their
// bytes.
func key(n uint64) string { return fmt.Sprintf("%020d", n) }

type page struct {
	After uint64 `query:"after,optional"`
}

type statement struct {
	Partners int    `json:"partners"`
	Total    uint64 `json:"total"`
}

// list returns the transfers after a number, for everybody.
func list(c *app.Context, in page) (statement, error) {
	out := statement{Partners: partners.Len(c.Tx())}
	next, err := settled.List(c.Tx(), app.ListOptions[string]{From: new(key(in.After + 1)), Limit: 100})
	for _, item := range next.Items {
		out.Total += item.Value.Amount
	}
	return out, err
}
