package approval

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
)

// asUTF8 decodes a text file as editors and PowerShell save it.
func asUTF8(file []byte) []byte {
	wide, ok := bytes.CutPrefix(file, []byte{0xff, 0xfe})
	if !ok {
		return bytes.TrimPrefix(file, []byte("\ufeff"))
	}
	units := make([]uint16, len(wide)/2)
	for i := range units {
		units[i] = binary.LittleEndian.Uint16(wide[2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}
