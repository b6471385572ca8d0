//go:build e2e

package managed

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// markForm matches the values that a search looks for.
var markForm = regexp.MustCompile(`MARK-[a-z-]+!`)

// search reads all files below a directory, as somebody with the operator's recovery key would. It remembers each
// ledger secret that it has ever opened, and fails if they do not open everything that is encrypted.
type search struct {
	t       *testing.T
	key     []byte
	secrets []*secrets.Secret
	opened  map[string]bool // the rows of shares
}

// sealed is a transaction or a snapshot.
type sealed struct {
	file           string
	iv             [secrets.IVSize]byte
	tag            [secrets.TagSize]byte
	cipher, public []byte
}

func (w *world) newSearch() *search {
	return &search{t: w.t, key: testkit.Must(os.ReadFile(filepath.Join(w.dir, "operator", "enc_key.pem"))), opened: map[string]bool{}}
}

// in returns the files that have each marked value.
func (s *search) in(dir string) map[string][]string {
	s.t.Helper()
	found := map[string][]string{}
	note := func(file string, text []byte) {
		for _, mark := range markForm.FindAll(text, -1) {
			if !slices.Contains(found[string(mark)], file) {
				found[string(mark)] = append(found[string(mark)], file)
			}
		}
	}
	var all []sealed
	testkit.NoError(s.t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		var text []byte
		if err == nil && e.Type().IsRegular() {
			text, err = os.ReadFile(path) //nolint:gosec // the test's own directory
		}
		if os.IsNotExist(err) { // the nodes run on
			return nil
		}
		file := testkit.Must(filepath.Rel(dir, path))
		note(file, text)
		all = append(all, s.sealedIn(file, text)...)
		return err
	}))
	for _, one := range all {
		note(one.file, s.open(one))
	}
	return found
}

// sealedIn goes by a file's content, so that it also finds a copy under any other name.
func (s *search) sealedIn(file string, text []byte) (all []sealed) {
	r, size := bytes.NewReader(text), int64(len(text))
	head, err := ledger.ReadSnapshotHead(r, size)
	if err == nil {
		return []sealed{{file, ledger.SnapshotIV(head.SeqNo), head.Tag, text[head.CipherAt:head.ReceiptAt], text[ledger.PublicAt:head.CipherAt]}}
	}
	name, isNamed := ledger.ParseName(filepath.Base(file))
	if !isNamed && size > 8+ledger.LengthAt {
		name.Start = synod.SeqNo(max(binary.LittleEndian.Uint32(text[8+ledger.IVAt:]), 1)) // if it is a whole ledger file
	}
	scanner, err := ledger.NewScannerByName(r, size, name)
	for err == nil {
		var e *ledger.Entry
		e, err = scanner.Next()
		if err == nil && !e.Pruned {
			s.learn(e)
			all = append(all, sealed{file, e.IV, e.Tag, e.Cipher, e.Public})
		}
	}
	return all
}

// learn opens the ledger secret that an entry shares out.
func (s *search) learn(e *ledger.Entry) {
	for _, m := range testkit.Must(kv.DecodeDomain(e.PublicMaps, true)) {
		if m.Name != tables.Shares || len(m.Writes) == 0 || s.opened[string(m.Writes[0].Value)] {
			continue
		}
		s.opened[string(m.Writes[0].Value)] = true
		var row tables.RecoveryShares
		testkit.NoError(s.t, json.Unmarshal(m.Writes[0].Value, &row))
		for _, encrypted := range row.EncryptedShares {
			share := testkit.Must(secrets.ParseShare(testkit.Must(client.DecryptShare(s.key, encrypted))))
			secret, _, err := secrets.OpenWrapped([]secrets.Share{share}, 1, row.WrappedLatestLedgerSecret)
			testkit.NoError(s.t, err)
			s.secrets = append(s.secrets, secret)
		}
	}
}

func (s *search) open(one sealed) []byte {
	s.t.Helper()
	if len(one.cipher) == 0 {
		return nil
	}
	for _, secret := range s.secrets {
		text, err := secret.Open(one.iv, one.tag, one.cipher, one.public)
		if err == nil {
			return text
		}
	}
	s.t.Fatalf("none of %d ledger secrets opens the IV %x in %s, so the search proves nothing", len(s.secrets), one.iv, one.file)
	return nil
}
