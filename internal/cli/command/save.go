package command

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/leak"
	"synod/internal/store/wholefile"
	"synod/internal/trust/evidence"
)

// WriteFile writes a file that holds no secret, and creates its directory. It is for names that a command
// chooses. For a name that the user has typed, use Save.
func WriteFile(name string, content []byte) error {
	if err := wholefile.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return fmt.Errorf("make directory: %w", err)
	}
	if err := wholefile.Output(name, content, 0o644); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// Save is KeepTrusted, and then WriteFile.
func Save(stderr io.Writer, name string, content []byte) error {
	if err := KeepTrusted(stderr, name, content); err != nil {
		return err
	}
	return WriteFile(name, content)
}

// RefuseOtherService fails if a file has a certificate or a policy by which the user trusts a service, and none of its
// keys is among the fingerprints. Receipts and backups of that service need the file, and scripts would take the new
// service for the old one.
func RefuseOtherService(env *Env, name string, fingerprints ...string) error {
	keys := serviceKeys(env, name, name)
	if len(keys) == 0 || slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(fingerprints, key) }) {
		return nil
	}
	return hint.Add(fmt.Errorf("%s is of another service, with the key %s, so the file stays as it is", name, ShortID(keys[0])),
		"name another file, or move this one away")
}

// KeepTrusted is called before a command replaces the content of a file by next. If the file has a
// certificate, a key or a policy, it keeps a copy and says where.
func KeepTrusted(stderr io.Writer, name string, next []byte) error {
	target, err := filepath.EvalSymlinks(name) // a write goes through the user's own links
	if err != nil {
		target = name
	}
	kept, err := wholefile.Keep(target, next, isTrusted)
	if kept != "" {
		_, _ = fmt.Fprintf(stderr, "warning: replacing %s. The earlier file is kept as %s\n", name, kept)
	}
	return err
}

func isTrusted(content []byte) bool {
	if textfile.HasKey(content) {
		return true
	}
	// Package leak also finds a private key in a form that no command reads, such as a Java key store.
	if len(content) <= keyFileMax && leak.Check("", content) != nil {
		return true
	}
	_, err := evidence.ParsePolicy(content)
	return err == nil
}
