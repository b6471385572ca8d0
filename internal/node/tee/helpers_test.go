package tee_test

import (
	"encoding/base64"
	"testing"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
)

// base64Of encodes a text as the files of a guest are, with a line end after it.
func base64Of(text string) []byte {
	return []byte(base64.StdEncoding.EncodeToString([]byte(text)) + "\n")
}

// simulateOther returns the endorsements of another CPU with the same firmware.
func simulateOther(t *testing.T) string {
	t.Helper()
	chip, err := root().NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 24, 219}, ID: [64]byte{8}})
	if err != nil {
		t.Fatal(err)
	}
	return string(chip.Endorsements())
}
