package idempotency

import (
	"bytes"
	"errors"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestErasedRecordHasNoResponseAndStillStopsARepeat(t *testing.T) {
	s := kv.New()
	old, c := request(t, &app.Caller{ID: "ann"}, "1")
	write(t, s, func(tx *kv.Tx) { old.Put(tx, c, now) })
	young, c := request(t, &app.Caller{ID: "ann"}, "2")
	write(t, s, func(tx *kv.Tx) { young.Put(tx, c, now) })
	write(t, s, func(tx *kv.Tx) { Erase(tx, UpTo(tx, 1), 1) })
	tx := s.Begin()
	defer tx.Release()
	value, _ := tx.Get(tables.Idempotency, old.row[:])
	if bytes.Contains(value, []byte("body")) || bytes.Contains(value, old.request[:]) || len(UpTo(tx, 1)) > 0 {
		t.Errorf("the record is %x, want one without response and request, that is not erased again", value)
	}
	_, err := old.Find(tx)
	refusal, _ := errors.AsType[*synod.Error](err)
	if refusal == nil || refusal.Code != synod.CodeIdempotencyKeyExpired {
		t.Errorf("a repeat without %s: got %v, want that the key has expired", RetryHeader, err)
	}
	r, err := young.Find(tx)
	if err != nil || string(r.Response.Body) != "body" {
		t.Errorf("above the horizon: got %+v and %v, want the response", r, err)
	}
	if rows := Surplus(tx, now.Add(2*AgeMax), 1<<20); len(rows) != 2 {
		t.Errorf("later, %d records are forgotten, want both", len(rows))
	}
}
