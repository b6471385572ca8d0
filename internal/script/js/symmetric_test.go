package js

import (
	"crypto/fips140"
	"os"
	"os/exec"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

const symmetricNames = `const Y = ccf.symmetric, none = new ArrayBuffer(0), zeros = (n) => new ArrayBuffer(n);
	const counting = (from, n) => Uint8Array.from({length: n}, (_, i) => from + i).buffer;
`

func symmetricScripts(t *testing.T, cases map[string]string) {
	t.Helper()
	s := newService(t, Wasm2Go)
	for name, body := range cases {
		cases[name] = vectorsOf(t, nil) + symmetricNames + body
	}
	scripts(t, s, cases)
}

func TestSymmetricMatchesPublishedVectors(t *testing.T) {
	symmetricScripts(t, map[string]string{
		"FIPS 180": `eq(hex(Y.digest("SHA-1", S("abc"))), "a9993e364706816aba3e25717850c26c9cd0d89d");
			eq(hex(Y.digest("SHA-256", S("abc"))), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
			eq(hex(Y.digest("SHA-384", S("abc"))), "cb00753f45a35e8bb5a03d699ac65007272c32ab0eded1631a8b605a43ff5bed8086072ba1e7cc2358baeca134c825a7");
			eq(hex(Y.digest("SHA-512", S("abc"))), "ddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f");`,
		"several pieces": `const long = new Uint8Array(5 * 2 ** 19 + 1).fill(7, 2 ** 20 - 1, 2 ** 21 + 1).buffer;
			eq(hex(Y.digest("SHA-256", long)), hex(C.digest("SHA-256", long)));`,
		"RFC 2202 and 4231, case 2": `const key = S("Jefe"), data = S("what do ya want for nothing?");
			for (const [hash, want] of Object.entries({
				"SHA-1": "effcdf6ae5eb2fa2d27416d5f184df9c259a7c79",
				"SHA-256": "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843",
				"SHA-384": "af45d2e376484031617f78d2b58a6b1b9c7ef464f5a01b47e42ec3736322445e8e2240ca5e69e2c78b3239ecfab21649",
				"SHA-512": "164b7a7bfcf819e2e395fbe73b56e0a387bd64222e831fd610270cd7ea2505549758bf75c05a994a6d034f65f8f0e6fdcaeab1a34d4a6b4b636e070a38bce737",
			})) {
				const mac = hexed(want);
				eq(hex(Y.hmac(hash, key, data)), want);
				eq([mac, flipped(mac), mac.slice(0, 16), none].map((m) => Y.verifyHmac(hash, key, data, m)).join(), "true,false,false,false");
			}`,
		"RFC 5869, cases 1 and 3": `const secret = hexed("0b".repeat(22));
			eq(hex(Y.hkdf("SHA-256", secret, counting(0, 13), counting(0xf0, 10), 42)), "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf34007208d5b887185865");
			eq(hex(Y.hkdf("SHA-256", secret, none, none, 42)), "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8");`,
		"RFC 6070": `eq(hex(Y.pbkdf2("SHA-1", S("password"), S("salt"), 4096, 20)), "4b007901b765489abead49d926f721d065a429c1");
			eq(hex(Y.pbkdf2("SHA-1", S("pass\0word"), S("sa\0lt"), 4096, 16)), "56fa6aa75548099dcc37d7f03425e0c3");`,
		"RFC 7914, section 11": `eq(hex(Y.pbkdf2("SHA-256", S("passwd"), S("salt"), 1, 64)),
			"55ac046e56e3089fec1691c22544b605f94185216dde0465e68b9d57c20dacbc49ca9cccf179b645991664b39d77ef317c71b845b1e30bd509112041d3a19783");`,
		"GCM, cases 2 and 4": `eq(hex(Y.encrypt("AES-GCM", zeros(16), zeros(12), none, zeros(16))), "0388dace60b6a392f328c2b971b2fe78ab6e47d42cec13bdf53a67b21257bddf");
			const key = hexed("feffe9928665731c6d6a8f9467308308"), iv = hexed("cafebabefacedbaddecaf888"), more = hexed("feedfacedeadbeeffeedfacedeadbeefabaddad2");
			const plain = "d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a721c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39";
			const sealed = hexed("42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e21d514b25466931c7d8f6a5aac84aa051ba30b396a0aac973d58e0915bc94fbc3221a5db94fae95ae7121a47");
			eq(hex(Y.encrypt("AES-GCM", key, iv, more, hexed(plain))), hex(sealed));
			eq(hex(Y.decrypt("AES-GCM", key, iv, more, sealed)), plain);
			for (const rest of [[iv, more, flipped(sealed)], [iv, none, sealed], [flipped(iv), more, sealed], [iv, more, none]]) {
				fails(() => Y.decrypt("AES-GCM", key, ...rest), "RangeError: cannot decrypt");
			}`,
		"SP 800-38A, F.2.1": `const key = hexed("2b7e151628aed2a6abf7158809cf4f3c"), iv = counting(0, 16), plain = "6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51";
			const sealed = Y.encrypt("AES-CBC", key, iv, none, hexed(plain));
			eq(hex(sealed.slice(0, -16)), "7649abac8119b246cee98e9b12e9197d5086cb9b507219ee95db113a917678b2");
			eq(hex(Y.decrypt("AES-CBC", key, iv, none, sealed)), plain);`,
		"RFC 5652, section 6.3": `const args = ["AES-CBC", zeros(16), zeros(16), none];
			const endingIn = (end) => Y.decrypt(...args, Y.encrypt(...args, hexed(end.padStart(32, "a"))).slice(0, 16)).byteLength;
			eq(["01", "0202", "030202", "10".repeat(16)].map(endingIn).join(), "15,14,14,0");
			for (const end of ["00", "0102", "020303", "030203", "10".repeat(15), "11".repeat(16), "ff".repeat(16)]) fails(() => endingIn(end), "RangeError: cannot decrypt");`,
		"RFC 3394, 4.1 and 4.6": `const short = "00112233445566778899aabbccddeeff";
			for (const [size, plain, want] of [
				[16, short, "1fa68b0a8112b447aef34bd8fb5a7b829d3e862371d2cfe5"],
				[32, short + hex(counting(0, 16)), "28c9f404c4b810f4cbccb35cfb87f8263f5786e2d80ed326cbc7f0e71a99f43bfb988b9b7a02dd21"],
			]) {
				const args = ["AES-KW", counting(0, size), none, none];
				eq(hex(Y.encrypt(...args, hexed(plain))), want);
				eq(hex(Y.decrypt(...args, hexed(want))), plain);
				fails(() => Y.decrypt(...args, flipped(hexed(want))), "RangeError: the wrapped key was changed");
			}`,
	})
}

func TestSymmetricWorksInFIPSMode(t *testing.T) {
	if fips140.Enabled() {
		t.Skip("this is such a process")
	}
	const name = "TestSymmetricMatchesPublishedVectors"
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+name+"$", "-test.v")
	cmd.Env = append(os.Environ(), "GODEBUG=fips140=on")
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+name+" ") {
		t.Fatalf("got %v, want it to pass:\n%s", err, out)
	}
}

