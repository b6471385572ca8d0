package hostile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"io/fs"
	"maps"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
	"synod/internal/store/sharekey"
)

// knowledge is all that the host has seen, and all that follows from it. Its lists only grow. It
// finds keys and ciphertexts by their size, so it need not know which table or response has them.
type knowledge struct {
	lab   *lab
	seen  map[[32]byte]bool
	texts [][]byte

	secrets    []*secrets.Secret
	shares     []secrets.Share
	keys       []*ecdsa.PrivateKey // of services and nodes
	decryption []*rsa.PrivateKey
	former     []*applicant // keys that a service has trusted, without their evidence

	boxes      []box     // ciphertexts that it cannot open so far
	sealed     []gcmText // all entries and snapshots
	signatures [][]byte
}

// box is a ciphertext. Each function may be nil, and returns nil for a wrong key.
type box struct {
	bySecret func(*secrets.Secret) []byte
	byRSA    func(*rsa.PrivateKey) []byte
	byShares func([]secrets.Share) []byte

	secrets, keys, shares int // how many it has tried
}

// gcmText is an entry or a snapshot.
type gcmText struct {
	iv             [12]byte
	tag            [16]byte
	cipher, public []byte
}

func textOf(e *ledger.Entry) gcmText { return gcmText{e.IV, e.Tag, e.Cipher, e.Public} }

func (t gcmText) open(s *secrets.Secret) ([]byte, error) {
	return s.Open(t.iv, t.tag, t.cipher, t.public)
}

// Sizes in bytes.
const (
	rsaSize       = 256
	gcmOverhead   = secrets.TagSize + secrets.IVSize
	hpkeShareSize = 97 + secrets.ShareSize + secrets.TagSize
)

func newKnowledge(l *lab) *knowledge {
	return &knowledge{lab: l, seen: map[[32]byte]bool{}, decryption: []*rsa.PrivateKey{l.operator.decryption}}
}

func (k *knowledge) clone() *knowledge {
	return &knowledge{
		k.lab, maps.Clone(k.seen), slices.Clone(k.texts), slices.Clone(k.secrets), slices.Clone(k.shares), slices.Clone(k.keys),
		slices.Clone(k.decryption), slices.Clone(k.former), slices.Clone(k.boxes), slices.Clone(k.sealed), slices.Clone(k.signatures),
	}
}

func (k *knowledge) isNew(b []byte) bool {
	sum := sha256.Sum256(b)
	was := k.seen[sum]
	k.seen[sum] = true
	return !was
}

