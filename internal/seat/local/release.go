//go:build linux

package local

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/base/sha256hex"
)

// versionTimeout is how long a binary may take to print its version.
const versionTimeout = 30 * time.Second

// CheckRelease refuses an installed binary that is too old. Without Virtual, call Seal first.
func (m *Machine) CheckRelease() error {
	if !m.Virtual {
		return m.checkRelease(sealedPath, m.sealed)
	}
	_, err := m.installedDigest()
	return err
}

// isTooOld reports whether a kept binary is too old. A seat's directory of an earlier release has such a copy, which
// members still allow. Its ledger must be recovered with the installed binary instead.
func (m *Machine) isTooOld(code string) bool {
	tooOld, known := m.tooOld[code]
	if known {
		return tooOld
	}
	path := filepath.Join(m.Dir, codeDir, code)
	content, err := os.ReadFile(filepath.Clean(path))
	if err != nil || sha256hex.Sum(content) != code { // it must not run, and binaryOf removes it
		return false
	}
	if m.tooOld == nil {
		m.tooOld = map[string]bool{}
	}
	m.tooOld[code] = m.checkRelease(path) != nil
	return m.tooOld[code]
}

// checkRelease asks a binary for its version. One that tells none passes, because its start as a node shows the cause.
func (m *Machine) checkRelease(path string, files ...*os.File) error {
	ctx, cancel := context.WithTimeout(context.Background(), versionTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, "--version") //nolint:gosec // the binary that would run as the node
	cmd.ExtraFiles = files
	cmd.WaitDelay = time.Second
	out, _ := cmd.Output()
	line, _, _ := strings.Cut(string(out), "\n")
	err := oldest.Check("the node's binary "+m.Binary, strings.TrimPrefix(line, "CCF host: "))
	return hint.Add(err, "install the node's binary of this release, or build your Go application again with it. If the service's nodes are as old, "+oldest.Advice)
}
