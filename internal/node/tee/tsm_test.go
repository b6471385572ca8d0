package tee

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// TestConfigfsNeverCreatesFiles: the client writes attributes that exist, and never makes files.
func TestConfigfsNeverCreatesFiles(t *testing.T) {
	dir := t.TempDir()
	c := configfs(dir)
	if err := c.Mkdir("entry"); err != nil {
		t.Fatal(err)
	}
	if err := c.Write("entry/inblob", []byte("x")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing attribute: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "entry", "inblob"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.Write("entry/inblob", []byte("x")); err != nil {
		t.Error(err)
	}
	if b, err := c.Read("entry/inblob"); string(b) != "x" {
		t.Errorf("got %q, %v, want x", b, err)
	}
}

// TestExpandPathMatchesCCF has CCF's cases (CCF: src/host/test/env.cpp).
func TestExpandPathMatchesCCF(t *testing.T) {
	values := map[string]string{"ONE": "one", "TWO": "two", "DIR": "/security-context"}
	m := Machine{LookupEnv: func(name string) (string, bool) { v, ok := values[name]; return v, ok }}
	for name, want := range map[string]string{
		"foo": "foo", "foo/bar": "foo/bar", "/": "/", "/foo": "/foo", "$ONE": "one", "$ONE/$TWO": "one/two", "/$ONE/$TWO": "/one/two",
		"$UNSET/x": "$UNSET/x", "${ONE}": "${ONE}", "a$ONE": "a$ONE", "$DIR/security-policy-base64": "/security-context/security-policy-base64", "x/$DIR": "/security-context",
	} {
		if got := m.expandPath(name); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}
