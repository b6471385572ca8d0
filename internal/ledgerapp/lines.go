package ledgerapp

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/jsonwalk"
	"synod/internal/base/textfile"
	"synod/internal/ledgerapp/wire"
)

// batchLinesMax is the number of lines in a batch that become entries of their own. Vector limits only the bytes
// of a batch, and 10 MB hold about 100,000 of its events with empty messages.
const batchLinesMax = 150_000

// keyedLinesMax is that number in a batch with a key. Each of them takes a record of the node's keys, and many would
// push the first ones out before a retry.
const keyedLinesMax = 1000

// The values of a batch's parameter format.
const (
	formatJSON      = "json" // an array, another value, or JSON Lines
	formatJSONLines = "jsonl"
	formatText      = "text"
)

const jsonSpace = " \t\r\n"

// lines yields the contents of a batch's entries, each with its offset in the text. It is no list, which for
// short lines would need many times the memory of the text.
type lines = iter.Seq2[int, []byte]

func badBatch(format string, args ...any) *synod.Error {
	return synod.Errorf(400, synod.CodeInvalidInput, "Nothing was written: "+format, args...)
}

// linesOf splits the unpacked body of a batch, and checks and counts all of its lines.
func linesOf(req *app.Request, body []byte, packed bool) (all lines, count int, refused *synod.Error) {
	text, err := textfile.Decode(body)
	if err != nil {
		return nil, 0, badBatch("%s.", err)
	}
	all, refused = split(text, formatOf(req))
	if refused != nil {
		return nil, 0, refused
	}
	single, singleMax := 0, batchLinesMax
	if req.Header.Get(keyHeader) != "" {
		singleMax = keyedLinesMax
	}
	for offset, contents := range all {
		count++
		if !packed || !wire.CanPack(contents) {
			single++
		}
		switch {
		case single > singleMax:
			return nil, 0, synod.Errorf(413, synod.CodeRequestBodyTooLarge,
				"Nothing was written: the batch has more than %d entries. Send smaller batches, or packed ones (packed=true) with one value on each line.", singleMax)
		case len(contents) > wire.ContentsMax:
			return nil, 0, synod.Errorf(400, wire.CodeEntryTooLarge,
				"Nothing was written: %s: entry %d has %d bytes; the maximum is %d.", position(text, offset), count, len(contents), wire.ContentsMax)
		}
	}
	return all, count, nil
}

// formatOf takes any other content type for JSON, because curl and syslog-ng send that of a form.
func formatOf(req *app.Request) string {
	if format, ok := req.QueryValue("format"); ok {
		return format
	}
	mediaType, _, _ := strings.Cut(req.Header.Get("content-type"), ";")
	switch strings.ToLower(strings.TrimSpace(mediaType)) {
	case "text/plain":
		return formatText
	case "application/x-ndjson", "application/jsonl":
		return formatJSONLines
	}
	return formatJSON
}

func split(text []byte, format string) (lines, *synod.Error) {
	switch {
	case format == formatText:
		return textLines(text), nil
	case format == formatJSON && json.Valid(text):
		return elements(text), nil
	case format != formatJSON && format != formatJSONLines:
		return nil, synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "The format is %.40q. Use json, jsonl or text.", format)
	}
	first := true
	for offset, line := range jsonLines(text) {
		if json.Valid(line) {
			first = false
			continue
		}
		if first && format == formatJSON && (line[0] == '[' || string(line) == "{") { // one value on several lines
			line = text[offset:]
		}
		at, cause := syntaxError(line)
		return nil, badBatch("%s is not JSON: %s. For lines of text, add format=text to the query.", position(text, offset+at), cause)
	}
	return jsonLines(text), nil
}

// textLines yields each line without its LF or CR LF, also an empty one.
func textLines(text []byte) lines {
	return func(yield func(int, []byte) bool) {
		offset := 0
		for line := range bytes.Lines(text) {
			contents, ended := bytes.CutSuffix(line, []byte("\n"))
			if ended {
				contents = bytes.TrimSuffix(contents, []byte("\r"))
			}
			if !yield(offset, contents) {
				return
			}
			offset += len(line)
		}
	}
}

// jsonLines yields the lines that are not blank, without the space around their values.
func jsonLines(text []byte) lines {
	return func(yield func(int, []byte) bool) {
		for offset, line := range textLines(text) {
			value := bytes.TrimLeft(line, jsonSpace)
			if len(value) > 0 && !yield(offset+len(line)-len(value), bytes.TrimRight(value, jsonSpace)) {
				return
			}
		}
	}
}

// elements yields those of a valid JSON array, or any other value itself.
func elements(text []byte) lines {
	return func(yield func(int, []byte) bool) {
		w := jsonwalk.New(text)
		if w.Peek() == '[' {
			w.Enter()
		}
		for w.More() {
			offset := w.Offset()
			if !yield(offset, w.Value()) {
				return
			}
		}
	}
}

func position(text []byte, offset int) string {
	line, column := textfile.Position(text, offset)
	return fmt.Sprintf("line %d, column %d", line, column)
}