func TestSymmetricStatesItsLimitsAndShowsNoArgument(t *testing.T) {
	symmetricScripts(t, map[string]string{
		"a key in the place of a name": `throws(() => Y.hmac("my key", none, none), "RangeError: unsupported hash, supported: SHA-1, SHA-256, SHA-384, SHA-512");
			throws(() => Y.encrypt("my key", none, none, none, none), "RangeError: unsupported mode, supported: AES-GCM, AES-CBC, AES-KW");`,
		"no buffer": `const gone = zeros(8); gone.transfer();
			for (const key of ["my key", new Uint8Array(8), gone]) throws(() => Y.hmac("SHA-1", key, none), "TypeError: ArrayBuffer object expected");
			throws(() => Y.hmac("SHA-1", none), "TypeError: Passed 2 arguments, but expected 3");`,
		"conversions that run a script": `const data = zeros(8), hash = {toString() { data.transfer(); return "SHA-1" }};
			throws(() => Y.digest(hash, data), "TypeError: ArrayBuffer object expected");
			fails(() => Y.hkdf("SHA-1", none, none, none, {valueOf: () => 1}), "RangeError: the length");`,
		"counts": `for (const n of [0, -1, 1.5, NaN, Infinity, 2 ** 32, "my key", "1", undefined]) {
				throws(() => Y.pbkdf2("SHA-1", none, none, n, 1), "RangeError: iterations must be a whole number from 1 to 4294967295");
			}
			eq(Y.hkdf("SHA-1", none, none, none, 5100).byteLength, 5100);
			throws(() => Y.hkdf("SHA-1", none, none, none, 5101), "RangeError: the length in bytes must be a whole number from 0 to 5100");`,
		"AES": `const key = zeros(16);
			throws(() => Y.encrypt("AES-GCM", S("my key"), zeros(12), none, none), "RangeError: the key has 6 bytes, not 16, 24 or 32");
			for (const f of [Y.encrypt, Y.decrypt]) {
				fails(() => f("AES-GCM", key, zeros(7), none, zeros(32)), "RangeError: the IV has 7 bytes");
				fails(() => f("AES-CBC", key, zeros(12), none, zeros(32)), "RangeError: the IV has 12 bytes");
				fails(() => f("AES-CBC", key, zeros(16), zeros(1), zeros(32)), "RangeError: only AES-GCM has additional data");
				fails(() => f("AES-KW", key, zeros(8), none, zeros(32)), "RangeError: only AES-GCM has additional data");
			}
			for (const n of [0, 17]) fails(() => Y.decrypt("AES-CBC", key, zeros(16), none, zeros(n)), "RangeError: the data have " + n);
			for (const n of [0, 8, 17, 2 ** 24 + 8]) {
				throws(() => Y.encrypt("AES-KW", key, none, none, zeros(n)), "RangeError: the key to be wrapped has " + n + " bytes, not a multiple of 8 from 16 to 16777216");
				fails(() => Y.decrypt("AES-KW", key, none, none, zeros(n + 8)), "RangeError: the wrapped key has");
			}`,
	})
}

