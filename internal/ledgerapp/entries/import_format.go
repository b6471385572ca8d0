package entries

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

// Format says which parts of a file become entries. Its values are those of --format.
type Format string

// The formats of an import.
const (
	FormatEntries   Format = "entries" // each line is a JSON object with contents, as in an export
	FormatRaw       Format = "raw"     // each line of JSON is the contents of an entry
	FormatJSONLines Format = "jsonl"   // likewise, from a log that grows and is rotated
	FormatText      Format = "text"
	FormatCSV       Format = "csv"
	FormatJSONArray Format = "json-array"
)

var formats = map[Format]logfile.Format{
	FormatEntries: logfile.JSONLines, FormatRaw: logfile.JSONLines, FormatJSONLines: logfile.JSONLines,
	FormatText: logfile.Text, FormatCSV: logfile.CSV, FormatJSONArray: logfile.JSONArray,
}

const (
	formatsHint  = "--format text takes any line, --format csv the rows of a table, --format json-array the elements of an array, and --format jsonl lines of JSON"
	encodingHint = "if the file has a code page, name it. For Excel on Windows in Western Europe or America, pass --encoding windows-1252"
	rejectsHint  = "--rejects FILE sets bad lines aside, and imports the others"
	logHint      = "if it is a log that is still being written or was rotated, --format jsonl with --overlap keep takes each whole line of JSON as it is, and lets the rest wait"
	rotatedHint  = "a later file of the command has text, so this one counts as rotated. If it still grows, name it last. " +
		"If the program will end the line, run the command again then. If the line is whole, add its line end"
	growsHint = "if the file is still being written, --overlap keep imports its whole lines, and lets the rest wait"
)

var (
	arrayStart = regexp.MustCompile(`^\[\s*($|[{"\[])`)

	// errManifest marks a line of a complete export that is no entry.
	errManifest = errors.New("it is a manifest")
	// errOtherCollection marks a line that is good, so that a file of rejects is no remedy.
	errOtherCollection = errors.New("it names another collection")
)

// entry returns the entry that a record stands for.
func (o *ImportOptions) entry(r logfile.Record) (wire.Entry, error) {
	e := o.Defaults
	switch {
	case r.Fault != nil:
		return e, r.Fault
	case o.Format == FormatEntries:
		return o.parseEntry(r.Text)
	case o.jsonLines():
		if err := wire.CheckJSON(r.Text); err != nil {
			return e, err
		}
	}
	e.Contents = string(r.Text)
	return e, Check(e)
}

func (o *ImportOptions) parseEntry(text []byte) (wire.Entry, error) {
	e := o.Defaults
	if manifest.IsLine(text) {
		if _, err := manifest.ParseLine(text); err != nil { // or a line of the user's would be left out silently
			return e, fmt.Errorf("it has the field manifest, but is no manifest of an export: %w", err)
		}
		return e, errManifest
	}
	r, err := parseExported(text)
	_, notID := synod.ParseTxID(r.TransactionID)
	exported := r.TransactionID != "" || r.Receipt != nil || r.ApplicationClaims != nil || r.Export != nil ||
		r.Writer != "" || r.Time != "" || r.Metadata != nil
	switch {
	case err != nil:
	case r.Contents == nil:
		err = errors.New("the field contents is missing")
	case r.State != "":
		err = errors.New(`unknown field "state"`)
	case notID != nil && exported:
		err = errors.New("it has fields of an export, but no transactionId such as 2.41")
	case r.CollectionID != nil && e.CollectionID != wire.DefaultCollection && *r.CollectionID != e.CollectionID:
		return e, fmt.Errorf("%w: it has %.80q, but --collection is %.80q", errOtherCollection, *r.CollectionID, e.CollectionID)
	}
	if err != nil {
		return e, hint.Add(err, "a line has contents, and may have collectionId and tags. With --format raw, any line of JSON becomes the contents of an entry")
	}
	if r.CollectionID != nil {
		e.CollectionID = *r.CollectionID
	}
	e.Contents = *r.Contents
	e.TransactionID = r.TransactionID
	e.Writer = r.Writer
	e.Tags = wire.SortTags(slices.Concat(e.Tags, r.Tags))
	return e, Check(e)
}

// badLine returns the error for a record. If it is the first one, the format is the likely cause.
func (in *input) badLine(r logfile.Record, cause error, first bool) error {
	err := LineError{r.Line, cause}
	wantsJSON := in.jsonLines()
	switch {
	case errors.Is(cause, errOtherCollection):
		return hint.Add(err, "leave out --collection to keep the collection of each line, or remove collectionId from the lines")
	case errors.Is(cause, logfile.ErrNotUTF8):
		return hint.Add(err, encodingHint+". "+rejectsHint)
	case errors.Is(cause, logfile.ErrNoLineEnd):
		return hint.Add(err, rotatedHint+". "+rejectsHint)
	case first && wantsJSON && arrayStart.Match(bytes.TrimPrefix(r.Raw, []byte("\uFEFF"))):
		return hint.Add(err, "--format json-array makes an entry of each element of an array")
	case in.wholeFiles() && (r.CutOff || first && bytes.HasPrefix(r.Raw, []byte{0})):
		return hint.Add(err, logHint)
	case r.CutOff && !in.Finished && !in.rotated:
		return hint.Add(err, growsHint+". "+rejectsHint)
	case first && wantsJSON && r.Fault == nil && !json.Valid(r.Text):
		return hint.Add(err, formatsHint+". "+rejectsHint)
	case hint.Of(cause) != "":
		return hint.Add(err, hint.Of(cause)+". "+rejectsHint)
	}
	return hint.Add(err, rejectsHint)
}
