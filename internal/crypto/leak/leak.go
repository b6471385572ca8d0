package leak

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
)

// ErrPrivateKey is the error for a text with a private key. It continues a sentence.
var ErrPrivateKey = errors.New("contains a private key, which is never sent")

const (
	// layersMax is the number of encodings, one in the other, that are searched.
	layersMax = 4
	// objectMax is how far from its type the private members of a JSON Web Key are sought, in bytes.
	objectMax = 32 << 10
	// pathMax is the depth to which the place of a key in JSON is named.
	pathMax = 12
)

const webKey = "JSON Web Key"

// Check returns an error that wraps ErrPrivateKey if a text has a private or secret key, also
// an encrypted one. what is the text's name in the error. For JSON, the error also names the
// value. It never has a part of the key.
func Check(what string, text []byte) error {
	form := find(text, layersMax)
	if form == "" {
		return nil
	}
	advice := "everybody could read it in the ledger. Pass only the certificate, or the public key: openssl pkey -in FILE -pubout"
	if form == webKey {
		advice = "everybody could read it in the ledger. Keep only the public members of a key set: " +
			`jq '.keys |= map(select(.kty != "oct") | del(.d, .p, .q, .dp, .dq, .qi, .oth, .priv))' FILE`
	}
	if path := locate(text, pathMax); path != "" {
		form += " in " + strings.TrimPrefix(path, ".")
	}
	return hint.Add(fmt.Errorf("%s %w (%s)", what, ErrPrivateKey, form), advice)
}

// locate returns the path of the innermost JSON value with a key.
func locate(text []byte, depth int) string {
	var object map[string]json.RawMessage
	var list []json.RawMessage
	switch {
	case depth == 0:
	case json.Unmarshal(text, &object) == nil:
		for _, name := range slices.Sorted(maps.Keys(object)) {
			if find(object[name], layersMax) != "" {
				return fmt.Sprintf(".%.30s%s", name, locate(object[name], depth-1))
			}
		}
	case json.Unmarshal(text, &list) == nil:
		for i, item := range list {
			if find(item, layersMax) == "" {
				continue
			}
			var named struct{ Name string } // actions and modules
			if json.Unmarshal(item, &named) == nil && named.Name != "" && len(named.Name) < runMin {
				return fmt.Sprintf("[%q]%s", named.Name, locate(item, depth-1))
			}
			return fmt.Sprintf("[%d]%s", i, locate(item, depth-1))
		}
	}
	return ""
}

// find returns the form of a private key in b, or "".
func find(b []byte, layers int) string {
	if form := findBinary(b); form != "" {
		return form
	}
	if layers < layersMax && !isText(b) {
		return findText(b)
	}
	if plain := unescape(b); len(plain) < len(b) {
		if form := findBinary(plain); form != "" {
			return form
		}
		b = plain
	}
	if bytes.IndexByte(b, 0) >= 0 { // UTF-16
		b = bytes.ReplaceAll(b, []byte{0}, nil)
	}
	if form := findText(b); form != "" || layers == 0 {
		return form
	}
	for decoded := range decodings(b) {
		if form := find(decoded, layers-1); form != "" {
			return form
		}
	}
	return ""
}

// findBinary finds keys in DER, and the key stores that have them.
func findBinary(b []byte) string {
	const bag = "\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x0a\x01" // RFC 7292, section 4.2
	switch {
	case bytes.Contains(b, []byte(bag+"\x01\xa0")), bytes.Contains(b, []byte(bag+"\x02\xa0")):
		return "PKCS #12"
	case bytes.Contains(b, []byte("openssh-key-v1\x00\x00\x00\x00")):
		return "OpenSSH"
	case bytes.Contains(b, []byte("\x06\x0a\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01")):
		return "Java key store"
	}
	// A key has its version, or the arc of its encryption, a few bytes after its start.
	for _, mark := range []string{"\x02\x01\x00", "\x02\x01\x01", "\x2a\x86\x48\x86\xf7\x0d\x01\x05", "\x2a\x86\x48\x86\xf7\x0d\x01\x0c"} {
		for at := range indexes(b, mark) {
			for start := max(at-10, 0); start < at; start++ {
				if kind, _ := textfile.BlockType(b[start:]); strings.HasSuffix(kind, "PRIVATE KEY") {
					return "DER"
				}
			}
		}
	}
	return ""
}

// textForms are the keys that tools write as text. Each pattern needs a part of the key itself,
// because code that reads keys mentions the marks.
var textForms = []struct {
	name, mark string
	after      *regexp.Regexp
}{
	{"PEM", "BEGIN ", regexp.MustCompile(`^[A-Z0-9 ]*PRIVATE KEY(?: BLOCK)? ?-{4,5}\W*(?:(?:Proc-Type|DEK-Info|Version|Comment):[^\n]*\W*)*[A-Za-z0-9+/]{40}`)},
	{"PuTTY", "Private-Lines:", regexp.MustCompile(`^ \d+\s+[A-Za-z0-9+/]{40}`)},
	{"XML", "<D>", regexp.MustCompile(`^\s*[A-Za-z0-9+/]{40}`)},
	{"output of openssl -text", "priv", regexp.MustCompile(`^(?:ateExponent)?:\s+(?:[0-9a-f]{2}:){14}`)},
	{"age", "AGE-SECRET-KEY-1", regexp.MustCompile(`^[A-Z0-9]{58}`)},
}

// member matches the names of the private members of a JSON Web Key.
const member = `(?:d|p|q|dp|dq|qi|k|priv)`

// Members of a JSON Web Key, in JSON, JavaScript or YAML (RFC 7518, section 6).
var (
	keyType = regexp.MustCompile(`^["']?\s*:\s*["']?(?:RSA|EC|OKP|oct|AKP|P-\d|Ed\d|X\d|secp)`)
	// Outside JSON, a value needs a key's length: scripts have objects such as {d: "string"}.
	privateMember = regexp.MustCompile(`(?i)(?:^|[{,\s])(?:"` + member + `"\s*:\s*"[\w+/=-]{4,}"|'?` + member + `'?\s*:\s*(?:["'\x60][\w+/-]{16}|[\w+/-]{32}))`)
)

func findText(b []byte) string {
	following := func(at, size int) []byte { return b[at:min(at+size, len(b))] }
	for _, form := range textForms {
		for at := range indexes(b, form.mark) {
			if form.after.Match(following(at+len(form.mark), 512)) {
				return form.name
			}
		}
	}
	for _, mark := range []string{"kty", "Kty", "crv"} {
		searched := 0
		for at := range indexes(b, mark) {
			if at < searched || !keyType.Match(following(at+len(mark), 64)) {
				continue
			}
			from, to := brace(b, at, -1), brace(b, at, 1)
			if privateMember.Match(b[from : to+1]) {
				return webKey
			}
			searched = to
		}
	}
	return ""
}

// brace returns the position of the brace before (step -1) or after (step 1) a position that
// belongs to the object around it, or the position at which the search ended.
func brace(b []byte, at, step int) int {
	for depth, n := 0, 0; depth >= 0 && n < objectMax && at+step >= 0 && at+step < len(b); n++ {
		switch at += step; b[at] {
		case '{':
			depth += step
		case '}':
			depth -= step
		}
	}
	return at
}
