package textfile_test

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// FuzzDecode wants one text from each way to save it, and the place of a fault inside the file.
func FuzzDecode(f *testing.F) {
	for _, file := range [][]byte{[]byte("\ufeffa\r\né😀"), utf16le("a\n😀"), utf16be("a\x00"), []byte("a\n\xe9"), {0xff, 0xfe, 0x3d, 0xd8}} {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		text, err := textfile.Decode(file)
		if err != nil {
			fault, ok := errors.AsType[*textfile.EncodingError](err)
			if !ok || fault.Offset >= len(file) || fault.Line < 1 || fault.Column < 1 {
				t.Errorf("got %v for %d bytes", err, len(file))
			}
			return
		}
		if !utf8.Valid(text) || bytes.Contains(text, []byte{0}) {
			t.Errorf("got %q", text)
		}
		for _, saved := range [][]byte{text, []byte("\ufeff" + string(text)), utf16le(string(text)), utf16be(string(text))} {
			again, err := textfile.Decode(saved)
			if err != nil || !bytes.Equal(again, text) {
				t.Errorf("%q: got %q and %v, want %q", saved, again, err, text)
			}
		}
	})
}

// FuzzUnique compares the search for a repeated key with one on the tokens of encoding/json.
func FuzzUnique(f *testing.F) {
	f.Add([]byte(`{"a": [{"a": 1, "b": {}}, "a"], "\u0061": 2}`))
	f.Add([]byte(`[{"a": "}"}, {"a": 1, "A": 1e999}]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if !json.Valid(text) {
			return
		}
		tokens := json.NewDecoder(bytes.NewReader(text))
		tokens.UseNumber()
		err := textfile.Unique(text)
		if want := repeatsAKey(tokens); (err != nil) != want {
			t.Errorf("got %v, want an error: %t", err, want)
		}
	})
}

// repeatsAKey reads one value.
func repeatsAKey(in *json.Decoder) (repeats bool) {
	open, nested := testkit.Must(in.Token()).(json.Delim)
	if !nested {
		return false
	}
	seen := map[json.Token]bool{}
	for in.More() {
		if open == '{' {
			key := testkit.Must(in.Token())
			repeats = repeats || seen[key]
			seen[key] = true
		}
		repeats = repeatsAKey(in) || repeats
	}
	testkit.Must(in.Token())
	return repeats
}

// FuzzPEM wants that a file has the same blocks when it is read twice. A command checks the first result, and a node reads it again.
func FuzzPEM(f *testing.F) {
	user := testkit.Must(identity.NewUser("user", identity.Secp256r1, time.Now()))
	f.Add([]byte("subject=CN=user\r\n  " + strings.TrimSpace(user.CertPEM) + "\ufeff" + user.KeyPEM))
	f.Add(utf16le(user.CertPEM))
	f.Add(user.CertDER)
	f.Fuzz(func(t *testing.T, file []byte) {
		blocks, err := textfile.PEM(file)
		first, _ := pem.Decode(blocks)
		if err != nil || first == nil {
			return
		}
		again, err := textfile.PEM(blocks)
		if err == nil && !bytes.Equal(again, blocks) {
			t.Errorf("got %q, and then %q", blocks, again)
		}
	})
}
