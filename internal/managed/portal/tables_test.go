package portal_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/internal/managed/browse"
	"synod/internal/managed/model"
	"synod/internal/managed/portal"
)

// TestTablesOfOldNodes: with nodes of an earlier release, pages have the complete ledger files, and say
// what is missing.
func TestTablesOfOldNodes(t *testing.T) {
	s := newService(t, nil)
	s.config.Tables = browse.New(t.TempDir())
	defer s.config.Tables.Close()
	s.config.AskNode = func(context.Context, model.Network, string, string) ([]byte, error) {
		return nil, errors.New(`status 404: {"error":{"code":"ResourceNotFound","message":"Unknown path: /requests."}}`)
	}
	var err error
	if s.portal, err = portal.New(s.config); err != nil {
		t.Fatal(err)
	}
	front := httptest.NewTLSServer(s.portal)
	defer front.Close()
	s.url, s.client = front.URL, front.Client()
	const at = "/portal/v1/networks/net-1/"
	cookie := s.signIn()
	for reading := true; reading; {
		reading = strings.Contains(s.want(http.StatusOK, "GET", at+"tables", "", "Cookie", cookie), `"reading":true`)
	}
	for _, c := range []struct {
		path   string
		status int
		has    string
	}{
		{"requests", 200, "upgrade the network"},
		{"versions", 200, "upgrade the network"},
		{"tables?table=public:ccf.gov.members.info&at=+1&contains=hex:7b", 200, `"tx":"2.1"`},
		{"tables?table=%27--%00&after=x", 200, `"rows":[]`},
		{"tables?at=9.1", 404, "has 2.1 in its place"},
		{"tables?at=156", 404, "Choose one from 2.1"},
		{"tables?at=yesterday", 400, "such as 2.15"},
	} {
		s.want(http.StatusUnauthorized, "GET", at+c.path, "")
		if text := s.want(c.status, "GET", at+c.path, "", "Cookie", cookie); !strings.Contains(text, c.has) {
			t.Errorf("%s lacks %s: %.500s", c.path, c.has, text)
		}
	}
}
