package parties_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/seat/parties"
)

func newParty(t testing.TB, name string) *parties.Party {
	t.Helper()
	certificate := func() string { return testkit.Must(identity.NewMember(name, identity.Secp384r1, time.Now())).CertPEM }
	_, key, err := identity.NewEncryptionKey()
	testkit.NoError(t, err)
	return &parties.Party{
		Name: name, Member: &parties.Member{Certificate: certificate(), EncryptionKey: key},
		Host: &parties.Host{Certificate: certificate(), Address: name + ".example:8000"},
	}
}

func TestParties(t *testing.T) {
	a, b := newParty(t, "a"), newParty(t, "b")
	file := testkit.Must(a.Encode())
	charterOf := func(all ...*parties.Party) []byte {
		return testkit.Must(testkit.Must(parties.New(all, 0, nil)).Charter().Encode())
	}

	t.Run("neither the order nor an editor changes the charter", func(t *testing.T) {
		saved := "\ufeff" + strings.NewReplacer("\n", "\r\n", `\n`, `\r\n`).Replace(string(file))
		if !bytes.Equal(charterOf(a, b), charterOf(b, testkit.Must(parties.Parse([]byte(saved))))) {
			t.Error("the charters differ")
		}
	})

	t.Run("bad files", func(t *testing.T) {
		for wanted, change := range map[string][2]string{
			"pass a file from synod seat keygen": {"party 1", "party 2"},
			"lower-case":                         {`"name": "a"`, `"name": "../A"`},
			"want HOST:PORT":                     {":8000", ":8000/path"},
			"member.certificate":                 {"MII", "AAA"},
			"location":                           {"address", "location"},
		} {
			_, err := parties.Parse([]byte(strings.Replace(string(file), change[0], change[1], 1)))
			if err == nil || !strings.Contains(err.Error(), wanted) {
				t.Errorf("%v: got %v, want %q", change, err, wanted)
			}
		}
	})

	t.Run("no party counts twice", func(t *testing.T) {
		for wanted, other := range map[string]*parties.Party{
			"same name":           a,
			"same key":            {Name: "c", Host: &parties.Host{Certificate: a.Member.Certificate, Address: "c:1"}},
			"same encryption key": {Name: "c", Member: &parties.Member{Certificate: b.Member.Certificate, EncryptionKey: a.Member.EncryptionKey}},
			"same address":        {Name: "c", Host: &parties.Host{Certificate: b.Host.Certificate, Address: a.Host.Address}},
		} {
			_, err := parties.New([]*parties.Party{a, other}, 0, nil)
			if err == nil || !strings.Contains(err.Error(), wanted) {
				t.Errorf("got %v, want %q", err, wanted)
			}
		}
	})

	t.Run("threshold", func(t *testing.T) {
		_, err := parties.New([]*parties.Party{a, b}, 3, nil)
		if got := testkit.Must(parties.New([]*parties.Party{a, b}, 0, nil)).Threshold; got != 2 || err == nil {
			t.Errorf("got the default %d, and %v for 3 of 2", got, err)
		}
	})
}
