package frontend

import (
	"errors"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/node/config"
	"synod/internal/node/httpd"
	"synod/internal/store/kv"
)

// TestEarlyRefusalMatchesRefusalWithTheBody asks what becomes of requests whose bodies are not
// there yet: what is refused is refused with its body too, in the same way.
func TestEarlyRefusalMatchesRefusalWithTheBody(t *testing.T) {
	known := clientCert(t)
	for name, test := range map[string]struct {
		at        synod.NodeID // default n1, which leads
		redirects bool
		cert      []byte
		line      string
		fields    []string
		status    int // 0: the body is wanted
		part      string
	}{
		"a write":                          {line: "POST /app/put"},
		"a caller that is known":           {line: "POST /app/who", cert: known},
		"a caller that is not":             {line: "POST /app/who", status: 401, part: synod.CodeInvalidAuthenticationInfo},
		"what the body may authenticate":   {line: "POST /app/signed", fields: []string{"content-type: application/cose"}},
		"an unknown path":                  {line: "POST /app/nowhere", status: 404, part: synod.CodeResourceNotFound},
		"another method":                   {line: "PUT /app/put", status: 405, part: synod.CodeUnsupportedHTTPVerb},
		"a header that does not parse":     {line: "POST /app/put", fields: []string{"x-synod-wait: long"}, status: 400, part: synod.CodeInvalidHeaderValue},
		"for the primary, which may judge": {at: "n2", line: "POST /app/who"},
		"a user who is not known here":     {at: "n2", line: "POST /app/users", cert: known, status: 401, part: synod.CodeInvalidAuthenticationInfo},
		"for a node elsewhere":             {at: "n2", redirects: true, line: "POST /app/put", status: 307},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t, 2, func(n *fakeNode) {
				if test.redirects {
					n.ifaces["main"] = config.Interface{Redirections: &config.Redirections{}}
				}
			})
			s.elect("n1", 3)
			if test.at == "" {
				test.at = "n1"
			}
			method, url, _ := strings.Cut(test.line, " ")
			req := &app.Request{Method: method, URL: url, Path: url, ClientCert: test.cert}
			for _, f := range test.fields {
				name, value, _ := strings.Cut(f, ": ")
				req.Header.Set(name, value)
			}
			hs := &httpd.Session{ID: 7, Interface: "main", ClientCert: test.cert}
			early := s.nodes[test.at].Refuses(t.Context(), hs, req)
			if hs.State != nil {
				t.Error("something was noted for the session")
			}
			if test.status == 0 {
				if early != nil {
					t.Errorf("refused: %d %s", early.Status, early.Body)
				}
				return
			}
			if early == nil || early.Status != test.status || !strings.Contains(string(early.Body), test.part) {
				t.Fatalf("got %+v", early)
			}
			if whole := s.nodes[test.at].Serve(t.Context(), hs, req); whole.Status != early.Status || string(whole.Body) != string(early.Body) {
				t.Errorf("with its body: %d %s", whole.Status, whole.Body)
			}
		})
	}
}

// TestRefusesKeepsNothing: a state that a refusal or a leave to send was decided on is
// forgotten like any other. Clients without a name can ask for as many as they like.
func TestRefusesKeepsNothing(t *testing.T) {
	s := newService(t, 1, nil)
	n := s.nodes["n1"]
	for _, path := range []string{"/app/who", "/gov/who", "/app/signed", "/app/put"} {
		at := n.store.Tip().SeqNo
		req := &app.Request{Method: "POST", URL: path, Path: path}
		n.Refuses(t.Context(), &httpd.Session{ID: 7, Interface: "main"}, req)
		c := s.dial(t, "n1")
		c.want(c.do("POST /app/put?k=a&v=1"), 200, "")
		s.commit()
		if tx, err := n.store.BeginAt(at); !errors.Is(err, kv.ErrCompacted) {
			t.Errorf("POST %s: the state at %d is still kept: %v", path, at, err)
			tx.Release()
		}
	}
}
