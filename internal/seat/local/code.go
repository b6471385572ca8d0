//go:build linux

package local

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod/internal/base/sha256hex"
	"synod/internal/store/wholefile"
)

// codeDir has a copy of each allowed binary that has run, under its SHA-256. A package manager may install the next
// one before members have allowed it, and a reboot must not need their vote.
const codeDir = "code"

// installed remembers the digest of the installed binary, which is asked for in each round.
type installed struct {
	info    fs.FileInfo
	digest  string
	refusal error // from checkRelease
}

// Code implements seat.Machine. It prefers the installed binary, and then the newest allowed copy. Without any allowed
// one it returns the installed one: a new or recovered service allows the code of its first node. It passes over
// binaries that are too old.
func (m *Machine) Code(allowed []string) (string, error) {
	if !m.Virtual {
		return "", nil
	}
	m.allowed = allowed
	digest, err := m.installedDigest()
	if err == nil && slices.Contains(allowed, digest) {
		return digest, nil
	}
	for _, kept := range m.copies() {
		if slices.Contains(allowed, kept) && !m.isTooOld(kept) {
			return kept, nil
		}
	}
	return digest, err
}

// installedDigest fails for a binary that is too old.
func (m *Machine) installedDigest() (string, error) {
	f, err := os.Open(m.Binary)
	if err != nil {
		return "", fmt.Errorf("the node's binary: %w", err)
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	was := m.installed.info
	if was != nil && os.SameFile(was, info) && was.Size() == info.Size() && was.ModTime().Equal(info.ModTime()) {
		return m.installed.digest, m.installed.refusal
	}
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	if err != nil {
		return "", fmt.Errorf("the node's binary: %w", err)
	}
	m.installed = installed{info, hex.EncodeToString(hash.Sum(nil)), m.checkRelease(m.Binary)}
	return m.installed.digest, m.installed.refusal
}

// copies returns the digests of the kept binaries, newest first.
func (m *Machine) copies() []string {
	entries, _ := os.ReadDir(filepath.Join(m.Dir, codeDir)) // there are none before the first node
	var infos []fs.FileInfo
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && info.Mode().IsRegular() {
			infos = append(infos, info)
		}
	}
	slices.SortFunc(infos, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	var names []string
	for _, info := range infos {
		names = append(names, info.Name())
	}
	return names
}

// copiesMax is the number of binaries that are kept whether members allow them or not.
const copiesMax = 3

// binaryOf returns the file that a virtual node runs, for a result of Code.
func (m *Machine) binaryOf(code string) (string, error) {
	path := filepath.Join(m.Dir, codeDir, code)
	content, err := os.ReadFile(filepath.Clean(path))
	if err == nil && sha256hex.Sum(content) == code {
		return path, nil
	}
	content, err = os.ReadFile(m.Binary)
	if err != nil {
		return "", fmt.Errorf("the node's binary: %w", err)
	}
	if sha256hex.Sum(content) != code {
		_ = os.Remove(path) // it is damaged or missing, and Code must not choose it again
		return "", fmt.Errorf("neither %s nor its copy has the SHA-256 %s any more", m.Binary, code)
	}
	err = wholefile.MkdirAll(filepath.Dir(path), 0o700)
	if err != nil {
		return "", err
	}
	err = wholefile.Write(path, content, 0o700)
	if err != nil {
		return "", err
	}
	return path, m.removeOldCopies()
}

// removeOldCopies spares allowed binaries, which failed attempts with others must not push out.
func (m *Machine) removeOldCopies() error {
	var err error
	for i, name := range m.copies() {
		if i >= copiesMax && !slices.Contains(m.allowed, name) {
			err = errors.Join(err, os.Remove(filepath.Join(m.Dir, codeDir, name)))
		}
	}
	return err
}
