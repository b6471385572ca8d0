package kv

import (
	"errors"
	"testing"
)

// A transaction without a record of its reads must never be ordered.
func TestTransactionThatForgetsReadsAlwaysConflicts(t *testing.T) {
	s := New()
	tx := s.Begin()
	defer tx.Release()
	tx.ForgetReads()
	if tx.Has("m", []byte("k")) || !tx.Touched() || len(tx.reads) != 0 {
		t.Errorf("touched: %t, %d reads are recorded", tx.Touched(), len(tx.reads))
	}
	if err := s.Check(tx); !errors.Is(err, ErrConflict) {
		t.Errorf("Check: %v", err)
	}
}

func TestConflictNamesItsMapButNotInItsText(t *testing.T) {
	for name, read := range map[string]func(tx *Tx, mapName string){
		"key":   func(tx *Tx, m string) { tx.Has(m, []byte("k")) },
		"size":  func(tx *Tx, m string) { tx.Len(m) },
		"range": func(tx *Tx, m string) { tx.Range(m, []byte("a"), nil, func(_, _ []byte) bool { return true }) },
	} {
		s := New()
		tx := s.Begin()
		for _, m := range []string{"before", "secret", "after"} {
			read(tx, m)
		}
		put(t, s, "secret", "k", "v")
		err := s.Check(tx)
		tx.Release()
		var conflict *ConflictError
		if !errors.As(err, &conflict) || conflict.Map != "secret" {
			t.Fatalf("%s: got %#v, want a conflict in secret", name, err)
		}
		if !errors.Is(err, ErrConflict) || err.Error() != ErrConflict.Error() {
			t.Errorf("%s: got %q, want ErrConflict and its text", name, err)
		}
	}
}
