package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
)

func TestKeeperDecryptsThroughAKeyHelper(t *testing.T) {
	helper := testkit.Must(filepath.Abs("testdata/key-helper"))
	s := newKeptService(t, "snp", "") // with bound shares
	vault := t.TempDir()
	s.must(os.Rename("m0_privk.pem", vault+"/sign.pem"))
	s.must(os.Rename("m0_enc_privk.pem", vault+"/enc.pem"))
	s.env["SYNOD_KEY_HELPER"] = fmt.Sprintf("'%s' '%s'", helper, vault)
	s.run(0, "keeper setup --as m0 --dir k0 --timeout 1m --interval 1m --wait 0s --policy policy.json", "the keeper is ready(?s:.*)up to 24h after")
	_, err := os.Stat("k0/member_enc_privk.pem")
	if err == nil {
		t.Error("the keeper still has a copy of the encryption key")
	}

	s.must(os.Rename(vault+"/enc.pem", vault+"/unplugged"))
	s.until("^blocked: the key helper cannot decrypt", "k0")
	s.must(os.Rename(vault+"/unplugged", vault+"/enc.pem"))
	s.until("^ready", "k0")

	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1") // the threshold is 2
}
