package report

import (
	"strings"
	"testing"

	"synod/internal/crypto/trusted"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/trust/succession"
	"synod/receipt"
)

func presentKey(file *succession.Consortium, carriers ...*fakeledger.Ledger) (*succession.Key, error) {
	var messages [][]byte
	for _, l := range carriers {
		messages = append(messages, testkit.Must(succession.ParseList(l.Successions()))...)
	}
	return testkit.Must(file.Follow(messages)).Present()
}

func TestReplacedKeysCountUpToTheLastTransactionKept(t *testing.T) {
	a := fakeledger.New().Grow(2)
	file, majority := a.Consortium(), a.Members[:2]
	b := a.Grow(1).Recovered().SignedBy(majority...).Grow(5)
	c := b.Recovered().SignedBy(majority...)
	minority := c.Recovered().SignedBy(majority[0])
	present := testkit.Must(presentKey(file, minority))
	for name, x := range map[string]struct {
		ledger *fakeledger.Ledger
		counts bool
	}{
		"the file's key":                   {a, true},
		"the second key":                   {b, true},
		"the present key":                  {c.Copy().Grow(3), true},
		"the file's key, after its end":    {a.Copy().Grow(1), false},
		"the second key, after its end":    {b.Copy().Grow(1), false},
		"a key that one member has signed": {minority, false},
	} {
		root, keys := x.ledger.Newest(), trusted.List{present.Identity}
		_, rootErr := VerifyRoot(root, keys)
		_, receiptErr := VerifyReceipt(x.ledger.Receipt(root.TxID.SeqNo-1), keys, receipt.Options{})
		if (rootErr == nil) != x.counts || (receiptErr == nil) != x.counts {
			t.Errorf("%s: got %v and %v, want accepted = %t", name, rootErr, receiptErr, x.counts)
		}
	}
	_, err := present.Pinned(testkit.Must(trusted.ParseList([]byte(a.ID.Cert))))
	if err == nil {
		t.Error("a pin has followed a recovery")
	}
	pinned := testkit.Must(present.Pinned(testkit.Must(trusted.ParseList([]byte(c.ID.Cert)))))
	if len(pinned.Earlier()) != 0 {
		t.Error("a pin has gained earlier keys from a trust file")
	}
}

func TestRenewedFileKeepsTheKeysOfEarlierFiles(t *testing.T) {
	a := fakeledger.New().Grow(2)
	first, majority := a.Consortium(), a.Members[:2]
	b := a.Grow(1).Recovered().SignedBy(majority...).Grow(5)
	renewed := b.Consortium()
	c := b.Grow(1).Recovered().SignedBy(majority...)
	present, earlier := testkit.Must(presentKey(renewed, c)), testkit.Must(presentKey(first, b))
	keys := trusted.List{present.Identity.WithEarlierOf(earlier.Identity)}
	for name, x := range map[string]struct {
		ledger *fakeledger.Ledger
		counts bool
	}{
		"the first key":                    {a, true},
		"the first key, after its end":     {a.Copy().Grow(1), false},
		"the second key, after its end":    {b.Copy().Grow(1), false},
		"a key that one member has signed": {a.Recovered().SignedBy(majority[0]), false},
	} {
		_, err := VerifyReceipt(x.ledger.Receipt(x.ledger.Newest().TxID.SeqNo-1), keys, receipt.Options{})
		if (err == nil) != x.counts {
			t.Errorf("%s: got %v, want accepted = %t", name, err, x.counts)
		}
	}
}

func TestTwoSignedForksHaveNoPresentKey(t *testing.T) {
	a := fakeledger.New()
	_, err := presentKey(a.Consortium(), a.Recovered().SignedBy(a.Members...), a.Recovered().SignedBy(a.Members...))
	if err == nil || !strings.Contains(err.Error(), "neither continues the other") {
		t.Errorf("got %v, want a refusal of both", err)
	}
}
