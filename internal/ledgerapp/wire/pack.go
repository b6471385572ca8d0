package wire

import (
	"bytes"
	"strconv"
	"strings"
)

// A pack is an ordinary entry that holds many lines, so its receipt proves them all. Its contents are packMark and
// the number of lines, and then each line after an LF, without escaping. Packs are stored, so this must never change.
const packMark = "synod-pack v1 "

// PackLineMax is the size in bytes of the longest line that fits into a pack.
const PackLineMax = ContentsMax - len(packMark+"1\n")

// CanPack reports whether a pack can hold the line. Another line must become an entry of its own.
func CanPack(line []byte) bool {
	return len(line) <= PackLineMax && bytes.IndexByte(line, '\n') < 0
}

// Pack collects the lines of one entry. The zero value is empty. It is for one goroutine.
type Pack struct {
	lines []byte // each after an LF
	count int
}

// Add appends a copy of the line. It returns false, and changes nothing, if the pack is too full or CanPack is false.
func (p *Pack) Add(line []byte) bool {
	size := len(packMark) + digitsOf(p.count+1) + len(p.lines) + 1 + len(line)
	if size > ContentsMax || !CanPack(line) {
		return false
	}
	p.lines = append(p.lines, '\n')
	p.lines = append(p.lines, line...)
	p.count++
	return true
}

func digitsOf(n int) int {
	digits := 1
	for ; n >= 10; n /= 10 {
		digits++
	}
	return digits
}

// Len returns the number of lines.
func (p *Pack) Len() int { return p.count }

// Contents returns the contents of the entry, in a new slice. The pack must have a line.
func (p *Pack) Contents() []byte {
	contents := make([]byte, 0, len(packMark)+digitsOf(p.count)+len(p.lines))
	contents = append(contents, packMark...)
	contents = strconv.AppendInt(contents, int64(p.count), 10)
	return append(contents, p.lines...)
}

// Reset empties the pack, and keeps its memory.
func (p *Pack) Reset() { *p = Pack{lines: p.lines[:0]} }

// PackLines returns the lines in an entry whose contents are exactly those of a Pack. Any writer can store such
// contents, so they say nothing about the route that they took.
func PackLines(contents string) ([]string, bool) {
	rest, marked := strings.CutPrefix(contents, packMark)
	if !marked || len(contents) > ContentsMax {
		return nil, false
	}
	count, lines, found := strings.Cut(rest, "\n")
	if !found || count != strconv.Itoa(strings.Count(lines, "\n")+1) {
		return nil, false
	}
	return strings.Split(lines, "\n"), true
}
