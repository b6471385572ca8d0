package govcmd

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"synod/internal/base/redact"
	"synod/internal/cli/command"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/member/keyhelper"
)

func addKeyHelper(c *cobra.Command) {
	c.Flags().String("key-helper", "", "`command` that signs and decrypts with keys in an HSM or a KMS; see docs/govern/keys.md")
}

// keyHelperOf returns the command of --key-helper, or nil without the flag. An empty value is an error: an
// unset shell variable must not turn keys in an HSM into keys in files.
func keyHelperOf(c *cobra.Command) ([]string, error) {
	flag := c.Flag("key-helper")
	if !flag.Changed {
		return nil, nil
	}
	words, err := keyhelper.ParseCommand(flag.Value.String())
	if err != nil {
		return nil, command.Usagef(c, "--key-helper: %w", err)
	}
	return words, nil
}

// keyTrial tests a member's private keys before anybody relies on them.
type keyTrial struct {
	redact.Struct

	signer    crypto.Signer    // ECDSA
	decrypter crypto.Decrypter // RSA, or nil
	helper    []string         // to be saved if the keys work, or nil
	noLabels  bool             // set by run
}

func (t *keyTrial) run(env *command.Env) error {
	err := t.sign()
	if err != nil {
		return err
	}
	if t.decrypter != nil {
		err = t.decrypt("")
		if err != nil {
			return fmt.Errorf("test the encryption key, which must decrypt RSA-OAEP with SHA-256: %w", err)
		}
		t.noLabels = t.decrypt(identity.BoundShareLabel) != nil
	}
	if t.noLabels {
		command.Warn(env, "the key helper cannot decrypt with an OAEP label. Ordinary shares work, but in a service with bound shares, "+
			"you could not help in a recovery. Ask the other members not to pass set_bound_shares, or keep your encryption key in a file")
	}
	return t.saveHelper(env)
}

// sign does not verify: a key helper's signer does that itself, and a key in memory was compared with the certificate.
func (t *keyTrial) sign() error {
	algorithm, err := cose.AlgorithmOf(t.signer.Public().(*ecdsa.PublicKey))
	if err != nil {
		return err
	}
	digest, err := cose.Digest(algorithm, []byte("synod key test "+rand.Text()))
	if err != nil {
		return err
	}
	_, err = t.signer.Sign(rand.Reader, digest, nil)
	return err
}

func (t *keyTrial) decrypt(label string) error {
	want := []byte("\x00\xff\r\n" + rand.Text() + "\n") // a share is binary, and shell variables lose such bytes
	encrypted, err := rsa.EncryptOAEP(sha256.New(), rand.Reader, t.decrypter.Public().(*rsa.PublicKey), want, []byte(label))
	if err != nil {
		return err
	}
	got, err := t.decrypter.Decrypt(rand.Reader, encrypted, &rsa.OAEPOptions{Hash: crypto.SHA256, Label: []byte(label)})
	if err == nil && !bytes.Equal(got, want) {
		return errors.New("the result differs from what was encrypted: a key helper must print only the decrypted bytes, without any encoding")
	}
	return err
}

// saveHelper also names the helper for the encryption key, because a keeper knows no other key of its member.
func (t *keyTrial) saveHelper(env *command.Env) error {
	if t.helper == nil {
		return nil
	}
	saved := keyhelper.Saved{Command: t.helper, NoLabels: t.noLabels}
	err := keyhelper.Save(env.Keys().ConfigDir, t.signer.Public(), saved)
	if err == nil && t.decrypter != nil {
		err = keyhelper.Save(env.Keys().ConfigDir, t.decrypter.Public(), saved)
	}
	if err != nil {
		return fmt.Errorf("save the key helper: %w", err)
	}
	return nil
}
