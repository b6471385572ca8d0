package logfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
)

// ErrNotUTF8 is in the Fault of a record that a CodePage could make readable.
var ErrNotUTF8 = errors.New("save the file as UTF-8")

// CodePage is an encoding with one byte for each character. The bytes of a file do not say which one it has.
type CodePage = charmap.Charmap

// FindCodePage returns the code page with a name that IANA has registered, or nil for an empty name and for UTF-8.
func FindCodePage(name string) (*CodePage, error) {
	found, _ := ianaindex.IANA.Encoding(cmp.Or(name, "utf-8")) // nil for an unknown name
	if found == unicode.UTF8 {
		return nil, nil //nolint:nilnil // no code page is needed
	}
	page, ok := found.(*CodePage)
	if !ok || page.DecodeByte('\n') != '\n' { // a file is cut into records before they are converted
		return nil, fmt.Errorf("%.40q is not supported: use a name such as windows-1252, windows-1250 or iso-8859-15", name)
	}
	return page, nil
}

// fromCodePage converts a record. The code page's own decoder would store wrong characters for good: it garbles a
// file that was saved again as UTF-8, and writes U+FFFD for a byte that has no character. So a record that
// is valid UTF-8 stays as it is. Hardly any text in a code page is valid UTF-8.
func fromCodePage(page *CodePage, raw []byte) ([]byte, error) {
	if utf8.Valid(raw) {
		return raw, nil
	}
	if bytes.HasPrefix(raw, []byte(mark)) {
		return nil, fmt.Errorf("it begins with the byte-order mark of UTF-8, so it is not in %s", page)
	}
	text := make([]byte, 0, len(raw))
	for i, b := range raw {
		r := page.DecodeByte(b)
		if r == utf8.RuneError {
			return nil, fmt.Errorf("column %d: 0x%02X is no character of %s", i+1, b, page)
		}
		text = utf8.AppendRune(text, r)
	}
	return text, nil
}
