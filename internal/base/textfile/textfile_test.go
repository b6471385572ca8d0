package textfile_test

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"synod/internal/base/textfile"
)

// utf16le is a text as PowerShell's > writes it.
func utf16le(text string) []byte {
	b := []byte{0xFF, 0xFE}
	for _, u := range utf16.Encode([]rune(text)) {
		b = append(b, byte(u), byte(u>>8)) //nolint:gosec // a test's numbers are small
	}
	return b
}

func utf16be(text string) []byte {
	b := utf16le(text)
	for i := 0; i < len(b); i += 2 {
		b[i], b[i+1] = b[i+1], b[i]
	}
	return b
}

func TestDecodeReadsUTF8AndUTF16(t *testing.T) {
	const text = "{\"name\": \"Jörg 👩‍💻 \uFFFD\"}\r\n"
	for name, saved := range map[string][]byte{
		"UTF-8":                 []byte(text),
		"with a mark":           []byte("\uFEFF" + text),
		"with two marks":        []byte("\uFEFF\uFEFF" + text),
		"UTF-16, little endian": utf16le(text),
		"UTF-16, big endian":    utf16be(text),
	} {
		got, err := textfile.Decode(saved)
		if err != nil || string(got) != text {
			t.Errorf("%s: got %q, %v, want %v", name, got, err, text)
		}
	}
	for name, test := range map[string]struct{ saved, want string }{
		"code page 1252":              {"{\n  \"n\": \"J\xf6rg\"}", "line 2, column 10 (byte 11): 0xF6 is not UTF-8: save the file as UTF-8"},
		"code page after a mark":      {"\uFEFFä\xe4", "line 1, column 2 (byte 5): 0xE4 is not UTF-8: save the file as UTF-8"},
		"surrogates in UTF-8":         {"\xed\xa0\x80", "line 1, column 1 (byte 0): 0xED is not UTF-8: save the file as UTF-8"},
		"UTF-16 without a mark":       {"{\x00}\x00", "line 1, column 2 (byte 1): NUL byte in the text: the file is binary, or UTF-16 without a byte-order mark: provide text saved as UTF-8"},
		"UTF-32":                      {"\xff\xfe\x00\x00{\x00\x00\x00", "line 1, column 1 (byte 0): the text is UTF-32: save the file as UTF-8"},
		"UTF-16 that is cut off":      {string(utf16le("a\nbc")[:9]), "line 2, column 2 (byte 8): incomplete UTF-16 character: save the file as UTF-8"},
		"half a UTF-16 pair":          {string(utf16le("a")) + "\x00\xd8b\x00", "line 1, column 2 (byte 4): incomplete UTF-16 character: save the file as UTF-8"},
		"UTF-16 that ends in a half":  {string(utf16le("a")) + "\x00\xd8", "line 1, column 2 (byte 4): incomplete UTF-16 character: save the file as UTF-8"},
		"UTF-16 with a NUL in it":     {string(utf16le("ä\x00")), "line 1, column 2 (byte 4): NUL byte in the text: the file is binary, or UTF-16 without a byte-order mark: provide text saved as UTF-8"},
		"bytes joined to a UTF-8 end": {"ok\r\nok\r\xc3", "line 3, column 1 (byte 7): 0xC3 is not UTF-8: save the file as UTF-8"},
	} {
		got, err := textfile.Decode([]byte(test.saved))
		var wrong *textfile.EncodingError
		if !errors.As(err, &wrong) || err.Error() != test.want {
			t.Errorf("%s: %q, %v; want %s", name, got, err, test.want)
		}
	}
}

