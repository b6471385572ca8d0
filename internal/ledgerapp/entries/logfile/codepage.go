package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// ErrNotUTF8 is in the Fault of a record that a CodePage could make readable.
var ErrNotUTF8 = errors.New("save the file as UTF-8")

// CodePage is an encoding with one byte for each character. The bytes of a file do not say which one it has.
type CodePage = charmap.Charmap

var withoutPunctuation = strings.NewReplacer("-", "", "_", "", " ", "")

// usualNames turns the names that Python and iconv know into those of package charmap.
var usualNames = strings.NewReplacer("cp", "windows", "latin10", "iso885916", "latin1", "iso88591", "latin2", "iso88592", "latin9", "iso885915")

// FindCodePage returns the code page of Windows or ISO 8859 with a name, or nil for an empty name and for UTF-8.
func FindCodePage(name string) (*CodePage, error) {
	spell := func(name string) string { return withoutPunctuation.Replace(strings.ToLower(name)) }
	want := usualNames.Replace(spell(name))
	if want == "" || want == "utf8" {
		return nil, nil //nolint:nilnil // no code page is needed
	}
	for _, encoding := range charmap.All {
		page, ok := encoding.(*CodePage)
		extendsASCII := strings.HasPrefix(want, "windows") || strings.HasPrefix(want, "iso")
		if ok && extendsASCII && spell(page.String()) == want {
			return page, nil
		}
	}
	return nil, fmt.Errorf("%.40q is unknown: use a name such as windows-1252, windows-1250 or iso-8859-15", name)
}

// fromCodePage converts a record. A record that is valid UTF-8 stays as it is: hardly any text in a code page
// is, and a file that was saved again as UTF-8 would otherwise be garbled for good.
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
