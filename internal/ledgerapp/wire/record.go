package wire

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/jsonwalk"
	"synod/internal/base/textfile"
	"synod/receipt"
)

// Record is a line of an export or an import, or a saved receipt.
type Record struct {
	Export       *Origin  `json:"export,omitempty"`
	CollectionID *string  `json:"collectionId,omitempty"`
	Contents     *string  `json:"contents,omitempty"`
	Tags         []string `json:"tags,omitempty"`
	Time         string   `json:"time,omitempty"`
	Writer       string   `json:"writer,omitempty"`
	Proof
}

// fieldValuesMax is the number of JSON keys and values in one field of a record. A receipt has about a
// hundred, and one more for each recovery.
const fieldValuesMax = 10_000

// Origin is in the first line of an export. It keeps another export from continuing the file.
type Origin struct {
	// Ledger is the claims digest of the first entry. No other ledger has it, and unlike the
	// service's certificate, it outlasts a recovery.
	Ledger string `json:"ledger"`
	Query  string `json:"query"` // as flags
}

// CheckJSON returns the fault in a text that is not one JSON value.
func CheckJSON(text []byte) error {
	if json.Valid(text) {
		return nil
	}
	if string(text) == "[" {
		return errors.New("it begins a JSON array: want one entry on each line, as `jq -c '.[]'` writes them")
	}
	return fmt.Errorf("not one complete JSON value: %w", json.Unmarshal(text, new(json.RawMessage)))
}

// CheckExactJSON is CheckJSON, and also refuses the escapes that encoding/json would replace by another character.
func CheckExactJSON(text []byte) error {
	if err := CheckJSON(text); err != nil {
		return err
	}
	if half := textfile.LoneSurrogate(text); half != "" {
		return fmt.Errorf("%s is half of a surrogate pair, not a character", half)
	}
	return nil
}

// ParseRecord refuses all that encoding/json would drop or replace, or that other parsers could read differently.
func ParseRecord(text []byte) (r Record, _ error) {
	if err := CheckExactJSON(text); err != nil {
		return r, err
	}
	err := jsonwalk.Object(text, r.decode)
	if errors.Is(err, jsonwalk.ErrNotObject) {
		return r, fmt.Errorf("%w: want one object on each line", err)
	}
	if repeated, ok := errors.AsType[*jsonwalk.RepeatedError](err); ok {
		return r, fmt.Errorf("key %q appears twice", repeated.Key)
	}
	return r, err
}

// decode reads the value of a key.
func (r *Record) decode(key string, raw json.RawMessage) error {
	if HasMoreValues(raw, fieldValuesMax) {
		return fmt.Errorf("the field %.40q has more than %d values", key, fieldValuesMax)
	}
	var into any
	want := "a string"
	switch key {
	case "collectionId":
		into = &r.CollectionID
	case "contents":
		into = &r.Contents
	case "transactionId":
		into = &r.TransactionID
	case "state":
		into = &r.State
	case "time":
		into = &r.Time
	case "writer":
		into = &r.Writer
	case "tags":
		into, want = &r.Tags, "a list of strings"
	case "receipt":
		into = &r.Receipt // package receipt is strict itself
	case "applicationClaims":
		return decodeStrictly(key, raw, &r.ApplicationClaims)
	case "metadata":
		return decodeStrictly(key, raw, &r.Metadata)
	case "export":
		return decodeStrictly(key, raw, &r.Export)
	default:
		return fmt.Errorf("unknown field %.40q", key)
	}
	if json.Unmarshal(raw, into) != nil || (string(raw) == "null" && key != "tags") {
		return fmt.Errorf("the field %s is not %s", key, want)
	}
	return nil
}

func decodeStrictly(key string, raw json.RawMessage, into any) error {
	// The positions in the errors of textfile would count from the start of the value.
	unknown, err := textfile.CheckKeys(raw, into)
	if twice, ok := errors.AsType[*textfile.KeyError](err); ok {
		unknown = append(unknown, twice)
	}
	if len(unknown) > 0 {
		return fmt.Errorf("%s: %s", key, unknown[0].Message)
	}
	err = errors.Join(err, textfile.Unmarshal(raw, into))
	wrong, isWrongValue := errors.AsType[*textfile.ValueError](err)
	if isWrongValue {
		return fmt.Errorf("%s: %s", key, wrong.Message)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// Verify is Proof.Verify, and also checks what the record says beside its claim. Nothing proves Export,
// and only Metadata proves Tags.
func (r Record) Verify(o receipt.Options) (Entry, error) {
	if r.Contents != nil && r.CollectionID == nil { // as import reads the line
		r.CollectionID = new(DefaultCollection)
	}
	e, err := r.Proof.Verify(o)
	switch {
	case errors.Is(err, receipt.ErrClaimsMismatch):
		return e, fmt.Errorf("the entry in applicationClaims was changed: %w", err)
	case err != nil:
		return e, err
	case r.Contents != nil && *r.Contents != e.Contents:
		return e, errors.New("the contents differ from those that the receipt proves")
	case r.CollectionID != nil && *r.CollectionID != e.CollectionID:
		return e, fmt.Errorf("the collection is %.80q, but the receipt proves %.80q", *r.CollectionID, e.CollectionID)
	}
	return e, cmp.Or(r.checkState(), r.checkMetadata(e))
}

func (r Record) checkState() error {
	if r.State != "" && r.State != Ready && r.State != Committed {
		return fmt.Errorf("the state is %.40q, but the receipt proves a commit", r.State)
	}
	return nil
}

// checkMetadata compares the writer, time and tags of a line with those of the entry that its receipt proves.
func (r Record) checkMetadata(proved Entry) error {
	showsTags := r.Tags != nil || r.Contents != nil // a line without the field says that there are none
	switch {
	case r.Metadata == nil && (r.Writer != "" || r.Time != ""):
		return errors.New("it names a writer or a time, but lacks the field metadata, which proves them")
	case r.Metadata == nil:
		return nil
	case r.Writer != "" && r.Writer != proved.Writer:
		return fmt.Errorf("the writer is %.100q, but the receipt proves %.100q", r.Writer, proved.Writer)
	case r.Time != "" && r.Time != proved.Time:
		return fmt.Errorf("the time is %.40q, but the receipt proves %.40q", r.Time, proved.Time)
	case showsTags && !slices.Equal(r.Tags, proved.Tags):
		return fmt.Errorf("the tags are %.80q, but the receipt proves %.80q", strings.Join(r.Tags, ","), strings.Join(proved.Tags, ","))
	}
	return nil
}
