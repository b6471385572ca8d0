//go:build e2e && linux

package bench

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
)

type object = map[string]any

// await asks a node until its response is right.
func (s *soak) await(node int, request []byte, what string, right func(reply) bool) {
	ctx, cancel := context.WithTimeout(s.t.Context(), waitTimeout)
	defer cancel()
	if err := until(ctx, s.Nodes[node].Target, request, right); err != nil {
		s.must(fmt.Errorf("node %d: wait for %s: %w", node, what, err))
	}
}

func (s *soak) decide(name string, args object) {
	s.must(s.pass(s.t.Context(), client.Action{Name: name, Args: args}))
}

// bundle returns an application whose text differs in each round.
func (s *soak) bundle() json.RawMessage {
	endpoint := func(function, mode, policy string, reuse bool) object {
		e := object{"js_module": "log.js", "js_function": function, "mode": mode, "forwarding_required": "sometimes", "authn_policies": []string{policy}}
		if mode == "readwrite" {
			e["forwarding_required"] = "always"
		}
		if reuse {
			e["interpreter_reuse"] = object{"key": strconv.Itoa(s.round)}
		}
		return e
	}
	records := func(policy string, reuse bool) object {
		return object{"post": endpoint("put", "readwrite", policy, reuse), "get": endpoint("get", "readonly", policy, reuse)}
	}
	text, err := json.Marshal(object{
		"metadata": object{"endpoints": object{
			"/fresh": records("user_cert", false), "/reused": records("user_cert", true), "/token": records("jwt", true),
			"/round": object{"get": endpoint("round", "readonly", "user_cert", true)},
		}},
		"modules": []object{{"name": "log.js", "module": fmt.Sprintf("%s export function round() { return { body: %d }; }", scriptSource, s.round)}},
	})
	s.must(err)
	return text
}

func (s *soak) redeploy() {
	s.decide("set_js_app", object{"bundle": s.bundle()})
	for i := range s.Nodes {
		s.await(i, Get("/app/round"), "the new application", func(a reply) bool { return string(a.body) == strconv.Itoa(s.round) })
	}
}

// changeMembers replaces the fourth member. It has a recovery share, so the ledger gets a new
// secret too.
func (s *soak) changeMembers() {
	m, err := identity.NewMember("guest", identity.Secp384r1, time.Now())
	s.must(err)
	signer, err := client.NewKeySigner([]byte(m.CertPEM), []byte(m.KeyPEM))
	s.must(err)
	_, public, err := identity.NewEncryptionKey()
	s.must(err)
	s.decide("set_member", object{"cert": m.CertPEM, "encryption_pub_key": public})
	_, err = client.NewMember(s.lab.Client, signer).ActivateUnchecked(s.t.Context())
	s.must(err)
	if s.guest != "" {
		s.decide("remove_member", object{"member_id": s.guest})
	}
	s.guest = string(identity.MemberIDOf(m.CertDER))
}

// elect pauses the primary until another node leads. A kill would hide what it has leaked.
func (s *soak) elect() {
	old := s.findPrimary(-1)
	s.must(s.Nodes[old].process.Pause())
	s.findPrimary(old)
	s.must(s.Nodes[old].process.Resume())
	s.await(old, Get("/node/backup"), "its step down", func(a reply) bool { return a.status == 200 })
}

// findPrimary returns the node that leads, without asking the node except. Members use it
// from now on.
func (s *soak) findPrimary(except int) (primary int) {
	s.must(poll(s.t.Context(), func() error {
		for primary = range s.clients {
			if primary == except {
				continue
			}
			if _, err := s.clients[primary].Get(s.t.Context(), "/node/primary", nil); err == nil {
				return nil
			}
		}
		return errors.New("no node leads")
	}))
	s.must(s.lab.Connect(s.t.Context(), s.Nodes[primary].process))
	return primary
}

// snapshot asks for one, in addition to those after each 10,000 transactions.
func (s *soak) snapshot() {
	pattern := filepath.Join(s.plan.Dir, "*", "snapshots", "*.committed")
	before, err := filepath.Glob(pattern)
	s.must(err)
	s.decide("trigger_snapshot", nil)
	s.must(poll(s.t.Context(), func() error {
		now, err := filepath.Glob(pattern)
		if !slices.ContainsFunc(now, func(name string) bool { return !slices.Contains(before, name) }) {
			return errors.Join(err, errors.New("there is no new snapshot"))
		}
		return nil
	}))
}

// servedIssuer is an OpenID provider on the loopback interface.
type servedIssuer struct {
	issuer
	published atomic.Value // its last two keys
}

func (s *soak) startIssuer() {
	s.issuer = &servedIssuer{}
	s.issuer.rotate(s)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(object{"issuer": "https://" + r.Host, "jwks_uri": "https://" + r.Host + "/keys", "keys": s.issuer.published.Load()})
	}))
	s.t.Cleanup(server.Close)
	s.issuer.url = server.URL
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	s.decide("set_ca_cert_bundle", object{"name": "soak", "cert_bundle": string(ca)})
	s.decide("set_jwt_issuer", object{"issuer": server.URL, "auto_refresh": true, "ca_cert_bundle_name": "soak"})
	s.refreshTokens()
}

// refreshTokens gives the issuer a new key, and waits until the service has fetched it.
func (s *soak) refreshTokens() {
	s.issuer.rotate(s)
	for i := range s.Nodes {
		s.await(i, getWith("/app/token?id=0", s.issuer.bearer(s, 0)), "the issuer's new key", func(a reply) bool { return a.status == 200 })
	}
}

func (i *servedIssuer) rotate(s *soak) {
	s.must(i.issuer.rotate())
	i.published.Store(i.all[max(0, len(i.all)-2):])
}

func (i *servedIssuer) bearer(s *soak, subject int) string {
	line, err := i.issuer.bearer(subject)
	s.must(err)
	return line
}
