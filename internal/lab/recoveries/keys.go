package recoveries

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/tls"
	"sync"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
)

// curve is the one that WebAssembly verifies fastest.
const curve = identity.Secp256r1

var (
	// Member is the member whose front end a test plays. Its signature is a majority.
	Member = testkit.Must(identity.NewMember("member", curve, time.Now()))
	// MemberID is that of Member.
	MemberID synod.MemberID = identity.MemberIDOf(Member.CertDER)
	host                    = testkit.Must(identity.NewMember("host", curve, time.Now()))
	shareKey                = testkit.Must(sharekey.Key([32]byte{1}))

	// The lost service has the key A. Recoveries make B and then C, or X and then Y.
	keyA, keyB, keyC, keyX, keyY = newService(), newService(), newService(), newService(), newService()
	services                     = map[string]*service{}
)

// EncryptionKey returns the key that decrypts the share of Member, and its public half in PEM.
var EncryptionKey = sync.OnceValues(func() (*rsa.PrivateKey, string) {
	key, public, err := identity.NewNodeEncryptionKey()
	return testkit.Must(key, err), public
})

// Roots returns the root of the simulated chip.
var Roots = sync.OnceValue(func() *simulated.Root { return testkit.Must(simulated.NewRoot()) })

var chip = sync.OnceValue(func() *simulated.Chip {
	return testkit.Must(Roots().NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}}))
})

// service has the keys of a service and of its one node.
type service struct {
	key, nodeKey   *ecdsa.PrivateKey
	cert, nodeCert string
	der            []byte
	tls            tls.Certificate
}

// newService returns the fingerprint under which services has it.
func newService() string {
	now := time.Now().Add(-time.Minute)
	s := &service{key: testkit.Must(identity.NewKey(curve)), nodeKey: testkit.Must(identity.NewKey(curve))}
	s.der = testkit.Must(identity.SelfSigned(s.key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: now, Days: 365}))
	s.cert = identity.CertPEM(s.der)
	request := testkit.Must(identity.NewCSR(s.nodeKey, "CN=CCF Node", []string{"iPAddress:127.0.0.1"}))
	s.nodeCert = testkit.Must(identity.Endorse(request, s.key, testkit.Must(identity.ParseCertPEM([]byte(s.cert))), now, 365))
	s.tls = testkit.Must(tls.X509KeyPair([]byte(s.nodeCert), []byte(testkit.Must(identity.KeyPEM(s.nodeKey)))))
	key := identity.ServiceKID(s.key.Public())
	services[key] = s
	return key
}

// quote returns evidence for a digest. Without a guest, it is virtual.
func quote(guest *simulated.Guest, digest [32]byte) tables.QuoteInfo {
	if guest == nil {
		return tables.QuoteInfo{Format: string(attest.FormatVirtual), Quote: testkit.Must(attest.VirtualQuote(hostData, digest)).Evidence}
	}
	var data [64]byte
	copy(data[:], digest[:])
	return tables.QuoteInfo{Format: string(attest.FormatSNP), Quote: testkit.Must(chip().Report(*guest, data)), Endorsements: chip().Endorsements()}
}
