package app_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
)

func TestTypedReadsNothingAsSomethingElse(t *testing.T) {
	type payment struct {
		Account string          `path:"account"`
		Tag     string          `query:"tag,optional"`
		Amount  uint64          `json:"amount"`
		Note    string          `json:"note,omitempty"`
		Dates   []time.Time     `json:"dates,omitempty"`
		Lines   map[string]line `json:"lines,omitempty"`
	}
	e := app.Typed(app.New("bank"), "POST", "/{account}", func(*app.Context, payment) (bool, error) { return true, nil })
	for _, tc := range []struct{ account, query, body, want string }{
		{"a", "", `{"amount":1,"note":null,"dates":null,"lines":{"a":{"item":"null","price":null}}}`, ""},
		{"a", "tag=%C3%B6", `{"amount":1,"note":"ö \ud83d\ude00 \\ud800 \ufffd"}`, ""},
		{"a", "", `{"amount":null}`, "Required field 'amount' in the request body has null"},
		{"a", "", `null`, "Missing required field 'amount'"},
		{"a", "", `{"amount":1,"dates":[null]}`, "'dates' in the request body has null"},
		{"a", "", `{"amount":1,"lines":{"a":{"item":null}}}`, "'item' in the request body has null"},
		{"a", "", `{"amount":1,"amount":9}`, "'amount' appears twice"},
		{"a", "", `{"amount":1,"AMOUNT":9}`, "'amount' appears twice"},
		{"a", "", "{\"amount\":1,\"note\":\"J\xf6rg\"}", "not UTF-8"},
		{"a", "", `{"amount":1,"note":"\ud83d"}`, "half a surrogate pair"},
		{"a", "", "\uFEFF" + `{"amount":1}`, ""},
		{"a", "", "\uFEFF" + `{"amount":1,"amount":9}`, "'amount' appears twice"},
		{"a", "", "\xff\xfe{\x00}\x00", "Missing required field 'amount'"},
		{"a", "", "{\x00}\x00", "UTF-16 without a byte-order mark"},
		{"a", "tag=J%F6rg", `{"amount":1}`, "parameter 'tag' is not UTF-8"},
		{"J%F6rg", "", `{"amount":1}`, "'account' in the path is not UTF-8"},
	} {
		req := &app.Request{Method: "POST", Query: tc.query, Body: []byte(tc.body)}
		err := e.Handler(app.NewContext(t.Context(), req, mapTx{}, e, []app.Param{{Name: "account", Value: tc.account}}))
		refused, ok := errors.AsType[*synod.Error](err)
		if (err == nil) != (tc.want == "") || err != nil && (!ok || refused.Status != 400 || !strings.Contains(refused.Message, tc.want)) {
			t.Errorf("%q: got %v, want %q", tc, err, tc.want)
		}
	}
}
