package telemetry

import (
	"bytes"
	"errors"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"strconv"
)

// markBytes is the number of bytes that identify a file after rotation: the first ones, and those
// before a position. They differ between files, because lines begin with their time in
// microseconds.
const markBytes = 256

// nodeLog reads the log of one node.
type nodeLog struct {
	ordinal int
	name    string // of the newest file; older ones have .1, .2 … added
	lines   []found
	next    Position // where the next read begins
	atEnd   bool     // the last read reached the end of the newest file
}

// found is a line and its position.
type found struct {
	Line
	in   *piece
	from int64
}

// piece is a part of one file, read at one moment.
type piece struct {
	inode  uint64
	size   int64    // of the file
	head   []byte   // its first bytes
	base   int64    // offset of text: up to markBytes before the requested position
	text   []byte   // up to readMax bytes after the requested position
	before Position // position before the first line: the end of the previous file, or zero
}

// readPiece reads up to readMax bytes of a file, beginning at from. It returns nil if the file does
// not exist or is shorter than from.
func readPiece(name string, from int64) (*piece, error) {
	f, err := os.Open(name) //nolint:gosec // a file in the server's own directories
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() < from {
		return nil, err
	}
	p := &piece{inode: inode(info), size: info.Size(), base: max(from-markBytes, 0)}
	if p.head, err = io.ReadAll(io.NewSectionReader(f, 0, markBytes)); err != nil {
		return nil, err
	}
	if p.text, err = io.ReadAll(io.NewSectionReader(f, p.base, from-p.base+readMax)); err != nil {
		return nil, err
	}
	if p.end() < from || int64(len(p.head)) < min(from, markBytes) { // the file was truncated meanwhile
		return nil, nil
	}
	p.size = max(p.size, p.end()) // the file may have grown
	return p, nil
}

// end returns the offset in the file where text ends.
func (p *piece) end() int64 { return p.base + int64(len(p.text)) }

// position returns the Position for an offset in text, at or after the requested one.
func (p *piece) position(offset int64) Position {
	if offset == 0 {
		return p.before // no bytes precede it that could identify the file
	}
	h := fnv.New64a()
	_, _ = h.Write(p.head[:min(offset, markBytes)])
	_, _ = h.Write(p.text[max(offset-markBytes, 0)-p.base : offset-p.base])
	return Position{Inode: p.inode, Offset: offset, Mark: max(h.Sum64(), 1)}
}

// holds reports whether at is a position in this file. The piece must begin at or before it.
func (p *piece) holds(at Position) bool {
	if at.Mark == 0 {
		return p.inode == at.Inode
	}
	return p.end() >= at.Offset && p.position(at.Offset).Mark == at.Mark
}

// tail reads the end of a log. It begins in the previous file if the newest one is small.
func (l *nodeLog) tail() error {
	left := int64(readMax)
	for age := range 2 {
		info, err := os.Stat(l.file(age))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		from := max(info.Size()-left, 0)
		if left -= info.Size(); left > 0 && age == 0 {
			if _, err := os.Stat(l.file(1)); err == nil {
				continue
			}
		}
		p, err := readPiece(l.file(age), from)
		if p == nil || err != nil {
			return err
		}
		if from > 0 { // skip the rest of a line that begins earlier
			if n := bytes.IndexByte(p.text[from-p.base:], '\n'); n >= 0 {
				from += int64(n) + 1
			}
		}
		return l.read(p, age, from)
	}
	return nil
}

// follow reads the lines after a position. It reads the whole log if the position is unknown, or
// in a file that no longer exists.
func (l *nodeLog) follow(at Position, known bool) error {
	oldest := 0
	// Search from the newest file to the oldest: a rotation may rename files meanwhile, and a name
	// may be missing for a moment.
	for age, missing := 0, 0; missing < 2; age++ {
		info, err := os.Stat(l.file(age))
		if errors.Is(err, fs.ErrNotExist) {
			missing++
			continue
		}
		if err != nil {
			return err
		}
		missing, oldest = 0, age
		if !known {
			continue
		}
		if age == 0 && inode(info) == at.Inode && info.Size() == at.Offset {
			return nil // nothing new: the usual case
		}
		p, err := readPiece(l.file(age), at.Offset)
		if err != nil {
			return err
		}
		if p != nil && p.holds(at) {
			return l.read(p, age, at.Offset)
		}
		if p == nil && at.Mark == 0 && inode(info) == at.Inode {
			// A position of an earlier release, which has no mark. The file was copied, then
			// truncated.
			if p, err = readPiece(l.file(age+1), at.Offset); p != nil || err != nil {
				return errors.Join(err, l.read(p, age+1, at.Offset))
			}
		}
	}
	p, err := readPiece(l.file(oldest), 0)
	if err != nil {
		return err
	}
	return l.read(p, oldest, 0)
}

// read parses the rest of a file and then the newer files, until it has read readMax bytes.
func (l *nodeLog) read(p *piece, age int, from int64) error {
	for left := int64(readMax); p != nil; {
		done := l.addLines(p, from, false)
		l.atEnd = age == 0 && p.end() == p.size
		if left -= done - from; left <= 0 || age == 0 || p.end() < p.size {
			return nil
		}
		newer, err := readPiece(l.file(age-1), done)
		if err != nil {
			return err
		}
		if newer != nil && newer.holds(p.position(p.size)) {
			p, age, from = newer, age-1, done // a rotation is still copying newer to p: both have the same content
			continue
		}
		next := age
		for newer = nil; newer == nil || newer.size == 0; { // skip empty files
			if next--; next < 0 {
				return nil
			}
			if newer, err = readPiece(l.file(next), 0); err != nil {
				return err
			}
		}
		if info, err := os.Stat(l.file(age)); err != nil || inode(info) != p.inode {
			return nil //nolint:nilerr // a rotation happened meanwhile: a file may be missing between the two
		}
		l.addLines(p, done, true)
		newer.before = l.next
		p, age, from = newer, next, 0
	}
	return nil
}

func (l *nodeLog) file(age int) string {
	if age == 0 {
		return l.name
	}
	return l.name + "." + strconv.Itoa(age)
}

// addLines parses the complete lines of a piece, beginning at from, and returns the offset after
// them. Text without a line end counts as a line in two cases: the file is finished, or the text is
// so long that waiting for its end would block the caller.
func (l *nodeLog) addLines(p *piece, from int64, finished bool) int64 {
	for {
		text := p.text[from-p.base:]
		n := bytes.IndexByte(text, '\n') + 1
		if n == 0 {
			if len(text) == 0 || !finished && len(text) < readMax {
				break
			}
			n = len(text)
		}
		if s := string(bytes.TrimSuffix(text[:n], []byte("\n"))); s != "" {
			line := Parse(s)
			line.Node, line.Exception = l.ordinal, line.reportsException()
			if before := len(l.lines) - 1; line.Time.IsZero() && before >= 0 { // it continues the previous line
				line.Time, line.Level = l.lines[before].Time, l.lines[before].Level
			}
			l.lines = append(l.lines, found{line, p, from})
		}
		from += int64(n)
	}
	l.next = p.position(from)
	return from
}
