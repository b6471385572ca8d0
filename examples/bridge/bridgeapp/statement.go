package bridgeapp

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"synod"
	"synod/app"
	"synod/receipt"
)

// State is what a network says about a transfer.
type State string

// The states, in their order.
const (
	Locked   State = "Locked"   // by the sending network
	Credited State = "Credited" // by the receiving network, for good
	Refused  State = "Refused"  // by the receiving network, for good
	Burned   State = "Burned"   // by the sending network, after Credited
	Refunded State = "Refunded" // by the sending network, after Refused
)

// Transfer has the names of both networks, so a proof is of no use for any other pair.
type Transfer struct {
	From   string `json:"from"`  // network
	Payer  string `json:"payer"` // account there
	ID     string `json:"id"`    // chosen by the payer, once
	To     string `json:"to"`
	Payee  string `json:"payee"`
	Amount uint64 `json:"amount"`
	// Salt is random, and chosen by the sending network. Claims digests are public: without it, anybody
	// could confirm a guessed transfer. It is empty in transfers that an earlier version has begun.
	Salt string `json:"salt,omitempty"`
}

// key identifies a transfer on both networks.
func (t Transfer) key() string {
	return fmt.Sprintf("%d:%s%d:%s%s", len(t.From), t.From, len(t.Payer), t.Payer, t.ID)
}

// Statement is the response to a step, and the claim of its transaction.
type Statement struct {
	State    State    `json:"state"`
	Transfer Transfer `json:"transfer"`
}

// Digest returns the claims digest in the statement's receipt. Each text is hashed after its
// length in bytes, so two statements never have the same input.
func (s Statement) Digest() [32]byte {
	t, text := s.Transfer, []byte("bridge-v1 ")
	for _, field := range []string{string(s.State), t.From, t.Payer, t.ID, t.To, t.Payee} {
		text = fmt.Appendf(text, "%d:%s", len(field), field)
	}
	text = fmt.Appendf(text, "%d", t.Amount)
	if t.Salt != "" {
		text = fmt.Appendf(text, " %s", t.Salt)
	}
	return sha256.Sum256(text)
}

// Proof is a statement of another network, with the JSON receipt of its transaction.
type Proof struct {
	Statement Statement       `json:"statement"`
	Receipt   json.RawMessage `json:"receipt"`
}

// Only proposals write these tables: see constitution/bridge.js.
var (
	ownName = app.ValueWith("public:ccf.gov.bridge.name", app.StringCodec())
	peers   = app.MapWith("public:ccf.gov.bridge.peers", app.StringCodec(), app.StringCodec())
)

// nameOf returns the name that members have given this network.
func nameOf(tx app.Tx) (string, error) {
	name, ok, err := ownName.Get(tx)
	if err == nil && !ok {
		err = synod.Errorf(409, "NoName", "This network has no name yet: members must accept set_bridge_name.")
	}
	return name, err
}

// certificateOf returns the service certificate that members trust for another network.
func certificateOf(tx app.Tx, network string) (string, error) {
	certificate, ok, err := peers.Get(tx, network)
	if err == nil && !ok {
		err = synod.Errorf(403, "UnknownNetwork", "Members do not trust a network %q: they must accept set_bridge_peer.", network)
	}
	return certificate, err
}

// verify returns an error unless the network "by" has committed the statement, and the network
// "to" is this one.
func (p *Proof) verify(tx app.Tx, by, to string) error {
	name, err := nameOf(tx)
	if err != nil {
		return err
	}
	if to != name {
		return synod.Errorf(400, "WrongNetwork", "The proof is for network %q, but this is %q.", to, name)
	}
	certificate, err := certificateOf(tx, by)
	if err != nil {
		return err
	}
	r, err := receipt.Parse(p.Receipt)
	if err == nil {
		_, err = r.Verify(receipt.Options{ServiceCert: []byte(certificate), Claims: new(p.Statement.Digest())})
	}
	if err != nil {
		return synod.Errorf(400, "InvalidProof", "The receipt does not prove this statement of network %q: %s", by, err)
	}
	return nil
}
