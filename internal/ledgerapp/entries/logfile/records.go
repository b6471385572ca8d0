package logfile

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"

	"synod/internal/base/textfile"
)

// RecordMax is the size of a record in a file, in bytes. An export has an entry's contents twice, and
// JSON can spell one byte with six.
const RecordMax = 32 << 20

const (
	bufferSize = 64 << 10
	mark       = "\uFEFF"
)

// Format says what the records of a file are.
type Format int

// The formats.
const (
	JSONLines Format = iota // lines without the space around them. The caller checks their JSON
	Text                    // lines as they are, without LF or CR LF
	CSV                     // rows, as JSON objects with the names of the header row
	JSONArray               // elements, without the space between their tokens
)

// Record is a part of a file that is not blank.
type Record struct {
	Line      int    // where it begins
	LastLine  int    // the last one that is not blank
	Text      []byte // in UTF-8
	Raw       []byte // as in the file, but converted from UTF-16
	Truncated bool   // Raw has only the first RecordMax bytes
	Unended   bool   // it has no line end
	CutOff    bool   // the text ends within this line of JSON
	Fault     error  // if not nil, the record is bad, and has no Text
	Warning   string // what the user must be told, with its line
	Converted bool   // from the code page
}

// Options say how a text is read.
type Options struct {
	Format   Format
	Finished bool      // nothing will be added to the text, so that its end also ends a record
	CodePage *CodePage // of the records that are not UTF-8; if nil, these are bad
	Table    Table     // for CSV

	// WantsLineEnd makes a bad record of a last line that only Finished would end.
	WantsLineEnd bool
}

// UnfinishedError ends a file that is still being written. All records before it are whole.
type UnfinishedError struct {
	Line     int
	LastLine int // of the unfinished record; 0 if it is not known
	Reason   error
}

func (e *UnfinishedError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }
func (e *UnfinishedError) Unwrap() error { return e.Reason }

// ErrNoLineEnd is the Reason for a last line that may be whole, or not.
var ErrNoLineEnd = errors.New("it has no line end, so it may be half-written")

// Records yields the records of a text in UTF-8, or in UTF-16 with a byte-order mark. An error ends them.
func Records(r io.Reader, o Options) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		s, err := newScanner(r, o)
		next := map[Format]func() (Record, error){
			JSONLines: s.jsonLine, Text: s.textLine, CSV: newTable(s, o.Table).next, JSONArray: (&array{scanner: s}).element,
		}[o.Format]
		for err == nil {
			var record Record
			record, err = next()
			blank := record.Fault == nil && len(bytes.Trim(record.Text, " \t\r")) == 0
			if o.WantsLineEnd && !blank && mayGoOn(record, o.Format) {
				record.Text, record.Fault = nil, ErrNoLineEnd
			}
			if err == nil && !blank && !yield(record, nil) {
				return
			}
		}
		if errors.Is(err, ErrCutOff) || errors.Is(err, errHalfCharacter) {
			err = &UnfinishedError{Line: s.record.Line, Reason: err}
		}
		if !errors.Is(err, io.EOF) {
			yield(Record{}, err)
		}
	}
}

// mayGoOn reports whether a good record would be another one if its text grew.
func mayGoOn(r Record, format Format) bool {
	return r.Unended && r.Fault == nil && (format == Text || format == CSV || number.Match(r.Raw))
}

// scanner collects the bytes of one record after the other, and counts lines.
type scanner struct {
	in        *bufio.Reader
	converted bool // from UTF-16
	finished  bool
	codePage  *CodePage
	line      int
	afterCR   bool
	record    Record
}

func newScanner(r io.Reader, o Options) (*scanner, error) {
	in, converted, err := asUTF8(r)
	return &scanner{in: in, converted: converted, finished: o.Finished, codePage: o.CodePage, line: 1, record: Record{Line: 1}}, err
}

// collect reads a record up to the byte that cut finds in one of its parts, and drops that byte. cut
// returns -1 if the record goes on. At the end of the text, ended is false.
func (s *scanner) collect(cut func(part []byte) int, count func(part []byte)) (ended bool, _ error) {
	s.record = Record{Line: s.line}
	for !ended {
		_, err := s.in.Peek(1)
		if errors.Is(err, io.EOF) && len(s.record.Raw) > 0 {
			s.record.Unended = true
			return false, nil
		}
		if err != nil {
			return false, err
		}
		part, _ := s.in.Peek(s.in.Buffered())
		size := cut(part)
		used := size + 1
		ended = size >= 0
		if !ended {
			size, used = len(part), len(part)
		}
		room := RecordMax - len(s.record.Raw)
		s.record.Raw = append(s.record.Raw, part[:min(size, room)]...)
		s.record.Truncated = s.record.Truncated || size > room
		filled := len(bytes.TrimRight(part[:size], " \t\r\n"))
		if filled > 0 {
			count(part[:filled])
			s.record.LastLine = s.line
		}
		if filled < used {
			count(part[filled:used])
		}
		_, _ = s.in.Discard(used) // they are in the buffer
	}
	return true, nil
}

