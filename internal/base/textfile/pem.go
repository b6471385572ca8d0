package textfile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const begin = "-----BEGIN "

var errDamaged = errors.New(`damaged PEM block: it needs a BEGIN line, lines of Base64 and an END line, with real line ends instead of \n`)

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// border is where a PEM block begins or ends, with the space and the byte-order marks around it. pem.Decode
// silently skips a block whose border does not begin a line, although ledgers and charters can have indented keys.
var border = regexp.MustCompile(`[ \t\x{00A0}\x{FEFF}]*(-----(?:BEGIN|END) [^\n-]*-----)[ \t\x{00A0}\x{FEFF}]*\n?`)

// PEM returns the PEM blocks of a text in their standard form, without the text around them, such as
// the output of openssl -text. A key or certificate in DER becomes a block. A text without a block is
// returned as Decode returns it, so that the caller can report the missing block.
func PEM(b []byte) ([]byte, error) {
	blocks, err := fromDER(b)
	if blocks != nil || err != nil {
		return blocks, err
	}
	// What surrounds the blocks is dropped, so it need not be UTF-8: openssl writes names there in Latin-1.
	text := bytes.TrimRight(b, "\x00")
	if bytes.IndexByte(text, 0) >= 0 || !bytes.Contains(text, []byte(begin)) {
		text, err = Decode(b)
	}
	if err != nil {
		return nil, fmt.Errorf("the file is neither PEM nor DER: %w", err)
	}
	lines := []byte(border.ReplaceAllString(lineEnds.Replace(string(text)), "\n$1\n"))
	missing := bytes.Count(lines, []byte("\n"+begin))
	for block, rest := pem.Decode(lines); block != nil; block, rest = pem.Decode(rest) {
		whole := pem.EncodeToMemory(block)
		if whole != nil {
			missing--
			blocks = append(blocks, whole...)
		}
	}
	switch {
	case missing > 0:
		return nil, errDamaged
	case blocks == nil:
		return text, nil
	}
	return blocks, nil
}

// Certificate reads a certificate in any form that PEM accepts. It must be the first block.
func Certificate(b []byte) (*x509.Certificate, error) {
	blocks, err := PEM(b)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(blocks)
	if block == nil || block.Type != "CERTIFICATE" {
		return nil, errors.New("not a PEM certificate")
	}
	return x509.ParseCertificate(block.Bytes)
}

// HasKey reports whether b is a file of certificates or keys, in any form that PEM reads or names. A
// damaged one counts too. JSON that only quotes a certificate, such as a receipt, does not.
func HasKey(b []byte) bool {
	blocks, err := PEM(b)
	if errors.Is(err, errDamaged) {
		return !bytes.HasPrefix(bytes.TrimSpace(b), []byte("{"))
	}
	_, otherFormat := errors.AsType[*FormatError](err)
	return otherFormat || errors.Is(err, errDER) || bytes.HasPrefix(blocks, []byte(begin))
}
