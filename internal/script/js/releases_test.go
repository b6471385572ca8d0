package js

import (
	"testing"

	"synod/app"
)

// TestCryptoOfOtherReleases compares what scripts for CCF 4, 5 and 7 use with OpenSSL.
func TestCryptoOfOtherReleases(t *testing.T) {
	v := vectorsOf(t, map[string]string{"V": "testdata/older.json"}) + "const data = S(V.data);\n"
	cryptoScripts(t, v, map[string]string{
		"PKCS #1": `const name = "RSASSA-PKCS1-v1_5", alg = {name, hash: "SHA-256"}, good = hexed(V.rsa.signatures["SHA-256"]);
			for (const [hash, want] of Object.entries(V.rsa.signatures)) eq(hex(C.sign({name, hash}, V.rsa.private, data)), want);
			const pss = C.sign({name: "RSA-PSS", hash: "SHA-256"}, V.rsa.private, data);
			for (const key of [V.rsa.public, V.rsa.cert]) {
				eq([good, flipped(good), pss].map((s) => C.verifySignature(alg, key, s, data)).join(), "true,false,false");
			}
			fails(() => C.sign(alg, V.k256.private, data), "InternalError: Failed to sign: invalid RSA key");`,
		"secp256k1": `const alg = {name: "ECDSA", hash: "SHA-256"};
			for (const good of [...V.k256.signatures.map(hexed), C.sign(alg, V.k256.private, data)]) {
				for (const key of [V.k256.public, V.k256.cert]) {
					const all = [good, flipped(good), good.slice(1), new ArrayBuffer(64)];
					eq(all.map((s) => C.verifySignature(alg, key, s, data)).join(), "true,false,false,false");
				}
			}
			const key = C.pemToJwk(V.k256.private);
			for (const d of ["AA", "AQ", "_".repeat(42) + "8"]) fails(() => C.jwkToPem({...key, d}), "InternalError: Failed to convert jwk");`,
		"a chain without line ends": `const c = V.rsa.cert.trim(); eq(C.isValidX509CertChain(c + c, c), true);`,
	})
}

func TestRawQueryIsNotDecoded(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{"m.js": `export function f(r) { return {body: r.query + " " + r.url} }`},
			`GET /raw m.js f {"openapi":{"x-synod-raw-query":true}}`, `GET /old m.js f {"openapi":{"x-synod-raw-query":false}}`)
		for path, want := range map[string]string{"/raw": "a=b%26c+d /app/raw?a=b%26c+d", "/old": "a=b&c d /app/old?a=b&c d"} {
			if got := s.do("GET", path+"?a=b%26c+d", ""); got.Body != want {
				t.Errorf("got %s, want %s", got.Body, want)
			}
		}
	})
}

func TestForwardingDefaultsToAlways(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{"m.js": `export function f() { return {} }`}, `POST /a m.js f {"forwarding_required":null}`)
		match, err := s.app.Resolver().Resolve(s.tx, "POST", "/a")
		if err != nil || match.Endpoint.Forwarding != app.ForwardAlways {
			t.Errorf("got %+v, %v; want ForwardAlways", match, err)
		}
	})
}
