package telemetry

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"synod/internal/base/printable"
)

const (
	// readMax bounds one read of a node's log, in bytes.
	readMax = 1 << 20
	// LinesMax bounds the lines of one response.
	LinesMax = 5000
	// lineExtra is the approximate size of a line's time, node, tag and source in a request, in
	// bytes.
	lineExtra = 200
	// cursorMax bounds a cursor that a client sends, in bytes.
	cursorMax = 8 << 10
)

// Cursor is the position of a caller in each node's log, by ordinal.
type Cursor map[int]Position

// Position is an offset in one file of a node's log, in bytes. Rotation may rename or copy this
// file, so Mark identifies it by its content.
type Position struct {
	Inode  uint64 `json:"i"`
	Offset int64  `json:"o"`
	Mark   uint64 `json:"m,omitempty"` // 0 in positions of earlier releases
}

// String encodes the cursor as text for clients. ParseCursor decodes it.
func (c Cursor) String() string {
	text, err := json.Marshal(c)
	if err != nil {
		panic(err) // a map of numbers
	}
	return base64.RawURLEncoding.EncodeToString(text)
}

var errInvalidCursor = errors.New("invalid cursor: use one that this server returned")

// ParseCursor reads a cursor that String returned. The cursor for "" is nil.
func ParseCursor(s string) (Cursor, error) {
	if s == "" {
		return nil, nil
	}
	if len(s) > cursorMax {
		return nil, errInvalidCursor
	}
	text, err := base64.RawURLEncoding.DecodeString(s)
	c := Cursor{}
	if err != nil || json.Unmarshal(text, &c) != nil {
		return nil, errInvalidCursor
	}
	for _, p := range c {
		if p.Offset < 0 {
			return nil, errInvalidCursor
		}
	}
	return c, nil
}

// Query selects log lines.
type Query struct {
	Level    string // lines of this level or a more severe one; "" for all
	Tag      string // lines with this tag, such as app; "" for all
	Contains string // lines with this text in their text or source, in any case
	Limit    int    // maximum number of lines; 0 is LinesMax
	Bytes    int    // maximum size: the texts, and lineExtra for each line. One longer line is still returned. 0 is no limit
	After    Cursor // only lines after this position; nil for the end of each log
}

// Read returns lines from the logs of several nodes, and the cursor for the next call. Lines are
// sorted by time; lines of the same node keep their order. files has the newest log file of each
// node, by ordinal. A missing file has no lines.
//
// If there are more lines than the limit, Read returns the last ones if q.After is nil. Otherwise
// it returns the first ones, and the next call continues after them.
func Read(files map[int]string, q Query) ([]Line, Cursor, error) {
	if q.Limit <= 0 || q.Limit > LinesMax {
		q.Limit = LinesMax
	}
	next := Cursor{}
	var logs []*nodeLog
	for ordinal, name := range files {
		from, known := q.After[ordinal]
		l := &nodeLog{ordinal: ordinal, name: name, next: from}
		var err error
		if q.After == nil {
			err = l.last(&q)
		} else {
			err = l.follow(from, known)
			l.filter(&q)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("log of node %d: %w", ordinal, err)
		}
		logs = append(logs, l)
	}
	slices.SortFunc(logs, func(a, b *nodeLog) int { return a.ordinal - b.ordinal })
	lines := merge(logs, &q)
	for _, l := range logs {
		if l.next != (Position{}) {
			next[l.ordinal] = l.next
		}
	}
	return lines, next, nil
}

// last reads the last lines that q selects. If a filter leaves too few at the end of the log, it
// searches all files, with one piece in memory at a time.
func (l *nodeLog) last(q *Query) error {
	err := l.tail()
	l.filter(q)
	if err != nil || len(l.lines) >= q.Limit || q.Level+q.Tag+q.Contains == "" {
		return err
	}
	var kept []found
	size := 0
	for l.next, l.atEnd = (Position{}), false; !l.atEnd; {
		from := l.next
		l.lines = l.lines[:0]
		if err := l.follow(from, from != Position{}); err != nil {
			return err
		}
		if l.next == from {
			break
		}
		l.filter(q)
		for _, f := range l.lines {
			kept, size = append(kept, found{Line: f.Line}), size+len(f.Text)
		}
		for len(kept) > q.Limit || len(kept) > 1 && size > readMax {
			size -= len(kept[0].Text)
			kept = kept[1:]
		}
	}
	l.lines = kept
	return nil
}

func (l *nodeLog) filter(q *Query) {
	l.lines = slices.DeleteFunc(l.lines, func(f found) bool { return !q.wants(f.Line) })
}

// merge merges the lines of several logs by time. It keeps the order within each log.
func merge(logs []*nodeLog, q *Query) []Line {
	var lines []Line
	size := 0
	for {
		var first *nodeLog
		for _, l := range logs {
			if len(l.lines) > 0 && (first == nil || l.lines[0].Time.Before(first.lines[0].Time)) {
				first = l
			}
		}
		if first == nil {
			break
		}
		line := first.lines[0]
		size += len(line.Text) + lineExtra
		if q.After != nil && len(lines) > 0 && (len(lines) == q.Limit || q.Bytes > 0 && size > q.Bytes) {
			break
		}
		lines, first.lines = append(lines, line.Line), first.lines[1:]
	}
	for _, l := range logs {
		if len(l.lines) > 0 { // the next call begins with it
			l.next = l.lines[0].in.position(l.lines[0].from)
		}
	}
	return lines[max(len(lines)-q.Limit, 0):]
}

func (q *Query) wants(l Line) bool {
	if q.Tag != "" && l.Tag != q.Tag && (q.Tag != appTag || !l.Exception) { // a panic has no tag
		return false
	}
	if q.Level != "" && severity(l.Level) < severity(q.Level) {
		return false
	}
	return q.Contains == "" || strings.Contains(strings.ToLower(l.Text+" "+l.Source), strings.ToLower(q.Contains))
}

// String formats a line for a terminal. It replaces control characters, because an application may
// have written the text.
func (l Line) String() string {
	tag := ""
	if l.Tag != "" {
		tag = " [" + l.Tag + "]"
	}
	return l.Time.Local().Format("15:04:05.000") + " " + strconv.Itoa(l.Node) + " " + l.Level + printable.LogLine(tag+" "+l.Text)
}
