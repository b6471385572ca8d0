package node_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
)

// follow opens a feed and returns its lines as they come, until it ends.
func (s *service) follow(p *identity.Participant, path string) <-chan string {
	s.t.Helper()
	config := s.tls()
	config.Certificates = []tls.Certificate{{Certificate: [][]byte{p.CertDER}, PrivateKey: p.Key}}
	transport := &http.Transport{TLSClientConfig: config}
	s.t.Cleanup(transport.CloseIdleConnections)
	req, err := http.NewRequestWithContext(s.t.Context(), "GET", "https://"+s.Address("main")+path, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		s.t.Fatal(err)
	}
	if resp.StatusCode != 200 {
		s.t.Fatalf("%s: got %s, want status 200", path, resp.Status)
	}
	lines := make(chan string, 1000)
	go func() {
		defer close(lines)
		defer resp.Body.Close()
		text := bufio.NewScanner(resp.Body)
		for text.Scan() {
			lines <- text.Text()
		}
		if text.Err() != nil {
			lines <- "broken off: " + text.Err().Error()
		}
	}()
	return lines
}

// wantEnd writes until a feed has ended, and checks that its last line says why and
// how many events it told of since.
func (s *service) wantEnd(lines <-chan string, write func(), reason string) {
	s.t.Helper()
	last, events, ended := "", 0, false
	s.poll("the feed to end", func() error {
		write()
		for {
			select {
			case line, ok := <-lines:
				if !ok {
					ended = true
					return nil
				}
				if line != "" {
					last = line
				}
				if strings.HasPrefix(line, "data: ") {
					events++
				}
				continue
			default:
			}
			return fmt.Errorf("its last line is %q", last)
		}
	})
	if !ended || !strings.HasPrefix(last, ": this feed ends: ") || !strings.Contains(last, reason) {
		s.t.Errorf("the last line is %q, want %q", last, reason)
	}
	if events > 0 {
		s.t.Errorf("%d events were told after the right was lost", events)
	}
}

// TestFeedEndsWithItsRight: members, users and an application's own decision are
// looked at again while a feed lasts.
func TestFeedEndsWithItsRight(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, nil)
	s.open()
	feed := func(function string, maps ...string) client.Action {
		endpoint := func(name string, more object) object {
			e := object{"js_module": "main.js", "js_function": name, "forwarding_required": "never", "authn_policies": []string{"user_cert"}, "mode": "readonly"}
			for k, v := range more {
				e[k] = v
			}
			return e
		}
		return client.Action{Name: "set_js_app", Args: object{"bundle": object{
			"metadata": object{"endpoints": object{
				"/feed": object{"get": endpoint(function, object{"openapi": object{"x-synod-feed": object{"maps": maps}}})},
				"/put":  object{"post": endpoint("put", object{"mode": "readwrite", "forwarding_required": "always", "authn_policies": []string{"no_auth"}})},
			}},
			"modules": []any{object{"name": "main.js", "module": `
export function allow() { return { statusCode: 200 }; }
export function refuse() { return { statusCode: 403, body: "no" }; }
export function put() { ccf.kv["public:records"].set(ccf.strToBuf("k"), ccf.strToBuf(String(Math.random()))); return {}; }`}},
		}}}
	}
	allowed := feed("allow", "public:records")
	write := func() {
		if a := s.request(s.nodes[0], "POST", "/app/put", ""); a.status >= 300 {
			t.Fatalf("got %d %s, want a status below 300", a.status, a.body)
		}
	}
	told := func(lines <-chan string) {
		t.Helper()
		// An earlier write may be committed after the feed has opened.
		id := s.request(s.nodes[0], "POST", "/app/put", "").header.Get("x-ms-ccf-transaction-id")
		for line := range lines {
			if line == "id: "+id && strings.HasPrefix(<-lines, "data: ") {
				return
			}
		}
		t.Fatal("the feed ended at once")
	}
	s.pass(allowed, client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 2}})

	member := s.follow(s.members[2], "/node/changes?maps=public:records")
	told(member)
	s.pass(client.Action{Name: "remove_member", Args: object{"member_id": string(s.member(2).ID())}})
	s.wantEnd(member, write, "member certificate")

	user := s.follow(s.user, "/app/feed")
	told(user)
	s.pass(feed("refuse", "public:records"))
	s.wantEnd(user, write, "403")

	s.pass(allowed)
	user = s.follow(s.user, "/app/feed")
	told(user)
	s.pass(feed("allow", "public:others"))
	s.wantEnd(user, write, "other tables")

	s.pass(allowed)
	user = s.follow(s.user, "/app/feed")
	told(user)
	id, _, err := client.MemberOf([]byte(s.user.CertPEM))
	if err != nil {
		t.Fatal(err)
	}
	s.pass(client.Action{Name: "remove_user", Args: object{"user_id": synod.MemberID(id)}})
	s.wantEnd(user, write, "user certificate")
}