// countBreaks counts LF, CR LF and CR.
func countBreaks(text []byte) int {
	return bytes.Count(text, []byte("\n")) + bytes.Count(text, []byte("\r")) - bytes.Count(text, []byte("\r\n"))
}

func (s *scanner) countLines(part []byte) {
	s.line += countBreaks(part)
	if s.afterCR && part[0] == '\n' {
		s.line--
	}
	s.afterCR = part[len(part)-1] == '\r'
}

// decoded returns the record that was collected, with its Text or its Fault.
func (s *scanner) decoded() Record {
	r := s.record
	if r.Truncated {
		r.Fault = fmt.Errorf("it is longer than %d bytes: want one entry on each line", RecordMax)
		return r
	}
	if bytes.HasPrefix(r.Raw, []byte("\xff\xfe")) || bytes.HasPrefix(r.Raw, []byte("\xfe\xff")) {
		r.Fault = errors.New("it begins with the byte-order mark of UTF-16 or UTF-32, unlike the file: save the file as UTF-8")
		return r
	}
	text := r.Raw
	if s.codePage != nil && !s.converted {
		text, r.Fault = fromCodePage(s.codePage, text)
		r.Converted = !bytes.Equal(text, r.Raw)
	}
	if r.Fault != nil {
		return r
	}
	r.Text, r.Fault = textfile.Decode(text)
	if wrong, ok := errors.AsType[*textfile.EncodingError](r.Fault); ok {
		advice := errors.New(wrong.Advice)
		switch {
		case s.converted && text[wrong.Offset] == textfile.HalfCharacter:
			wrong.Found = "incomplete UTF-16 character"
		case text[wrong.Offset] != 0:
			advice = ErrNotUTF8
		}
		r.Fault = fmt.Errorf("column %d: %s: %w", wrong.Column, wrong.Found, advice)
	}
	return r
}

// blank reports whether the record that was collected has only space.
func (s *scanner) blank() bool {
	return !s.record.Truncated && len(bytes.Trim(bytes.TrimPrefix(s.record.Raw, []byte(mark)), " \t\r\n")) == 0
}

func (s *scanner) unfinished(reason error) (Record, error) {
	return Record{}, &UnfinishedError{Line: s.record.Line, LastLine: s.record.LastLine, Reason: reason}
}

// textLine ends a line only at LF, because programs also write CR within their messages.
func (s *scanner) textLine() (Record, error) {
	ended, err := s.collect(func(part []byte) int { return bytes.IndexByte(part, '\n') }, func([]byte) {})
	s.line++
	if err != nil {
		return Record{}, err
	}
	if !ended && !s.finished && !s.blank() {
		return s.unfinished(ErrNoLineEnd)
	}
	r := s.decoded()
	r.Text = bytes.TrimSuffix(r.Text, []byte("\r"))
	return r, nil
}

var number = regexp.MustCompile(`^\x{FEFF}?[ \t]*[-+.eE0-9]+$`)

func (s *scanner) jsonLine() (Record, error) {
	ended, err := s.collect(lineEnd, s.countLines)
	if err != nil {
		return Record{}, err
	}
	s.record.CutOff = !ended && !s.blank() && s.beginsJSON()
	switch {
	case ended || s.finished:
	case s.record.CutOff:
		return s.unfinished(errors.New("it is half-written"))
	case number.Match(s.record.Raw): // more digits can follow
		return s.unfinished(ErrNoLineEnd)
	}
	r := s.decoded()
	r.Text = bytes.Trim(r.Text, " \t")
	return r, nil
}

func lineEnd(part []byte) int {
	lf := bytes.IndexByte(part, '\n')
	if lf >= 0 {
		part = part[:lf]
	}
	if cr := bytes.IndexByte(part, '\r'); cr >= 0 {
		return cr
	}
	return lf
}

// beginsJSON reports whether more bytes could make one JSON value of the record, which is none yet.
func (s *scanner) beginsJSON() bool {
	text := bytes.TrimPrefix(s.record.Raw, []byte(mark))
	err := json.NewDecoder(bytes.NewReader(text)).Decode(new(json.RawMessage))
	return errors.Is(err, io.ErrUnexpectedEOF)
}

// FormatError means that a file does not have the structure of its format, so that no more records can be read.
// As the Fault of a record, it means that the later ones would be wrong.
type FormatError struct{ error }

func (e *FormatError) Unwrap() error { return e.error }
