package pemfile

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/keyfile"
)

func scriptRing(variables map[string]string) *Keyring {
	return &Keyring{
		Getenv: func(name string) string { return variables[name] }, Stderr: io.Discard,
		Ask: func(string) ([]byte, error) { return nil, errors.New("no terminal") },
	}
}

func withPassphrase(passphrase string) *Keyring {
	return scriptRing(map[string]string{passphraseVariable: passphrase})
}

func shell(t *testing.T, line string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-c", line).CombinedOutput() //nolint:gosec // the test's own lines
	if err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
}

// encryptedBy writes the member m into a new working directory, with the passphrase "sécret".
func encryptedBy(t *testing.T, openssl string) {
	t.Helper()
	t.Chdir(t.TempDir())
	testkit.Must(keyfile.Write(".", "m", identity.Secp384r1, false))
	shell(t, "mv m_privk.pem plain.pem && openssl "+openssl+" -in plain.pem -passout pass:sécret -out m_privk.pem")
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "sécret") {
		t.Errorf("got %v, want an error with %q and without the passphrase", err, text)
	}
}

func TestKeysOfOpenSSLOpen(t *testing.T) {
	for _, how := range []string{
		"pkey -aes256", "pkey -aes128", "pkey -des3", "pkcs8 -topk8 -scrypt", "pkcs8 -topk8 -outform der",
		"pkcs8 -topk8 -v2 aes192 -v2prf hmacWithSHA1", "pkcs8 -topk8 -v2 aes256 -v2prf hmacWithSHA512",
	} {
		t.Run(how, func(t *testing.T) {
			encryptedBy(t, how)
			_, err := withPassphrase("sécret").Signer("m")
			testkit.NoError(t, err)
			_, err = withPassphrase("sécret2").Signer("m")
			wantError(t, err, "m_privk.pem: wrong passphrase")
		})
	}
}

func TestOtherEncryptionsGetACommandThatWorks(t *testing.T) {
	for _, how := range []string{"ec -aes256", "pkcs8 -topk8 -v1 PBE-SHA1-3DES", "pkey -camellia256", "pkcs12 -export -nocerts"} {
		t.Run(how, func(t *testing.T) {
			encryptedBy(t, how)
			_, err := scriptRing(nil).Signer("m")
			format, ok := errors.AsType[*textfile.FormatError](err)
			if !ok {
				t.Fatalf("got %v, want a command", err)
			}
			shell(t, format.Command+" -passin pass:sécret -passout pass:sécret && mv key*.pem m_privk.pem && grep ENCRYPTED m_privk.pem")
			_, err = withPassphrase("sécret").Signer("m")
			testkit.NoError(t, err)
		})
	}
}

func TestPassphraseFromAFile(t *testing.T) {
	encryptedBy(t, "pkey -aes256")
	testkit.NoError(t, os.WriteFile("saved", []byte("\ufeffsécret\r\n"), 0o600))
	_, err := scriptRing(map[string]string{passphraseVariable + "_FILE": "saved"}).Signer("m")
	testkit.NoError(t, err)
	_, err = scriptRing(map[string]string{passphraseVariable + "_FILE": "sécret"}).Signer("m")
	wantError(t, err, "does not name a text file")
}

func TestKeyFilesOfReleasedPortalsOpen(t *testing.T) {
	for release, resave := range map[string]*strings.Replacer{
		"0.1.0": strings.NewReplacer(),
		"0.2.0": strings.NewReplacer("\n", "\r\n", "-----BEGIN CERT", "\ufeff-----BEGIN CERT"),
		"0.3.0": strings.NewReplacer("\n", " \n  ", "-----BEGIN CERT", "My key:\n-----BEGIN CERT"),
	} {
		t.Run(release, func(t *testing.T) {
			text := testkit.Must(textfile.Read(testkit.Repo("portal/src/crypto/testdata/release-" + release + "/member.pem")))
			file := t.TempDir() + "/North (1).pem.txt"
			testkit.NoError(t, os.WriteFile(file, []byte(resave.Replace(string(text))), 0o600))
			ring, asked := scriptRing(nil), 0
			ring.Ask = func(string) ([]byte, error) {
				asked++
				return []byte("correct horse battery staple"), nil
			}
			key := testkit.Must(ring.Open(file))
			public := testkit.Must(key.EncryptionKey())
			if asked != 0 || strings.Contains(key.CertificatePEM()+public, "PRIVATE") {
				t.Errorf("got %d questions for the public parts %s%s", asked, key.CertificatePEM(), public)
			}
			testkit.Must(key.Signer())
			own := testkit.Must(PublicPEM(testkit.Must(key.Decrypter("")).Public()))
			if asked != 1 || own != public {
				t.Errorf("got %d questions and the key %s, want 1 and %s", asked, own, public)
			}
		})
	}
}

func TestCostlyAndDamagedKeysAreRefused(t *testing.T) {
	algorithm := func(id asn1.ObjectIdentifier, parameters any) pkix.AlgorithmIdentifier {
		return pkix.AlgorithmIdentifier{Algorithm: id, Parameters: asn1.RawValue{FullBytes: testkit.Must(asn1.Marshal(parameters))}}
	}
	salt := []byte("saltsalt")
	for _, c := range []struct {
		kdf      pkix.AlgorithmIdentifier
		iv, data int
		want     string
	}{
		{algorithm(oidPBKDF2, []any{salt, roundsMax + 1}), 16, 32, "rounds of PBKDF2"},
		{algorithm(oidScrypt, []any{salt, 1 << 20, 8, 1}), 16, 32, "demands scrypt"},
		{algorithm(oidScrypt, []any{salt, 1 << 30, 1 << 30, 1 << 30}), 16, 32, "demands scrypt"},
		{algorithm(oidScrypt, []any{salt, 2, 0, 1}), 16, 32, "damaged"},
		{algorithm(oidPBKDF2, []any{salt, 1}), 15, 32, "damaged"},
		{algorithm(oidPBKDF2, []any{salt, 1}), 16, 31, "damaged"},
	} {
		scheme := algorithm(oidPBES2, []any{c.kdf, algorithm(ciphers[0].OID(), make([]byte, c.iv))})
		block := &pem.Block{Type: encryptedType, Bytes: testkit.Must(asn1.Marshal([]any{scheme, make([]byte, c.data)}))}
		_, err := withPassphrase("sécret").openBlock("key.pem", block)
		wantError(t, err, c.want)
	}
}

func TestPassphraseWorksInEitherFormOfUnicode(t *testing.T) {
	const composed, decomposed, mixed, latin1 = "B\u00e4r-T\u00fcr", "Ba\u0308r-Tu\u0308r", "B\u00e4r-Tu\u0308r", "B\xe4r-T\xfcr"
	t.Chdir(t.TempDir())
	testkit.Must(keyfile.Write(".", "m", identity.Secp384r1, false))
	testkit.NoError(t, os.Rename("m_privk.pem", "plain.pem"))
	for made, opening := range map[string][]string{
		composed: {composed, decomposed, mixed}, decomposed: {composed, decomposed, mixed}, mixed: {mixed}, latin1: {latin1},
	} {
		shell(t, "openssl pkey -aes256 -in plain.pem -passout pass:"+made+" -out m_privk.pem")
		for _, typed := range opening {
			_, err := withPassphrase(typed).Signer("m")
			if err != nil {
				t.Errorf("made with %+q, opened with %+q: %v", made, typed, err)
			}
		}
		_, err := withPassphrase("Bar-Tur").Signer("m")
		wantError(t, err, "wrong passphrase")
	}
}
