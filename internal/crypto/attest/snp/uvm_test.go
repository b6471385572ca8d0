package snp

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/binary"
	"math/big"
	"slices"
	"strings"
	"testing"

	"synod/internal/crypto/cose"
)

func TestUVMEndorsementVerifiesOnlyUnchanged(t *testing.T) {
	message, report := sample(t, "milan_uvm.cose"), sample(t, "milan.report")
	measurement := report[Measurement.From : Measurement.From+Measurement.Size]
	want := UVM{"did:x509:0:sha256:I__iuL25oXEVFdTP_aBLx_eT1RPHbCQ_ECBQfYZpt9s::eku:1.3.6.1.4.1.311.76.59.1.2", "ContainerPlat-AMD-UVM", "101"}
	got, err := VerifyUVM(message, measurement)
	if err != nil || got != want {
		t.Fatalf("got %v, %v, want %v", got, err, want)
	}
	m, err := cose.Parse(message)
	if err != nil {
		t.Fatal(err)
	}
	// The unprotected header, with a time-stamp of the signature, is not signed.
	for name, part := range map[string][]byte{"header": m.Protected, "payload": m.Payload, "signature": m.Signature} {
		start := bytes.Index(message, part)
		for at := start; at < start+len(part); at += 7 {
			bad := bytes.Clone(message)
			bad[at] ^= 1
			if got, err := VerifyUVM(bad, measurement); err == nil {
				t.Errorf("%s, byte %d changed and not noticed: %v", name, at, got)
			}
		}
	}
	for name, change := range map[string]func(r *UVMRoot){
		"another CA":    func(r *UVMRoot) { r.DID = strings.Replace(r.DID, ":I_", ":A_", 1) },
		"another usage": func(r *UVMRoot) { r.DID += ".1" },
		"another feed":  func(r *UVMRoot) { r.Feed = "x" },
		"too old":       func(r *UVMRoot) { r.SVN = 1000 },
	} {
		roots := slices.Clone(uvmRoots)
		for i := range roots {
			change(&roots[i])
		}
		if _, err := VerifyUVMBy(message, measurement, roots); err == nil || !strings.HasPrefix(err.Error(), "UVM endorsements did ") {
			t.Errorf("got %+v, %v, want an error with the prefix %q", name, err, "UVM endorsements did ")
		}
	}
	if _, err := VerifyUVM(message, make([]byte, 48)); err == nil {
		t.Error("another measurement was endorsed")
	}
	for _, bad := range [][]byte{nil, message[1:], message[:len(message)-1], append(bytes.Clone(message), 0), make([]byte, uvmMax+1)} {
		if _, err := VerifyUVM(bad, measurement); err == nil {
			t.Errorf("%d bytes were taken", len(bad))
		}
	}
}

// uvmSigner is an endorser of our own.
type uvmSigner struct {
	key   *ecdsa.PrivateKey
	chain [][]byte // leaf, CA
	root  UVMRoot
}

func newUVMSigner(t testing.TB) uvmSigner {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "CA"}, NotBefore: then, NotAfter: then.AddDate(1, 0, 0),
		BasicConstraintsValid: true, IsCA: true,
	}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "leaf", Organization: []string{"A B: C"}}, NotBefore: then, NotAfter: then.AddDate(1, 0, 0),
		UnknownExtKeyUsage: []asn1.ObjectIdentifier{{1, 2, 3, 4}}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning},
	}
	s := uvmSigner{key: key, root: UVMRoot{Feed: "image", SVN: 7}}
	for _, c := range []*x509.Certificate{leaf, ca} {
		der, err := x509.CreateCertificate(rand.Reader, c, ca, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		s.chain = append(s.chain, der)
	}
	sum := sha256.Sum256(s.chain[1])
	s.root.DID = "did:x509:0:sha256:" + base64.RawURLEncoding.EncodeToString(sum[:]) + "::eku:1.2.3.4"
	return s
}

// cborHead writes the first bytes of an item.
func cborHead(major byte, n int) []byte {
	switch {
	case n < 24:
		return []byte{major<<5 | byte(n)} //nolint:gosec // a test's numbers are small
	case n < 256:
		return []byte{major<<5 | 24, byte(n)}
	default:
		return binary.BigEndian.AppendUint16([]byte{major<<5 | 25}, uint16(n)) //nolint:gosec // a test's numbers are small
	}
}

func cborText(s string) []byte { return append(cborHead(3, len(s)), s...) }

func cborBytes(b []byte) []byte { return append(cborHead(2, len(b)), b...) }

// message is signed by the endorser; its DID names one that may be another.
func (s *uvmSigner) message(t *testing.T, chain [][]byte, did, payload string) []byte {
	t.Helper()
	return s.sign(t, chain, []byte(payload), cborHead(0, 3), cborText("application/json"), cborText("iss"), cborText(did), cborText("feed"), cborText(s.root.Feed))
}

