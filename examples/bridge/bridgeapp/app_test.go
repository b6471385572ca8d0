package bridgeapp

import (
	"encoding/hex"
	"errors"
	"math"
	"testing"

	"synod/app"
	"synod/app/apptest"
)

// network is a service with a name, and one user with an account.
type network struct {
	*apptest.Service
	t             *testing.T
	name, account string
	user          *apptest.Client
}

func newNetwork(t *testing.T, name, account string, money uint64) *network {
	t.Helper()
	s := apptest.New(t, New(), apptest.WithUser("admin", map[string]bool{"isAdmin": true}), apptest.WithUser("other", nil))
	n := &network{s, t, name, account, s.As("admin")}
	n.user.Put("/app/accounts/"+account, nil).Expect(204)
	n.user.Post("/app/deposits", depositOrder{account, money}).Expect(204)
	return n
}

// trust writes what members' proposals write.
func (n *network) trust(other *network) {
	n.Write(func(tx app.Tx) {
		if err := errors.Join(ownName.Put(tx, n.name), peers.Put(tx, other.name, other.Certificate())); err != nil {
			n.t.Error(err)
		}
	})
}

func pair(t *testing.T) (east, west *network) {
	t.Helper()
	east, west = newNetwork(t, "east", "alice", 100), newNetwork(t, "west", "bob", 0)
	east.trust(west)
	west.trust(east)
	return east, west
}

// step takes a step that must end in a state, and returns its proof.
func (n *network) step(path string, body any, want State) (p Proof) {
	n.t.Helper()
	a := n.user.Post("/app/"+path, body).Expect(200).JSON(&p.Statement)
	if p.Statement.State != want {
		n.t.Fatalf("%s on %s: %s, want %s", path, n.name, p.Statement.State, want)
	}
	p.Receipt = n.Proof(a.TxID()).Receipt
	return p
}

func (n *network) has(balance, locked uint64) {
	n.t.Helper()
	var got account
	if n.user.Get("/app/accounts/" + n.account).Expect(200).JSON(&got); got.Balance != balance || got.Locked != locked {
		n.t.Errorf("%s has %d and %d locked, want %d and %d", n.account, got.Balance, got.Locked, balance, locked)
	}
}

// TestRepeatedStepsTakeEffectOnce takes each step twice, and the first two again at the end.
func TestRepeatedStepsTakeEffectOnce(t *testing.T) {
	east, west := pair(t)
	o := order{"alice", "1", "west", "bob", 30}
	first, second := east.step("send", o, Locked), east.step("send", o, Locked)
	east.has(70, 30)
	west.step("receive", first, Credited)
	credited := west.step("receive", second, Credited)
	east.step("settle", credited, Burned)
	east.step("settle", credited, Burned)
	east.step("send", o, Burned)
	west.step("receive", first, Credited)
	east.has(70, 0)
	west.has(30, 0)
	o.Amount++
	east.user.Post("/app/send", o).ExpectError(409, "TransferExists")
}

// TestRefusalIsFinal opens the missing account after the refund, and brings the proof again.
func TestRefusalIsFinal(t *testing.T) {
	east, west := pair(t)
	locked := east.step("send", order{"alice", "1", "west", "carol", 30}, Locked)
	refused := west.step("receive", locked, Refused)
	east.step("settle", refused, Refunded)
	west.user.Put("/app/accounts/carol", nil).Expect(204)
	east.step("settle", west.step("receive", locked, Refused), Refunded)
	east.has(100, 0)

	west.user.Post("/app/deposits", depositOrder{"bob", math.MaxUint64 - 29}).Expect(204)
	west.step("receive", east.step("send", order{"alice", "2", "west", "bob", 30}, Locked), Refused)
}

func TestWrongOrdersAreRefused(t *testing.T) {
	east, _ := pair(t)
	east.user.Post("/app/send", order{"alice", "1", "west", "bob", 101}).ExpectError(409, "NotEnoughMoney")
	east.user.Post("/app/send", order{"alice", "1", "west", "bob", 0}).Expect(400)
	east.user.Post("/app/send", order{"alice", "1", "north", "bob", 1}).ExpectError(403, "UnknownNetwork")
	east.As("other").Post("/app/send", order{"alice", "1", "west", "bob", 1}).Expect(404)
	east.As("other").Post("/app/deposits", depositOrder{"alice", 1}).Expect(403)
	east.has(100, 0)
}

func TestWrongProofsAreRefused(t *testing.T) {
	east, west := pair(t)
	locked := east.step("send", order{"alice", "1", "west", "bob", 30}, Locked)
	more, empty := locked, locked
	more.Statement.Transfer.Amount, empty.Receipt = 31, []byte("{}")
	west.user.Post("/app/receive", more).ExpectError(400, "InvalidProof")
	west.user.Post("/app/receive", empty).ExpectError(400, "InvalidProof")

	namesake := newNetwork(t, "east", "alice", 100)
	namesake.trust(west)
	west.user.Post("/app/receive", namesake.step("send", order{"alice", "1", "west", "bob", 30}, Locked)).ExpectError(400, "InvalidProof")
	north := newNetwork(t, "north", "bob", 0)
	north.trust(east)
	north.user.Post("/app/receive", locked).ExpectError(400, "WrongNetwork")
	west.has(0, 0)

	credited := west.step("receive", locked, Credited)
	credited.Statement.State = Refused
	east.user.Post("/app/settle", credited).ExpectError(400, "InvalidProof")
	east.user.Post("/app/settle", locked).Expect(400)
	east.has(70, 30)
}

func TestEqualTransfersHaveDifferentDigests(t *testing.T) {
	digest := func() [32]byte {
		east, _ := pair(t)
		return east.user.Post("/app/send", order{"alice", "1", "west", "bob", 30}).Expect(200).Receipt().ClaimsDigest
	}
	if first, second := digest(), digest(); first == second {
		t.Error("the public digest depends only on what can be guessed")
	}
}

// TestDigestMatchesSha256sum has the results of printf 'bridge-v1 6:Locked4:east5:alice1:14:west3:bob30 SALT' | sha256sum,
// and of the same without " SALT".
func TestDigestMatchesSha256sum(t *testing.T) {
	for salt, want := range map[string]string{
		"SALT": "1f24dcb51ef4ecc11930d9670b6022d2d3a38d76e195ad3620ee654085cf9753",
		"":     "e559228d409e849239e65716ba56648b4bb7360f3ddef28e3717a1b87da426c3",
	} {
		got := Statement{Locked, Transfer{"east", "alice", "1", "west", "bob", 30, salt}}.Digest()
		if hex.EncodeToString(got[:]) != want {
			t.Errorf("salt %q: got %x, want the digest that sha256sum prints", salt, got)
		}
	}
}
