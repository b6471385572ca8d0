package cli

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"sync"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/member/keeper"
	"synod/internal/member/pemfile"
)

// slowSigner lets something happen before its first signature.
type slowSigner struct {
	client.Signer
	meanwhile func()
}

func (s slowSigner) SignDigest(digest []byte) ([]byte, error) {
	s.meanwhile()
	return s.Signer.SignDigest(digest)
}

func TestAddingAKeeperOutdatesNoTrustFile(t *testing.T) {
	l := newLineage(t)
	cl := testkit.Must(client.Dial(l.env["SYNOD_URL"], client.WithServiceCertificateFile("A/cert.pem")))
	defer cl.Close()
	signer := slowSigner{testkit.Must(new(pemfile.Keyring).Signer("m1")), sync.OnceFunc(func() {
		l.run(0, "user add n0_cert.pem --as m0 --as m2", "")
		l.run(0, "trust write --out meanwhile.json", "")
	})}
	key := testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	testkit.Must(keeper.Delegate(t.Context(), cl, client.NewMember(cl, signer), &key.PublicKey))
	l.run(0, "trust write --out after.json", "")
	for _, file := range []string{"A.json", "meanwhile.json", "after.json"} {
		l.run(0, "trust status --policy "+file, "accepts the service's key, and has its present members")
	}
}
