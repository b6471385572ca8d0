// Package checkwords turns the hex digits of a check code into words, which two people can compare on the phone.
//
// The file english.txt is the English word list of BIP-39, unchanged from version 0.21 of the Python package mnemonic.
// LICENSE is its licence. The portal reads the same file in portal/src/trust/check_words.ts, and testdata/vectors.json
// tests both. Never change the list or the rule: members with different releases would then read different words.
package checkwords

import (
	_ "embed"
	"encoding/hex"
	"fmt"
	"strings"
)

const bitsPerWord = 11

//go:embed english.txt
var english string

// Of returns the words for hex digits, which may have spaces between them. Each word stands for the next 11 bits, and
// zeros fill up the last word. So the words carry every bit, and comparing them is as strong as comparing the digits.
// Unlike a wallet's phrase, they have no checksum.
func Of(digits string) ([]string, error) {
	code, err := hex.DecodeString(strings.ReplaceAll(digits, " ", ""))
	if err != nil {
		return nil, fmt.Errorf("check code %q: %w", digits, err)
	}
	list := strings.Fields(english)
	var words []string
	for start := 0; start < 8*len(code); start += bitsPerWord {
		index := 0
		for bit := start; bit < start+bitsPerWord; bit++ {
			index <<= 1
			if bit < 8*len(code) {
				index |= int(code[bit/8]>>(7-bit%8)) & 1
			}
		}
		words = append(words, list[index])
	}
	return words, nil
}