var keyPEM = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----`)

// read learns a value, and all that it has in base64 or PEM. It reports whether the value is new.
func (k *knowledge) read(b []byte) bool {
	if len(b) == 0 || !k.isNew(b) {
		return false
	}
	k.texts = append(k.texts, b)
	k.classify(b)
	if bytes.Contains(b, []byte("PRIVATE KEY-----")) {
		for _, text := range keyPEM.FindAll(bytes.ReplaceAll(b, []byte(`\n`), []byte("\n")), -1) {
			if key, err := identity.ParseKeyPEM(text); err == nil {
				k.learnKey(key)
			}
		}
	}
	start := 0
	for i := range len(b) + 1 {
		if i < len(b) && isBase64(b[i]) {
			continue
		}
		if word := b[start:i]; len(word) >= base64.StdEncoding.EncodedLen(secrets.Size) {
			if decoded, err := base64.StdEncoding.AppendDecode(nil, word); err == nil {
				k.read(decoded)
			}
		}
		start = i + 1
	}
	return true
}

func isBase64(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '+' || c == '/' || c == '='
}

func (k *knowledge) classify(b []byte) {
	decrypt := func(s *secrets.Secret) []byte {
		text, _ := s.Decrypt(b)
		return text
	}
	if len(b) > 64 && b[0] == 0x30 && int(b[1]) == len(b)-2 { // DER
		k.signatures = append(k.signatures, b)
	}
	switch len(b) {
	case secrets.Size:
		k.secrets = append(k.secrets, secrets.SecretFrom([secrets.Size]byte(b)))
	case secrets.ShareSize:
		if share, err := secrets.ParseShare(b); err == nil {
			k.shares = append(k.shares, share)
		}
	case secrets.Size + gcmOverhead:
		k.boxes = append(k.boxes, box{bySecret: decrypt, byShares: func(shares []secrets.Share) []byte {
			secret, _, err := secrets.OpenWrapped(shares, len(k.lab.holders), b)
			if err != nil { // the operator may have had the only share
				secret, _, err = secrets.OpenWrapped(shares, 1, b)
			}
			if err != nil {
				return nil
			}
			return bytesOf(secret)
		}})
	case secrets.ShareSize + gcmOverhead:
		k.boxes = append(k.boxes, box{bySecret: decrypt})
	case rsaSize:
		k.boxes = append(k.boxes, box{byRSA: func(key *rsa.PrivateKey) []byte { return openOAEP(key, b) }})
	case hpkeShareSize:
		k.boxes = append(k.boxes, box{bySecret: func(s *secrets.Secret) []byte {
			key := testkit.Must(sharekey.Key(s.Bytes()))
			for _, m := range k.lab.holders {
				if share, err := sharekey.Open(key, m.signer.ID(), b); err == nil {
					return share
				}
			}
			return nil
		}})
	}
}

func bytesOf(s *secrets.Secret) []byte { return new(s.Bytes())[:] }

func (k *knowledge) learnKey(key *ecdsa.PrivateKey) {
	if raw := testkit.Must(key.Bytes()); k.isNew(raw) {
		k.keys, k.texts = append(k.keys, key), append(k.texts, raw)
	}
}

// openOAEP decrypts RSA-OAEP with SHA-256 under any label. A label binds only those who compare it,
// as crypto/rsa does.
func openOAEP(key *rsa.PrivateKey, cipher []byte) []byte {
	c, p, q := new(big.Int).SetBytes(cipher), key.Primes[0], key.Primes[1]
	m, low := new(big.Int).Exp(c, key.Precomputed.Dp, p), new(big.Int).Exp(c, key.Precomputed.Dq, q)
	block := m.Sub(m, low).Mul(m, key.Precomputed.Qinv).Mod(m, p).Mul(m, q).Add(m, low).FillBytes(make([]byte, rsaSize))
	seed, data := block[1:1+sha256.Size], block[1+sha256.Size:]
	for _, step := range [][2][]byte{{seed, data}, {data, seed}} {
		for i, rest := uint32(0), step[0]; len(rest) > 0; i++ {
			mask := sha256.Sum256(binary.BigEndian.AppendUint32(slices.Clone(step[1]), i))
			rest = rest[subtle.XORBytes(rest, rest, mask[:]):]
		}
	}
	text, ok := bytes.CutPrefix(bytes.TrimLeft(data[sha256.Size:], "\x00"), []byte{1})
	if block[0] != 0 || !ok {
		return nil
	}
	return text
}

// deduce opens boxes until no further one opens.
func (k *knowledge) deduce() {
	for again := true; again; {
		again = false
		for i := 0; i < len(k.boxes); i++ {
			if text := k.try(&k.boxes[i]); text != nil {
				k.boxes = slices.Delete(k.boxes, i, i+1)
				k.read(text)
				again = true
				i--
			}
		}
	}
}

func (k *knowledge) try(b *box) (text []byte) {
	for ; text == nil && b.bySecret != nil && b.secrets < len(k.secrets); b.secrets++ {
		text = b.bySecret(k.secrets[b.secrets])
	}
	for ; text == nil && b.byRSA != nil && b.keys < len(k.decryption); b.keys++ {
		text = b.byRSA(k.decryption[b.keys])
	}
	if text == nil && b.byShares != nil && b.shares < len(k.shares) {
		text, b.shares = b.byShares(k.shares), len(k.shares)
	}
	return text
}

func (k *knowledge) readSealed(raw []byte, t gcmText) {
	if !k.read(raw) {
		return
	}
	k.sealed = append(k.sealed, t)
	if len(t.cipher) > 0 {
		k.boxes = append(k.boxes, box{bySecret: func(s *secrets.Secret) []byte {
			text, _ := t.open(s)
			return text
		}})
	}
}

// readDisk reads all files of a node. It misses those that a running node renames, until the next time.
func (k *knowledge) readDisk(dir string) {
	files := os.DirFS(dir)
	_ = fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error {
		b, _ := fs.ReadFile(files, name)
		if chunk, ok := ledger.ParseName(filepath.Base(name)); ok {
			for _, e := range entriesIn(b, chunk) {
				k.readSealed(e.Raw, textOf(e))
			}
		} else if s, err := ledgertest.SplitSnapshot(b); err == nil {
			k.readSealed(b, gcmText{s.IV, s.Tag, s.Cipher, s.Public})
		} else if k.read(b) && filepath.Base(name) == "service.sealed.json" {
			k.unseal(filepath.Join(dir, filepath.Dir(name)))
		}
		return nil
	})
}

// unseal tries the keys of the broken firmware.
func (k *knowledge) unseal(dir string) {
	device := k.lab.broken.Machine().OpenDevice
	s, err := sealing.NewDir(dir, nil, func(tcb string) (attest.SealingKey, error) { return attest.SealOn(device, brokenChip{}, tcb) }).Read()
	if err != nil {
		return
	}
	k.learnKey(s.Key)
	for _, e := range s.Secrets {
		k.read(bytesOf(e.Secret))
	}
}

// secretOf returns the secret of an entry, or nil.
func (k *knowledge) secretOf(e *ledger.Entry) *secrets.Secret {
	for _, s := range k.secrets {
		if _, err := textOf(e).open(s); err == nil {
			return s
		}
	}
	return nil
}

// keyOf returns the key of a certificate, or nil.
func (k *knowledge) keyOf(cert string) *ecdsa.PrivateKey {
	public := testkit.Must(identity.ParseCertPEM([]byte(cert))).PublicKey
	for _, key := range k.keys {
		if key.PublicKey.Equal(public) {
			return key
		}
	}
	return nil
}

var warnings = regexp.MustCompile(`level=(WARN|ERROR) .*`)

// observe lets the host and the oracle read all that each of them can.
func (w *world) observe() {
	for i, p := range w.nodes {
		m := memoryOf(p)
		w.oracle.note(p, m)
		w.oracle.noteRecord(p, w.lab)
		w.host.readDisk(p.dir)
		lines := p.log.take()
		w.host.read(lines)
		for _, warning := range warnings.FindAll(lines, 3) {
			w.logf("    node %d: %.400s", i, warning)
		}
		if !p.runs() && p.err != nil {
			w.host.read([]byte(p.err.Error()))
		}
		if p.guest != nil {
			continue
		}
		for _, key := range m.keys {
			w.host.learnKey(key)
		}
		for _, s := range m.secrets {
			w.host.read(bytesOf(s))
		}
		if !slices.Contains(w.host.decryption, m.decryption) {
			w.host.decryption = append(w.host.decryption, m.decryption)
			w.host.former = append(w.host.former, applicantOf(m.keys[0]))
		}
	}
	w.host.deduce()
}
