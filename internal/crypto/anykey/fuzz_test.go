package anykey_test

import (
	"bytes"
	"crypto/x509"
	"testing"
	"time"

	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// FuzzFiles wants that what is read from another tool's file is the same when it is saved and read again.
func FuzzFiles(f *testing.F) {
	user := testkit.Must(identity.NewUser("user", identity.Secp256r1, time.Now()))
	public := testkit.Must(identity.PublicKeyDER(user.Key.Public()))
	f.Add([]byte(user.CertPEM + user.KeyPEM + armored("PUBLIC KEY", public)))
	f.Add(testkit.Must(x509.MarshalECPrivateKey(user.Key)))
	f.Add(user.CertDER)
	f.Add(public)
	f.Fuzz(func(t *testing.T, file []byte) {
		leaf, err := anykey.Leaf(file)
		if err == nil {
			again, err := anykey.Leaf([]byte(identity.CertPEM(leaf.Raw)))
			if err != nil || !again.Equal(leaf) {
				t.Errorf("the certificate changes (%v)", err)
			}
		}
		key, err := anykey.Private(file)
		if err == nil {
			saved := testkit.Must(anykey.PrivatePEM(key))
			again, err := anykey.Private(saved)
			if err != nil || !bytes.Equal(testkit.Must(anykey.PrivatePEM(again)), saved) {
				t.Errorf("the private key changes (%v)", err)
			}
		}
		saved, err := anykey.Public(file)
		if err == nil {
			again, err := anykey.Public(saved)
			if err != nil || !bytes.Equal(again, saved) {
				t.Errorf("the public key changes (%v)", err)
			}
		}
	})
}
