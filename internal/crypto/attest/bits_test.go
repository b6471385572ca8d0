package attest_test

import (
	"bytes"
	"encoding/pem"
	"errors"
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/cose"
)

var (
	allBits  = flag.Bool("all-bits", false, "change every bit of the evidence, not a sample (minutes)")
	bitsSeed = flag.Uint64("seed", 1, "the seed of the sample of changed bits")
)

// eachBit calls f with copies of b that differ in one bit: all of them with -all-bits, else a
// sample of n.
func eachBit(b []byte, n int, f func(bit int, changed []byte)) {
	bits := rand.New(rand.NewPCG(*bitsSeed, 0)).Perm(8 * len(b)) //nolint:gosec // a sample
	if !*allBits {
		bits = bits[:n]
	}
	for _, bit := range bits {
		changed := bytes.Clone(b)
		changed[bit/8] ^= 1 << (bit % 8)
		f(bit, changed)
	}
}

// TestEachFlippedBitFailsItsOwnCheck changes single bits of real evidence. Each change must be
// noticed, by the check that is about this part.
func TestEachFlippedBitFailsItsOwnCheck(t *testing.T) {
	for _, name := range []string{"cleanroom-aci-1", "tav-turin"} {
		q, data, nonce := recorded(t, name)
		v := attest.Verifier{Now: at("2026-12-18"), Nonce: nonce}
		if _, err := v.Verify(q, data); err != nil {
			t.Fatal(err)
		}
		// refused checks that the evidence is refused by one of these checks.
		refused := func(t *testing.T, bit int, q attest.Quote, by ...snp.Check) {
			t.Helper()
			steps := v.Explain(q, data)
			if last := steps[len(steps)-1]; !errors.Is(last.Err, attest.ErrInvalid) || !slices.Contains(by, last.Check) {
				t.Errorf("bit %d: steps %v; want one of %q to fail", bit, steps, by)
			}
		}
		t.Run(name+"/report", func(t *testing.T) {
			eachBit(q.Evidence, 150, func(bit int, changed []byte) {
				other := q
				other.Evidence = changed
				by := []snp.Check{snp.CheckSignature}
				switch bit / 8 {
				case 0, 1, 2, 3, 0x188, 0x189: // version and CPU
					by = append(by, snp.CheckReport, snp.CheckChain)
				}
				refused(t, bit, other, by...)
			})
		})
		t.Run(name+"/certificates", func(t *testing.T) {
			var certs []*pem.Block
			for rest := q.Endorsements; ; {
				var block *pem.Block
				if block, rest = pem.Decode(rest); block == nil {
					break
				}
				certs = append(certs, block)
			}
			for i, cert := range certs {
				eachBit(cert.Bytes, 50, func(bit int, changed []byte) {
					other := q
					other.Endorsements = nil
					for j, c := range certs {
						if i == j {
							c = &pem.Block{Type: c.Type, Bytes: changed}
						}
						other.Endorsements = append(other.Endorsements, pem.EncodeToMemory(c)...)
					}
					refused(t, bit, other, snp.CheckChain)
				})
			}
		})
	}
	t.Run("UVM endorsements", func(t *testing.T) {
		q, _, _ := recorded(t, "cleanroom-aci-1")
		measurement, message := q.Evidence[snp.Measurement.From:][:48], file(t, "uvm/ccf-uvm_0.2.9.cose")
		signed, err := cose.Parse(message)
		if err != nil {
			t.Fatal(err)
		}
		eachBit(message, 150, func(bit int, changed []byte) {
			if _, err := snp.VerifyUVM(changed, measurement); err != nil {
				return
			}
			// The unprotected header, with a time-stamp, is not signed.
			if m, err := cose.Parse(changed); err != nil || !bytes.Equal(m.ToBeSigned(), signed.ToBeSigned()) || !bytes.Equal(m.Signature, signed.Signature) {
				t.Errorf("bit %d was changed and not noticed", bit)
			}
		})
	})
}
