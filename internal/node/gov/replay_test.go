package gov_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/x509"
	"math/big"
	"testing"

	"synod/internal/crypto/cose"
)

// ECDSA accepts (r, n-s) for (r, s). That makes no new proposal.
func TestReplayWithOtherSignature(t *testing.T) {
	s := newService(t, plain)
	m := s.addMembers(1)[0]
	first := s.request(m, "/members/proposals:create", cose.GovHeader{MsgType: "proposal"}, parts(t, nil))
	if a := s.send(first); a.Status != 200 {
		t.Fatalf("got %v, want status 200", a)
	}
	cert, err := x509.ParseCertificate(m.CertDER)
	if err != nil {
		t.Fatal(err)
	}
	n, body := cert.PublicKey.(*ecdsa.PublicKey).Params().N, bytes.Clone(first.Body)
	end := body[len(body)-len(n.Bytes()):]
	new(big.Int).Sub(n, new(big.Int).SetBytes(end)).FillBytes(end)
	for _, path := range []string{"/members/proposals:create?", "/proposals?"} {
		s.send(signedRequest(path, body)).is(t, 400, "ProposalReplay")
	}
}
