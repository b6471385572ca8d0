package tpm

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
)

// Quote has the members of a verified TPMS_ATTEST that are used.
type Quote struct {
	// Qualifying is the data of whoever asked for the quote.
	Qualifying []byte
	// Registers is the SHA-256 of the registers' values, one after the other.
	Registers [sha256.Size]byte
}

// clockBytes is the size of: clock, resets, restarts, safe; version of the firmware.
const clockBytes = 17 + 8

// VerifyQuote checks that the key signed a quote of exactly these registers, in ascending order.
// It proves something only if the key is restricted, so that it signs no foreign quote.
func VerifyQuote(key *rsa.PublicKey, quote, signature []byte, pcrs []int) (q Quote, err error) {
	s := reader{b: signature}
	scheme, hash, value := s.u16(), s.u16(), s.sized()
	if !s.done() || hash != algSHA256 {
		return q, errors.New("tpmSignature is not a TPMT_SIGNATURE with SHA-256")
	}
	switch digest := sha256.Sum256(quote); scheme {
	case algRSASSA:
		err = rsa.VerifyPKCS1v15(key, crypto.SHA256, digest[:], value)
	case algRSAPSS:
		err = rsa.VerifyPSS(key, crypto.SHA256, digest[:], value, nil)
	default:
		return q, fmt.Errorf("tpmSignature has the unknown scheme %#x", scheme)
	}
	if err != nil {
		return q, errors.New("the virtual TPM's key did not sign the quote")
	}
	r := reader{b: quote}
	magic, kind := r.u32(), r.u16()
	r.sized() // the key's name
	q.Qualifying = r.sized()
	r.bytes(clockBytes)
	selected, registers := r.selection(), r.sized()
	if !r.done() || magic != generated || kind != tagQuote {
		return q, errors.New("tpmQuote is not a TPMS_ATTEST of a quote")
	}
	if !slices.Equal(selected, pcrs) || len(registers) != len(q.Registers) {
		return q, fmt.Errorf("the quote must cover exactly the registers %v of the SHA-256 bank", pcrs)
	}
	q.Registers = [sha256.Size]byte(registers)
	return q, nil
}
