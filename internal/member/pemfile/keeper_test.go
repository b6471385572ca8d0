package pemfile

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/pem"
	"os"
	"strings"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/keyfile"
)

// The MAC covers the blocks in their standard form, so mail programs and editors do not break it.
func TestKeeperFileOpensAsEditorsSaveIt(t *testing.T) {
	encryptedBy(t, "pkey -aes256")
	testkit.Must(keyfile.Write(".", "member", identity.Secp256r1, false))
	trust := fakeledger.New().TrustFile()
	block := func(kind string, content []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}))
	}
	content := string(testkit.Must(os.ReadFile("member_cert.pem"))) + block("SYNOD TRUST FILE", trust) + string(testkit.Must(os.ReadFile("m_privk.pem")))
	mac := hmac.New(sha256.New, []byte("sécret"))
	mac.Write([]byte(content))
	made := "A keeper's file.\n\n" + content + block("SYNOD MAC", mac.Sum(nil))
	windows := strings.ReplaceAll(made, "\n", "\r\n")
	open := func(text string) (*KeeperFile, error) {
		testkit.NoError(t, os.WriteFile("keeper.pem", []byte(text), 0o600))
		return withPassphrase("sécret").OpenKeeperFile("keeper.pem")
	}
	for name, text := range map[string]string{
		"CRLF":            windows,
		"byte-order mark": "\uFEFF" + made,
		"no last newline": strings.TrimSpace(made),
		"all three":       "\uFEFF" + strings.TrimSpace(windows),
		"UTF-16":          "\xff\xfe" + strings.Join(strings.Split(windows, ""), "\x00") + "\x00",
		"text after it":   made + "\nRegards, Alice\n",
	} {
		file, err := open(text)
		if err != nil || !bytes.Equal(file.TrustText, trust) || file.Key == nil {
			t.Errorf("%s: the file does not open with its content: %v", name, err)
		}
	}
	_, err := open(windows + block("ADDED", []byte("later")))
	wantError(t, err, "somebody may have changed it")
}
