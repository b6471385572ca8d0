package idempotency

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"synod/app"
)

// FuzzDecode wants that a retry gets the same response from a record that was written again.
func FuzzDecode(f *testing.F) {
	header := app.Header{{Name: "content-type", Value: "text/plain"}}
	f.Add((&Record{State: Kept, Time: time.Unix(1, 0), Final: header, Response: &app.Response{Status: 200, Header: header, Body: []byte("body")}}).encode())
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := decode(value, 7)
		if err != nil || r.State != Kept {
			return
		}
		again, err := decode(r.encode(), 8)
		if err != nil || again.SeqNo != r.SeqNo || again.request != r.request || !reflect.DeepEqual(again.Response, r.Response) || !slices.Equal(again.Final, r.Final) {
			t.Errorf("got %+v, and then %+v (%v)", r, again, err)
		}
	})
}