func TestSymmetricResultsCountAgainstTheHeap(t *testing.T) {
	for code, want := range map[string]string{
		`Y.pbkdf2("SHA-1", none, none, 1, 2 ** 29)`:                        "a whole number from 1 to 3145728",
		`Y.encrypt("AES-GCM", zeros(16), zeros(12), none, zeros(2 ** 21))`: ReasonOutOfMemory,
	} {
		s := newService(t, Wasm2Go)
		s.deploy(map[string]string{"m.js": symmetricNames + `export function f() { ` + code + `; return {} }`}, "POST /x m.js f")
		s.options(limitOptions(3<<20, 1<<20, 60_000))
		got := s.do("POST", "/x", "")
		if got.Status != 500 || !strings.Contains(got.Body, want) {
			t.Errorf("%s: got %d %s, want %q", code, got.Status, got.Body, want)
		}
	}
}

// Without the time limit, each PBKDF2 here takes a quarter of an hour or more, and HKDF hashes 16 GB.
func TestSymmetricEndsAtTheTimeLimit(t *testing.T) {
	for name, code := range map[string]string{
		"iterations": `Y.pbkdf2("SHA-512", none, none, 2 ** 32 - 1, 64)`,
		"long salt":  `Y.pbkdf2("SHA-512", none, zeros(2 ** 22), 1, 2 ** 24)`,
		"long info":  `Y.hkdf("SHA-512", none, none, zeros(2 ** 26), 255 * 64)`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t, Wasm2Go)
			source := symmetricNames + `export function f() { try { ` + code + ` } catch {} return {body: "done"} }`
			s.deploy(map[string]string{"m.js": source}, "POST /x m.js f")
			s.interruptAfter(50)
			got := s.do("POST", "/x", "")
			if got.Status != 500 || !strings.Contains(got.Body, messageTimeout) {
				t.Errorf("got %d %s, want 500 and %q", got.Status, got.Body, messageTimeout)
			}
		})
	}
}

func TestSnapshotKeepsResultsOfSymmetric(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": symmetricNames + `
		const key = Y.hkdf("SHA-256", Y.pbkdf2("SHA-256", none, none, 10000, 32), Y.digest("SHA-1", none), none, 16);
		const args = ["AES-GCM", key, zeros(12), none];
		export const f = Y.verifyHmac("SHA-1", key, Y.decrypt(...args, Y.encrypt(...args, none)), Y.hmac("SHA-1", key, none));`})
	if testkit.Must(s.eng.HasEffects(t.Context(), s.tx, "/m.js")) {
		t.Error("got effects, want a module that is evaluated once")
	}
}
