package preparedkeys

import (
	"crypto/rsa"
	"testing"

	"synod/internal/lab/testkit"
)

func next(t *testing.T, s *Supply) *rsa.PublicKey {
	t.Helper()
	key, _, err := s.Next()
	testkit.NoError(t, err)
	return &key.PublicKey
}

func TestNoKeyIsHandedOutTwice(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range []*Supply{Common().Fork(), NewSupply()} {
		for range len(s.left) {
			key := next(t, s)
			seen[key.N.String()] = true
			if got := key.N.BitLen(); got != 2048 {
				t.Errorf("got a key of %d bits, want 2048", got)
			}
			if !Contains(key) {
				t.Error("got a new key, want a prepared key")
			}
		}
	}
	if len(seen) != len(prepared) {
		t.Errorf("got %d different keys, want %d", len(seen), len(prepared))
	}
}

func TestEmptySupplyMakesANewKey(t *testing.T) {
	s := &Supply{left: prepared[:1]}
	next(t, s)
	key := next(t, s)
	if Contains(key) {
		t.Error("got a prepared key, want a new key")
	}
}

func TestSubtestsShareTheSupplyOfTheirTest(t *testing.T) {
	want := Of(t)
	t.Run("subtest", func(t *testing.T) {
		if got := Of(t); got != want {
			t.Errorf("got the supply %p, want %p", got, want)
		}
	})
}

func TestForkRepeatsNoKeyOfItsHistory(t *testing.T) {
	history := NewSupply()
	earlier := next(t, history)
	later := next(t, history.Fork())
	if later.Equal(earlier) {
		t.Error("got the key of the history, want another key")
	}
}
