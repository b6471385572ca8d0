package model

import (
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

func TestOnlyANetworkWithTheDefaultCurveTakesABackupOnTheOther(t *testing.T) {
	p256 := testkit.Must(identity.NewUser("service", identity.Secp256r1, time.Now())).CertPEM
	p384 := testkit.Must(identity.NewUser("service", identity.Secp384r1, time.Now())).CertPEM
	for name, c := range map[string]struct {
		chosen, own, backup string
		takes               bool
	}{
		"the default":          {"", p256, p384, true},
		"the default of 0.6.0": {"", p384, p256, false},
		"chosen":               {CurveP256, p256, p384, false},
		"no service yet":       {"", "", p256, true},
	} {
		var n Network
		n.Desired.Curve, n.Status.ServiceCertificate = c.chosen, c.own
		err := n.CheckBackupCurve(c.backup)
		if (err == nil) != c.takes {
			t.Errorf("%s: got %v, want that it takes the backup: %t", name, err, c.takes)
		}
	}
}
