package attest_test

import (
	"encoding/pem"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-sev-guest/abi"
	pb "github.com/google/go-sev-guest/proto/sevsnp"
	"github.com/google/go-sev-guest/verify"

	"synod/internal/crypto/attest"
)

// noServer makes sure that the other verifier asks nobody.
type noServer struct{}

func (noServer) Get(string) ([]byte, error) { return nil, errors.New("offline") }

// secondOpinion verifies the report and its chain with Google's library. It has no policy about
// versions and guests.
func secondOpinion(q attest.Quote) error {
	report, err := abi.ReportToProto(q.Evidence)
	if err != nil {
		return err
	}
	var certs [][]byte
	for rest := q.Endorsements; len(certs) < 3; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return errors.New("fewer than three certificates")
		}
		certs = append(certs, block.Bytes)
	}
	return verify.SnpAttestation(&pb.Attestation{Report: report, CertificateChain: &pb.CertificateChain{VcekCert: certs[0], AskCert: certs[1], ArkCert: certs[2]}},
		&verify.Options{DisableCertFetching: true, Getter: noServer{}, Now: at("2026-12-18")()})
}

// TestVerdictsMatchASecondVerifier compares verdicts. Where they differ, the reason is known.
func TestVerdictsMatchASecondVerifier(t *testing.T) {
	for name, differs := range map[string]string{
		"tav-milan": "", "tav-genoa": "", "cleanroom-aci-1": "", "cleanroom-cvm": "",
		"tav-turin":       "theirs: ",                                                               // does not know Turin's certificates
		"google-milan-v2": "ours: ", "kms": "ours: ", "sidecar": "ours: ", "trustee-vcek": "ours: ", // version 2
	} {
		q, data, nonce := recorded(t, name)
		verdicts := func(q attest.Quote) string {
			_, ours := (attest.Verifier{Now: at("2026-12-18"), Nonce: nonce}).Verify(q, data)
			theirs := secondOpinion(q)
			switch {
			case (ours == nil) == (theirs == nil):
				return ""
			case ours != nil:
				return "ours: " + ours.Error()
			default:
				return "theirs: " + theirs.Error()
			}
		}
		if got := verdicts(q); !strings.HasPrefix(got, differs) || differs == "" && got != "" {
			t.Errorf("%s: %q, want %q", name, got, differs)
		}
		if differs != "" {
			continue
		}
		eachBit(q.Evidence, 40, func(bit int, changed []byte) {
			other := q
			other.Evidence = changed
			if got := verdicts(other); got != "" {
				t.Errorf("%s, bit %d: %s", name, bit, got)
			}
		})
	}
}
