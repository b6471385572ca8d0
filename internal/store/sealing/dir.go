package sealing

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// fileMax is the maximum size of a sealed file, in bytes. Normal files have 4 KB, and 150
// bytes for each ledger secret.
const fileMax = 16 << 20

const (
	serviceFile  = "service.sealed.json"
	secretSuffix = ".sealed.json"
	tmpSuffix    = ".tmp"
)

// Sizes in encrypted data: tag ‖ IV ‖ ciphertext (CCF: GcmCipher).
const (
	tagSize = 16
	ivSize  = 12
)

// Platform returns the platform's sealing key. tcb selects the TCB version of an earlier
// key; "" asks for a new key.
type Platform func(tcb string) (attest.SealingKey, error)

// Dir is a directory of sealed files.
type Dir struct {
	path     string
	fs       ledger.FS
	platform Platform
	written  map[synod.SeqNo]*secrets.Secret // CCF's files that this process has written
	service  *envelope                       // the service's file, as this process has last written it
}

// NewDir returns the directory at path. Write creates it. If fs is nil, the machine's file
// system is used, and files that other users can read, as written by release 0.1.0,
// become private.
func NewDir(path string, fs ledger.FS, p Platform) *Dir {
	if fs == nil {
		fs = ledger.PrivateDisk()
		tighten(path)
	}
	return &Dir{path: path, fs: fs, platform: p, written: map[synod.SeqNo]*secrets.Secret{}}
}

// Path returns the path of the directory.
func (d *Dir) Path() string { return d.path }

// tighten removes the access of other users to the sealed files in a directory, as far as
// this process is allowed to.
func tighten(dir string) {
	entries, _ := os.ReadDir(dir) // if the directory is missing, there is nothing to do; other errors follow at the first read
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && info.Mode().IsRegular() && isSealed(e.Name()) && info.Mode().Perm()&0o077 != 0 {
			if f, err := hostfile.Open(filepath.Join(dir, e.Name()), os.O_RDONLY); err == nil {
				_ = f.Chmod(info.Mode().Perm() & 0o700) // files of other owners stay unchanged
				_ = f.Close()
			}
		}
	}
}

// isSealed reports whether a file is sealed, or the unfinished part of such a file.
func isSealed(name string) bool {
	return strings.HasSuffix(strings.TrimSuffix(name, tmpSuffix), secretSuffix)
}

// envelope is a sealed file (CCF: src/node/local_sealing.h, SealedLedgerSecret).
type envelope struct {
	AADText    string       `json:"aad_text"`
	Ciphertext tables.Bytes `json:"ciphertext"`
}

func seal(key [32]byte, text []byte, header string) (envelope, error) {
	out := make([]byte, tagSize+ivSize, tagSize+ivSize+len(text)+tagSize)
	if _, err := rand.Read(out[tagSize:]); err != nil {
		return envelope{}, fmt.Errorf("make an IV: %w", err)
	}
	sealed := aead(key).Seal(nil, out[tagSize:], text, []byte(header))
	copy(out, sealed[len(text):])
	return envelope{header, append(out, sealed[:len(text)]...)}, nil
}

// errAuthentication means that a file was changed, or sealed with another key.
var errAuthentication = errors.New("authentication failed: the file was changed, or sealed with another key")

func (e *envelope) open(key [32]byte) ([]byte, error) {
	b := e.Ciphertext
	if len(b) < tagSize+ivSize {
		return nil, errAuthentication
	}
	sealed := append(append([]byte{}, b[tagSize+ivSize:]...), b[:tagSize]...)
	text, err := aead(key).Open(nil, b[tagSize:tagSize+ivSize], sealed, []byte(e.AADText))
	if err != nil {
		return nil, errAuthentication
	}
	return text, nil
}

func aead(key [32]byte) cipher.AEAD {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // the key size is right
	}
	a, err := cipher.NewGCM(block)
	if err != nil {
		panic(err) // the block size is right
	}
	return a
}

// replace writes a file. After a crash, the file has either the old or the new content.
func (d *Dir) replace(name string, e envelope) error {
	b, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	path := filepath.Join(d.path, name)
	tmp := path + tmpSuffix
	if err := d.fs.Remove(tmp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := d.fs.Create(tmp)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, 0)
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := d.fs.Rename(tmp, path); err != nil {
		return err
	}
	return d.fs.SyncDir(d.path)
}

// read reads a file. If the file is missing, the error wraps fs.ErrNotExist.
func (d *Dir) read(name string) (*envelope, error) {
	f, err := d.fs.Open(filepath.Join(d.path, name), false)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > fileMax {
		return nil, fmt.Errorf("too large for a sealed file: %d bytes", size)
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); n < len(b) && err != io.EOF { //nolint:errorlint // ReadAt returns it bare
		return nil, err
	}
	e := &envelope{}
	if err := json.Unmarshal(b, e); err != nil {
		return nil, fmt.Errorf("not a sealed file: %w", err)
	}
	return e, nil
}

// Check returns an error if the file that a resume needs is no longer as Write has left it. The next Write
// then writes all files again.
func (d *Dir) Check() error {
	if d.service == nil {
		return nil
	}
	stored, err := d.read(serviceFile)
	if err == nil && (stored.AADText != d.service.AADText || !bytes.Equal(stored.Ciphertext, d.service.Ciphertext)) {
		err = fmt.Errorf("%s was changed", serviceFile)
	}
	if err != nil {
		clear(d.written)
	}
	return err
}

// create makes the directory. If its parent has vanished since the last Write, somebody has deleted or
// unmounted the node's files, and the service's keys must not appear in their place.
func (d *Dir) create() error {
	parent := filepath.Dir(filepath.Clean(d.path))
	if d.service != nil && parent != "." { // MkdirAll cannot bring back a working directory
		_, err := d.fs.ReadDir(parent)
		if errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return d.fs.MkdirAll(d.path)
}

// Remove removes all sealed files, and partial files that a crash has left.
func (d *Dir) Remove() error {
	d.service = nil
	names, err := d.fs.ReadDir(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	removed := false
	clear(d.written)
	for _, name := range names {
		if !isSealed(name) {
			continue
		}
		if err := d.fs.Remove(filepath.Join(d.path, name)); err != nil {
			return err
		}
		removed = true
	}
	if !removed {
		return nil
	}
	return d.fs.SyncDir(d.path)
}
