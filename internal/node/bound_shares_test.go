package node_test

import (
	"strings"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/secrets"
)

func TestSharesSayWhetherTheyAreFromHardwareAndCanBeBound(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, hardware := range []bool{false, true} {
		s := newService(t)
		s.app = logapp.New()
		if hardware {
			s.on(guest(t, build('a'), securityPolicy, presentTCB))
		}
		s.launch(s.startCommand(), nil)
		s.open()
		for _, bound := range []bool{false, true, false} {
			s.pass(client.Action{Name: "set_bound_shares", Args: object{"bound": bound}})
			encrypted, err := s.dial(nil).EncryptedShare(t.Context(), s.member(0).ID())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := client.DecryptShare([]byte(s.shares[0]), encrypted); (err != nil) != bound || bound && !strings.Contains(err.Error(), "is bound") {
				t.Errorf("decryption without a label: got %v, want a refusal: %v", err, bound)
			}
			plain, err := client.DecryptBoundShare([]byte(s.shares[0]), encrypted)
			if err != nil {
				t.Fatal(err)
			}
			if share, err := secrets.ParseShare(plain); err != nil || share.OnHardware() != hardware {
				t.Errorf("the mark: got %v, %v, want %v", share.OnHardware(), err, hardware)
			}
		}
	}
}
