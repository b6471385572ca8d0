package node_test

import (
	"crypto/tls"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

func TestPagesOfOtherOrigins(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const shop, stranger = "https://shop.example", "https://stranger.example"
	s := start(t, nil)
	s.open()
	n := &running{Node: s.Node}
	deploy := func(origins ...string) {
		properties := object{"authn_policies": []any{"user_cert"}, "openapi": object{"x-synod-cors": object{"origins": origins}}}
		s.pass(scripts(`export function write(r) { ccf.kv.t.set(r.body.arrayBuffer(), r.body.arrayBuffer()); return {headers: {"x-own": "1"}}; }`,
			properties, "POST /write write"))
	}
	// want sends a request of a page, with the user's certificate or without, and checks who may read the response.
	want := func(certificate bool, origin, method, path, body string, status int, allowed string, header ...string) response {
		t.Helper()
		var own tls.Certificate
		if certificate {
			own = tls.Certificate{Certificate: [][]byte{s.user.CertDER}, PrivateKey: s.user.Key}
		}
		got, err := s.requestAs(own, n, "main", method, path, body, append(header, "origin", origin, "content-type", "application/json")...)
		if err != nil || got.status != status || got.header.Get("access-control-allow-origin") != allowed {
			t.Errorf("%s %s from %s: got %d %v, %v; want %d for %q", method, path, origin, got.status, got.header, err, status, allowed)
		}
		return got
	}
	preflight := []string{"access-control-request-method", "POST", "access-control-request-headers", "idempotency-key,x-synod-wait"}

	deploy(shop)
	got := want(false, shop, "OPTIONS", "/app/write", "", 204, shop, preflight...)
	if got.header.Get("access-control-allow-methods") != "POST" || got.header.Get("access-control-allow-headers") != "idempotency-key,x-synod-wait" {
		t.Errorf("preflight: %v", got.header)
	}
	got = want(true, shop, "POST", "/app/write", "{}", 200, shop)
	if exposed := got.header.Get("access-control-expose-headers"); !strings.Contains(exposed, "x-own") || !strings.Contains(exposed, "x-ms-ccf-transaction-id") ||
		got.header.Get("access-control-allow-credentials") != "true" || got.header.Get("vary") != "origin" {
		t.Errorf("write: %v", got.header)
	}
	got = want(false, shop, "POST", "/app/write", "{}", 401, shop, "idempotency-key", "k")
	if got.header.Get("x-synod-request-key") != "k" || !strings.Contains(got.header.Get("access-control-expose-headers"), "x-synod-request-key") {
		t.Errorf("the page cannot see which request was refused: %v", got.header)
	}
	want(false, shop, "GET", "/app/nowhere", "", 404, shop)
	want(true, shop, "POST", "/app/write", strings.Repeat("x", 1<<20+1), 413, shop, "expect", "100-continue")
	want(false, shop, "GET", "/node/network", "", 200, shop)
	want(false, shop, "GET", "/node/metrics", "", 200, "")
	want(false, shop, "OPTIONS", "/gov/members/proposals:create", "", 204, "", preflight...)
	want(false, stranger, "OPTIONS", "/app/write", "", 204, "", preflight...)
	want(false, shop+".stranger.example", "GET", "/node/network", "", 200, "")

	deploy("*", shop)
	want(false, stranger, "OPTIONS", "/app/write", "", 204, "*", preflight...)
	if got := want(true, stranger, "POST", "/app/write", "{}", 403, "*"); got.header.Get("access-control-allow-credentials") != "" {
		t.Errorf("all pages may send credentials: %v", got.header)
	}
	want(true, stranger, "POST", "/app/write", "{}", 200, "*", "sec-fetch-site", "same-origin")
	want(true, shop, "POST", "/app/write", "{}", 200, shop)

	deploy("null") // by a proposal that no tool has checked
	want(false, "null", "OPTIONS", "/app/write", "", 204, "", preflight...)
	want(false, shop, "OPTIONS", "/app/write", "", 204, "", preflight...)
}
