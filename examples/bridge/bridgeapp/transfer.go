package bridgeapp

import (
	"crypto/rand"
	"errors"

	"synod"
	"synod/app"
)

// The newest statement of this network about each transfer. Rows are never removed: they are what
// makes a second use of a proof harmless.
var (
	outgoing = app.MapOf[string, Statement]("outgoing")
	incoming = app.MapOf[string, Statement]("incoming")
)

// record stores a statement and claims it. A repeated step records the same statement again. So a
// client that has lost a response always gets a transaction with a receipt.
func record(c *app.Context, in app.Map[string, Statement], s Statement) (Statement, error) {
	c.Claim(s.Digest())
	return s, in.Put(c.Tx(), s.Transfer.key(), s)
}

// repeat responds to a step that was taken before.
func repeat(c *app.Context, in app.Map[string, Statement], before Statement, t Transfer) (Statement, error) {
	if before.Transfer != t {
		return Statement{}, synod.Errorf(409, "TransferExists", "Another transfer of account %q has the ID %q.", t.Payer, t.ID)
	}
	return record(c, in, before)
}

type order struct {
	Payer  string `json:"payer"`
	ID     string `json:"id"`
	To     string `json:"to"`
	Payee  string `json:"payee"`
	Amount uint64 `json:"amount"`
}

// textMax is the maximum size of an ID or a payee, in bytes. A proof must fit into a request to
// the other network, or its money would stay locked.
const textMax = 200

// Validate refuses an order without an amount, or with long texts.
func (o order) Validate() error {
	if o.Amount == 0 || o.ID == "" || max(len(o.ID), len(o.Payer), len(o.Payee)) > textMax {
		return errors.New("a transfer needs an amount of at least 1, an ID, and texts of at most 200 bytes")
	}
	return nil
}

// send is the first step: it locks the payer's money.
func send(c *app.Context, in order) (Statement, error) {
	payer, err := balance(c, accountPath{in.Payer})
	if err != nil {
		return Statement{}, err
	}
	name, err := nameOf(c.Tx())
	if err != nil {
		return Statement{}, err
	}
	t := Transfer{From: name, Payer: in.Payer, ID: in.ID, To: in.To, Payee: in.Payee, Amount: in.Amount, Salt: rand.Text()}
	switch before, known, err := outgoing.Get(c.Tx(), t.key()); {
	case err != nil:
		return Statement{}, err
	case known:
		t.Salt = before.Transfer.Salt
		return repeat(c, outgoing, before, t)
	}
	if _, err := certificateOf(c.Tx(), t.To); err != nil {
		return Statement{}, err
	}
	if payer.Balance < t.Amount {
		return Statement{}, synod.Errorf(409, "NotEnoughMoney", "Account %q has %d, not %d.", t.Payer, payer.Balance, t.Amount)
	}
	payer.Balance, payer.Locked = payer.Balance-t.Amount, payer.Locked+t.Amount
	if err := accounts.Put(c.Tx(), t.Payer, payer); err != nil {
		return Statement{}, err
	}
	return record(c, outgoing, Statement{Locked, t})
}

// receive is the second step: the other network credits the payee, or refuses. It decides once.
// A refusal is a successful transaction too, because the refund needs its receipt.
func receive(c *app.Context, in Proof) (Statement, error) {
	t := in.Statement.Transfer
	if in.Statement.State != Locked {
		return Statement{}, synod.Errorf(400, synod.CodeInvalidInput, "This step needs the state %s, not %q.", Locked, in.Statement.State)
	}
	if err := in.verify(c.Tx(), t.From, t.To); err != nil {
		return Statement{}, err
	}
	switch before, known, err := incoming.Get(c.Tx(), t.key()); {
	case err != nil:
		return Statement{}, err
	case known:
		return repeat(c, incoming, before, t)
	}
	switch done, err := credit(c.Tx(), t.Payee, t.Amount); {
	case err != nil:
		return Statement{}, err
	case done:
		return record(c, incoming, Statement{Credited, t})
	}
	return record(c, incoming, Statement{Refused, t})
}

// settle is the last step: the first network burns the locked money, or gives it back.
func settle(c *app.Context, in Proof) (Statement, error) {
	t, outcome := in.Statement.Transfer, in.Statement.State
	if outcome != Credited && outcome != Refused {
		return Statement{}, synod.Errorf(400, synod.CodeInvalidInput, "This step needs the state %s or %s, not %q.", Credited, Refused, outcome)
	}
	if err := in.verify(c.Tx(), t.To, t.From); err != nil {
		return Statement{}, err
	}
	switch before, known, err := outgoing.Get(c.Tx(), t.key()); {
	case err != nil:
		return Statement{}, err
	case !known:
		return Statement{}, synod.Errorf(404, synod.CodeResourceNotFound, "Account %q has sent no transfer with the ID %q.", t.Payer, t.ID)
	case before.State != Locked || before.Transfer != t:
		return repeat(c, outgoing, before, t)
	}
	payer, _, err := accounts.Get(c.Tx(), t.Payer)
	if err != nil {
		return Statement{}, err
	}
	end := Burned
	if payer.Locked -= t.Amount; outcome == Refused {
		end, payer.Balance = Refunded, payer.Balance+t.Amount
	}
	if err := accounts.Put(c.Tx(), t.Payer, payer); err != nil {
		return Statement{}, err
	}
	return record(c, outgoing, Statement{end, t})
}
