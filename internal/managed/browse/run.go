package browse

import (
	"bufio"
	"bytes"
	"errors"
	"os"
)

const (
	// markBytes is the distance between the records of a run at which a search can begin, in bytes.
	markBytes = 32 << 10
	// A cursor reads readMin bytes at first, and twice as many each time, up to readMax. So a search reads
	// little, and a long scan needs few system calls.
	readMin, readMax = 512, 32 << 10
	// writeBuffer is the number of bytes that are written at once.
	writeBuffer = 128 << 10
)

// run is a file of sorted records from a part of the ledger. It never changes.
type run struct {
	file   *os.File
	size   int64
	marks  []int64 // positions of records
	lastID int64   // no write in it has a higher ID, and each write of a later run has
	level  int     // how often its records were merged
}

// writeRun makes a run of the records that fill adds. They must be in order.
func writeRun(dir string, fill func(*runWriter) error) (*run, error) {
	file, err := os.CreateTemp(dir, "run-")
	if err != nil {
		return nil, err
	}
	w := &runWriter{run: &run{file: file}, out: bufio.NewWriterSize(file, writeBuffer)}
	// Without a name, the file disappears with this process at the latest.
	err = os.Remove(file.Name())
	if err == nil {
		err = fill(w)
	}
	if err == nil {
		err = w.out.Flush()
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return w.run, nil
}

func closeRuns(runs []*run) (err error) {
	for _, r := range runs {
		err = errors.Join(err, r.file.Close())
	}
	return err
}

func sizeOf(runs []*run) (size int64) {
	for _, r := range runs {
		size += r.size
	}
	return size
}

type runWriter struct {
	run      *run
	out      *bufio.Writer
	nextMark int64
}

func (w *runWriter) add(r *record, value []byte) error {
	if w.run.size >= w.nextMark {
		w.run.marks = append(w.run.marks, w.run.size)
		w.nextMark = w.run.size + markBytes
	}
	head := append(r.appendHeader(w.out.AvailableBuffer()), r.key...)
	w.run.size += int64(len(head) + len(value))
	_, _ = w.out.Write(head) // the next call returns the error too
	_, err := w.out.Write(value)
	return err
}

// cursor is at one record of a run. The key is valid until the cursor moves.
type cursor struct {
	record
	run     *run
	at      int64 // position of the record; the size of the run after the last one
	valueAt int64

	window   []byte // a part of the file
	windowAt int64
}

func (c *cursor) ended() bool { return c.at == c.run.size }

// seek moves to the first record whose key is not below key.
func (c *cursor) seek(key []byte) error {
	low, high := 0, len(c.run.marks)
	for high-low > 1 {
		middle := (low + high) / 2
		err := c.moveTo(c.run.marks[middle])
		if err != nil {
			return err
		}
		if bytes.Compare(c.key, key) < 0 {
			low = middle
		} else {
			high = middle
		}
	}
	err := c.moveTo(c.run.marks[low])
	for err == nil && !c.ended() && bytes.Compare(c.key, key) < 0 {
		err = c.next()
	}
	return err
}

func (c *cursor) next() error { return c.moveTo(c.valueAt + int64(c.size)) }

// moveTo reads the record at a position. A large value stays on disk until somebody asks for it.
func (c *cursor) moveTo(at int64) error {
	c.at = at
	if c.ended() {
		return nil
	}
	left := c.run.size - at
	b, err := c.read(int(min(headerMax, left)))
	if err != nil {
		return err
	}
	header, key, err := c.parseHeader(b, left)
	if err != nil {
		return err
	}
	b, err = c.read(header + key + min(c.size, shownMax))
	if err != nil {
		return err
	}
	c.key = b[header : header+key]
	c.valueAt = at + int64(header+key)
	return nil
}

// read returns the first n bytes of the record.
func (c *cursor) read(n int) ([]byte, error) {
	offset := c.at - c.windowAt
	if offset >= 0 && offset+int64(n) <= int64(len(c.window)) {
		return c.window[offset:][:n], nil
	}
	ahead := readMin
	if offset >= 0 && offset <= int64(len(c.window)) {
		ahead = max(readMin, min(2*len(c.window), readMax))
	}
	size := int(min(int64(max(n, ahead)), c.run.size-c.at))
	if cap(c.window) < size {
		c.window = make([]byte, size)
	}
	c.window = c.window[:size]
	c.windowAt = c.at
	_, err := c.run.file.ReadAt(c.window, c.at)
	return c.window[:n], err
}

// value returns the record's value, or its first most bytes. They are valid until the cursor moves.
func (c *cursor) value(most int) ([]byte, error) {
	n := min(c.size, most)
	inWindow := c.window[c.valueAt-c.windowAt:]
	if n <= len(inWindow) {
		return inWindow[:n], nil
	}
	value := make([]byte, n)
	_, err := c.run.file.ReadAt(value, c.valueAt)
	return value, err
}