// sign makes a message. The headers are labels and values that follow the algorithm and
// the chain of certificates.
func (s *uvmSigner) sign(t *testing.T, chain [][]byte, payload []byte, headers ...[]byte) []byte {
	t.Helper()
	certs := cborHead(4, len(chain))
	for _, c := range chain {
		certs = append(certs, cborBytes(c)...)
	}
	const es256 = -7
	protected := slices.Concat(cborHead(5, 2+len(headers)/2), cborHead(0, 1), cborHead(1, -1-es256), cborHead(0, int(labelChain)), certs, slices.Concat(headers...))
	body := slices.Concat([]byte{0xd2, 0x84}, cborBytes(protected), []byte{0xa0}, cborBytes(payload))
	signature := make([]byte, 64)
	m, err := cose.Parse(slices.Concat(body, cborBytes(signature)))
	if err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256(m.ToBeSigned())
	r, x, err := ecdsa.Sign(rand.Reader, s.key, digest[:])
	if err != nil {
		t.Fatal(err)
	}
	r.FillBytes(signature[:32])
	x.FillBytes(signature[32:])
	return append(body, cborBytes(signature)...)
}

// TestUVMEndorsementIsReadFromCWTClaims: the form of ContainerPlat 0.2.10 and later, with CWT
// claims in the header and the measurement as payload.
func TestUVMEndorsementIsReadFromCWTClaims(t *testing.T) {
	s := newUVMSigner(t)
	measurement := bytes.Repeat([]byte{0xab}, 48)
	iss, feed := slices.Concat(cborHead(0, 1), cborText(s.root.DID)), slices.Concat(cborHead(0, 2), cborText(s.root.Feed))
	svn := func(value ...byte) []byte { return append(cborText("svn"), value...) }
	of := func(pairs ...[]byte) []byte { return slices.Concat(cborHead(5, len(pairs)), slices.Concat(pairs...)) }
	const sameAs = "Launch measurement in UVM endorsements payload "
	for _, tc := range []struct {
		name        string
		claims      []byte
		contentType string
		payload     []byte
		svn, want   string
	}{
		{"good", of(iss, feed, svn(7)), "application/json", measurement, "7", ""},
		{"with other claims", of(iss, feed, slices.Concat(cborHead(0, 6), cborHead(0, 9)), svn(8)), "application/json", measurement, "8", ""},
		{"largest", of(iss, feed, svn(0x1b, 255, 255, 255, 255, 255, 255, 255, 255)), "application/json", measurement, "18446744073709551615", ""},
		{"old", of(iss, feed, svn(6)), "application/json", measurement, "", "UVM endorsements did " + s.root.DID + ", feed image, svn 6 do not match any of the known UVM roots of trust"},
		{"another feed", of(iss, slices.Concat(cborHead(0, 2), cborText("x")), svn(7)), "application/json", measurement, "", "UVM endorsements did " + s.root.DID + ", feed x, svn 7 do not match any of the known UVM roots of trust"},
		{"another issuer", of(slices.Concat(cborHead(0, 1), cborText("x")), feed, svn(7)), "application/json", measurement, "", "UVM endorsements did x, feed image, svn 7 do not match any of the known UVM roots of trust"},
		{"no issuer", of(feed, svn(7)), "application/json", measurement, "", "the CWT claims of the UVM endorsements lack the issuer (1) or the subject (2) as text"},
		{"negative", of(iss, feed, svn(0x26)), "application/json", measurement, "", "the CWT claim svn of the UVM endorsements is negative: -7"},
		{"text", of(iss, feed, svn(0x61, '7')), "application/json", measurement, "", "the CWT claim svn of the UVM endorsements is not an unsigned integer"},
		{"no version", of(iss, feed), "application/json", measurement, "", "UVM endorsements did , feed  do not match any of the known UVM roots of trust"},
		{"another type", of(iss, feed, svn(7)), "text/plain", measurement, "", "Unexpected payload content type text/plain, expected application/json"},
		{"another measurement", of(iss, feed, svn(7)), "application/json", make([]byte, 48), "", sameAs + strings.Repeat("00", 48) + " is not equal to UVM attestation measurement " + strings.Repeat("ab", 48)},
		{"a longer one", of(iss, feed, svn(7)), "application/json", append(bytes.Clone(measurement), 0), "", sameAs + strings.Repeat("ab", 48) + " is not equal to UVM attestation measurement " + strings.Repeat("ab", 48)},
		{"nothing", of(iss, feed, svn(7)), "application/json", nil, "", sameAs + " is not equal to UVM attestation measurement " + strings.Repeat("ab", 48)},
	} {
		message := s.sign(t, s.chain, tc.payload, cborHead(0, 15), tc.claims, cborHead(0, 258), cborHead(1, 42), cborHead(0, 259), cborText(tc.contentType))
		u, err := VerifyUVMBy(message, measurement, []UVMRoot{s.root})
		if tc.want == "" {
			if want := (UVM{s.root.DID, s.root.Feed, tc.svn}); err != nil || u != want {
				t.Errorf("%s: %v %v, want %v", tc.name, u, err, want)
			}
		} else if err == nil || err.Error() != tc.want {
			t.Errorf("%s: %v %v, want %s", tc.name, u, err, tc.want)
		}
	}
}

