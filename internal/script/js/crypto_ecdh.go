package js

import (
	"crypto/ecdsa"
	"errors"

	"synod/internal/crypto/jwk"
)

// ecdhOp is ccf.keyAgreement.ecdh, on which the crypto.subtle of bundles runs. Its errors show nothing of a key.
var ecdhOp = hostOp{"keyAgreement.ecdh", 2, func(v *vm, _ *call, a args) (value, bool) {
	if !a.want(2) {
		return valExc, false
	}
	private, ok := v.text(a.at(0))
	if !ok {
		return valExc, false
	}
	public, ok := v.text(a.at(1))
	if !ok {
		return valExc, false
	}
	return v.bufferOrError(sharedSecret(private, public))
}}

var errECDHKeys = errors.New("ECDH needs a private and a public key in PEM, both on one of the curves P-256, P-384 and P-521")

func sharedSecret(privatePEM, publicPEM string) ([]byte, error) {
	anyPrivate, _ := jwk.ReadPrivate(privatePEM) // nil after an error
	anyPublic, _ := jwk.ReadPublic(publicPEM)    // likewise
	private, isPrivate := anyPrivate.(*ecdsa.PrivateKey)
	public, isPublic := anyPublic.(*ecdsa.PublicKey)
	if !isPrivate || !isPublic || private.Curve != public.Curve {
		return nil, errECDHKeys
	}
	own, err := private.ECDH()
	if err != nil {
		return nil, errECDHKeys
	}
	other, err := public.ECDH()
	if err != nil {
		return nil, errECDHKeys
	}
	return own.ECDH(other)
}
