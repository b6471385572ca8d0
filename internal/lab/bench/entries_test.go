package bench

import (
	"encoding/json"
	"errors"
	"testing"

	"synod"
	"synod/internal/ledgerapp/wire"
)

func TestOnlyCorrectPagesCount(t *testing.T) {
	e := &entries{size: 6}
	want := []writtenEntry{{synod.TxID{View: 2, SeqNo: 20}, 7}, {synod.TxID{View: 2, SeqNo: 30}, 10_007}}
	a := wire.Entry{CollectionID: "c7", Contents: "vvvvv7", TransactionID: "2.20"}
	b := wire.Entry{CollectionID: "c7", Contents: "v10007", TransactionID: "2.30"}
	changed := b
	changed.Contents = a.Contents
	for name, c := range map[string]struct {
		pages [][]wire.Entry
		err   error
	}{
		"whole":     {[][]wire.Entry{{a, b}}, nil},
		"in parts":  {[][]wire.Entry{{}, {a}, {b}}, nil},
		"short":     {[][]wire.Entry{{a}}, errWrongList},
		"long":      {[][]wire.Entry{{a, b, b}}, errWrongList},
		"unordered": {[][]wire.Entry{{b, a}}, errWrongList},
		"changed":   {[][]wire.Entry{{a, changed}}, errWrongList},
	} {
		err := e.page(t.Context(), func([]byte) (reply, error) {
			page := wire.Page{Entries: c.pages[0], State: wire.Ready}
			if c.pages = c.pages[1:]; len(c.pages) > 0 {
				page.NextLink = "/next"
			}
			body, err := json.Marshal(page)
			return reply{body: body}, err
		}, "", want)
		if !errors.Is(err, c.err) {
			t.Errorf("%s: got %v, want %v", name, err, c.err)
		}
	}
}
