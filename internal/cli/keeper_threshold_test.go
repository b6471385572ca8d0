package cli

import (
	"fmt"
	"testing"
)

// No proposal writes the threshold that an activation raises. A keeper must still learn it, or it would miss its fall.
func TestKeeperFollowsTheRiseOfTheThreshold(t *testing.T) {
	s := newKeptService(t, "snp", "")
	s.run(0, "member keygen --enc-key=false --curve secp256r1 --name n", "")
	s.decide(s.propose(`set_member {"cert": ` + quoted("n_cert.pem") + `, "encryption_pub_key": ` + quoted("m0_enc_pubk.pem") + `}`))
	s.run(0, "member activate --as n --charter none", "")
	out := s.round("k2")
	if len(out.Alerts) > 0 || out.Poll.Failure != nil {
		t.Fatalf("got %v and %v, want a keeper that goes on", out.Alerts, out.Poll.Failure)
	}
	s.run(0, "proposal create --action set_recovery_threshold --arg recovery_threshold=2 --vote --as m0 --as m1 --as n", "Accepted")
	wantText(t, fmt.Sprint(s.round("k2").Poll.Notices), "threshold was lowered from 3 to 2")
}
