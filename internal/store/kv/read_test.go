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