// largeCertificate has a key that nobody could verify with in time.
func largeCertificate(t *testing.T) []byte {
	t.Helper()
	s := newUVMSigner(t)
	c := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: then, NotAfter: then.AddDate(1, 0, 0), BasicConstraintsValid: true, IsCA: true}
	large := &rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), 300_000, 1), E: 1<<31 - 1}
	der, err := x509.CreateCertificate(rand.Reader, c, c, large, s.key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// TestUVMEndorsementNeedsAValidSigner: what Microsoft does not sign, signed by an endorser of our own.
func TestUVMEndorsementNeedsAValidSigner(t *testing.T) {
	own, other := newUVMSigner(t), newUVMSigner(t)
	measurement := bytes.Repeat([]byte{0xab}, 48)
	payload := func(svn string) string {
		return `{"x-ms-sevsnpvm-guestsvn": ` + svn + `, "x-ms-sevsnpvm-launchmeasurement": "` + strings.Repeat("ab", 48) + `"}`
	}
	for _, tc := range []struct {
		name    string
		chain   [][]byte
		payload string
		want    string
	}{
		{"good", own.chain, payload(`"7"`), ""},
		{"a number", own.chain, payload(`8`), ""},
		{"old", own.chain, payload(`6`), "UVM endorsements did " + own.root.DID + ", feed image, svn 6 do not match any of the known UVM roots of trust"},
		{"no version", own.chain, payload(`null`), "Unable to parse sevsnpvm_guest_svn value  to unsigned in UVM endorsements payload"},
		{"no number", own.chain, payload(`"7a"`), "Unable to parse sevsnpvm_guest_svn value 7a to unsigned in UVM endorsements payload"},
		{"negative", own.chain, payload(`-7`), "Unable to parse sevsnpvm_guest_svn value -7 to unsigned in UVM endorsements payload"},
		{"no object", own.chain, `[]`, "the UVM endorsements' payload is not a JSON object"},
		{"no measurement", own.chain, `{}`, "no launch measurement in UVM endorsements payload"},
		{"CA beside the path", [][]byte{other.chain[0], own.chain[1], other.chain[1]}, payload(`7`), "invalid certificate fingerprint"},
		{"leaf of another", [][]byte{other.chain[0], own.chain[1]}, payload(`7`), "no chain or signature invalid"},
		{"leaf alone", own.chain[:1], payload(`7`), "x5chain in COSE header is not an array of 2 to 8 certificates"},
		{"CA first", [][]byte{own.chain[1], own.chain[1]}, payload(`7`), "invalid certificate fingerprint"},
		{"no certificate", [][]byte{own.chain[0], {1}}, payload(`7`), "certificate 2 of x5chain: x509: malformed certificate"},
		{"a key that takes seconds", [][]byte{own.chain[0], largeCertificate(t), own.chain[1]}, payload(`7`), "certificate 2 of x5chain: its key has 300001 bits, more than 8192"},
	} {
		u, err := VerifyUVMBy(own.message(t, tc.chain, own.root.DID, tc.payload), measurement, []UVMRoot{own.root})
		if (err == nil) != (tc.want == "") || err != nil && err.Error() != tc.want {
			t.Errorf("%s: %v %v, want %s", tc.name, u, err, tc.want)
		}
	}
	if _, err := VerifyUVMBy(other.message(t, own.chain, own.root.DID, payload("7")), measurement, []UVMRoot{own.root}); err == nil || err.Error() != "Signature verification failed" {
		t.Error("signed by another key:", err)
	}
}

func FuzzUVM(f *testing.F) {
	message, report := sample(f, "milan_uvm.cose"), sample(f, "milan.report")
	measurement := report[Measurement.From : Measurement.From+Measurement.Size]
	f.Add(message)
	f.Add(message[:400])
	signed, err := cose.Parse(message)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := VerifyUVM(b, measurement); err != nil {
			return
		}
		if m, err := cose.Parse(b); err != nil || !bytes.Equal(m.ToBeSigned(), signed.ToBeSigned()) {
			t.Error("another message was taken")
		}
	})
}