func TestPEMIsReadAsEditorsSaveIt(t *testing.T) {
	one := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: bytes.Repeat([]byte{1}, 100)}))
	two := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: bytes.Repeat([]byte{2}, 100)}))
	encrypted := string(pem.EncodeToMemory(&pem.Block{
		Type: "EC PRIVATE KEY", Headers: map[string]string{"Proc-Type": "4,ENCRYPTED", "DEK-Info": "AES-128-CBC,00"}, Bytes: bytes.Repeat([]byte{3}, 100),
	}))
	indented := "  " + strings.ReplaceAll(strings.TrimSpace(one), "\n", "\n  ")
	for name, test := range map[string]struct{ saved, want string }{
		"as it was made":             {one, one},
		"CR LF":                      {strings.ReplaceAll(one, "\n", "\r\n"), one},
		"CR":                         {strings.ReplaceAll(one, "\n", "\r"), one},
		"UTF-16":                     {string(utf16le(one)), one},
		"with a mark":                {"\uFEFF" + one, one},
		"no line end at the end":     {strings.TrimSpace(one), one},
		"spaces at the ends":         {strings.ReplaceAll(one, "\n", " \n"), one},
		"indented":                   {indented, one},
		"below openssl's -text":      {"Certificate:\n    Data:\n        Version: 3 (0x2)\n" + one, one},
		"joined":                     {one + "\n\n" + two, one + two},
		"joined without a line end":  {strings.TrimSpace(one) + two, one + two},
		"joined with marks (copy /b": {"\uFEFF" + one + "\uFEFF" + two, one + two},
		"with headers":               {encrypted, encrypted},
		"with headers, CR LF":        {strings.ReplaceAll(encrypted, "\n", "\r\n"), encrypted},
		"below a name in Latin-1":    {"friendlyName: M\xfcller\n" + one, one},
		"before a NUL":               {one + "\x00", one},
		"no PEM":                     {"nothing\r\n", "nothing\r\n"},
	} {
		got, err := textfile.PEM([]byte(test.saved))
		if err != nil || string(got) != test.want {
			t.Errorf("%s: got %q, %v, want %v", name, got, err, test.want)
		}
	}
	for name, test := range map[string]struct{ saved, want string }{
		"DER that is cut off":         {"\x30\x82\x01\x0a", "not a whole certificate or key"},
		"PKCS #7":                     {"\x30\x80\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02", "openssl pkcs7 -inform der"},
		"a damaged block after a one": {one + strings.Replace(two, "A", "?", 1), "damaged PEM block"},
		"one that is cut off":         {one + two[:60], "damaged PEM block"},
		"copied out of JSON":          {strings.ReplaceAll(one, "\n", `\n`), `instead of \n`},
		"a whole JSON":                {`{"cert":"` + strings.ReplaceAll(one, "\n", `\n`) + `"}`, "damaged PEM block"},
		"inside a binary file":        {"\x01\x00\n" + one, "the file is binary"},
	} {
		got, err := textfile.PEM([]byte(test.saved))
		if got != nil || err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %q, %v, want an error with %q", name, got, err, test.want)
		}
	}
}

func TestUnmarshalErrorNamesLineAndColumn(t *testing.T) {
	for text, want := range map[string]string{
		"{\n  // what\n}":      "line 2, column 3: invalid character '/' looking for beginning of object key string",
		"{\"a\": “x”}":         "line 1, column 7: invalid character '“' looking for beginning of value",
		"{\"ä\": 1,\r\n}":      "line 2, column 1: invalid character '}' looking for beginning of object key string",
		"{\"a\":":              "line 1, column 6: unexpected end of JSON input",
		" \n":                  "the text is empty",
		"{\"a\": \"x\"}":       `line 1, column 7: "a" is "x", want a whole number without quotes`,
		"{\"a\": 1} {}":        "line 1, column 10: invalid character '{' after top-level value",
		"```json\n{\"a\":1}\n": "line 1, column 1: invalid character '`' looking for beginning of value",
	} {
		var v struct {
			A int `json:"a"`
		}
		err := textfile.Unmarshal([]byte(text), &v)
		if err == nil || err.Error() != want {
			t.Errorf("%q: %v; want %s", text, err, want)
		}
		var syntax *json.SyntaxError
		var typed *json.UnmarshalTypeError
		if !errors.As(err, &syntax) && !errors.As(err, &typed) && !errors.Is(err, textfile.ErrEmpty) {
			t.Errorf("%q: %T wraps no error of encoding/json", text, err)
		}
	}
}

func TestReadRefusesInputOverTheLimit(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "long")
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, textfile.SizeMax+1); err != nil { // takes no space
		t.Fatal(err)
	}
	if _, err := textfile.Read(name); !errors.Is(err, textfile.ErrTooLong) || !strings.Contains(err.Error(), name) {
		t.Errorf("a file over the limit: %v", err)
	}
	if _, err := textfile.ReadAll(strings.NewReader("12345"), 4); !errors.Is(err, textfile.ErrTooLong) {
		t.Errorf("an input over the limit: %v", err)
	}
	if b, err := textfile.ReadAll(strings.NewReader("1234"), 4); err != nil || string(b) != "1234" {
		t.Errorf("an input at the limit: %q, %v", b, err)
	}
	if _, err := textfile.Read(filepath.Join(dir, "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}
