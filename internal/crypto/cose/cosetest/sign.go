package cosetest

import (
	"crypto/ecdsa"
	"crypto/rand"

	"synod/internal/crypto/cose"
)

// SignGov returns a signed governance message. It takes the same steps as package client.
func SignGov(key *ecdsa.PrivateKey, kid string, h cose.GovHeader, payload []byte) ([]byte, error) {
	alg, err := cose.AlgorithmOf(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	tbs, assemble, err := cose.PrepareGov(alg, kid, h, payload)
	if err != nil {
		return nil, err
	}
	digest, err := cose.Digest(alg, tbs)
	if err != nil {
		return nil, err
	}
	r, s, err := ecdsa.Sign(rand.Reader, key, digest)
	if err != nil {
		return nil, err
	}
	size := (key.Params().BitSize + 7) / 8
	return assemble(append(r.FillBytes(make([]byte, size)), s.FillBytes(make([]byte, size))...))
}
