package reason

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"synod/internal/base/printable"
)

// Limits in characters. linksMax is a number of links.
const (
	titleMax       = 200
	descriptionMax = 10_000
	linksMax       = 20
	linkMax        = 2000
	commentMax     = 2000
)

// Reason says why members should accept a proposal. It proves nothing about the actions.
type Reason struct {
	Title       string   `json:"title,omitempty"`
	Description string   `json:"description,omitempty"`
	Links       []string `json:"links,omitempty"`
}

// IsZero reports whether the reason says nothing.
func (r Reason) IsZero() bool { return r.Title == "" && r.Description == "" && len(r.Links) == 0 }

// link allows no user name and no other alphabets, so every reader sees the same host.
var link = regexp.MustCompile(`^https?://[A-Za-z0-9.-]+(:\d{1,5})?([/?#][!-~]*)?$`)

// Check returns the first rule that the reason breaks.
func (r Reason) Check() error {
	if strings.ContainsAny(r.Title, "\r\n") {
		return errors.New("the title has several lines: move the rest to the description")
	}
	if len(r.Links) > linksMax {
		return fmt.Errorf("the reason has %d links; the maximum is %d", len(r.Links), linksMax)
	}
	for _, l := range r.Links {
		if err := checkText("a link", l, linkMax); err != nil {
			return err
		}
		if !link.MatchString(l) {
			return fmt.Errorf("link %.80q: want https:// or http:// and a host name, in ASCII, without spaces or a user name", l)
		}
	}
	return cmp.Or(checkText("the title", r.Title, titleMax), checkText("the description", r.Description, descriptionMax))
}

func checkText(name, text string, limit int) error {
	if !utf8.ValidString(text) {
		return fmt.Errorf("%s is not UTF-8", name)
	}
	if n := utf8.RuneCountInString(text); n > limit {
		return fmt.Errorf("%s has %d characters; the maximum is %d", name, n, limit)
	}
	return nil
}

// Of returns the reason of a proposal. Other tools can sign anything, so one that breaks a rule is none.
func Of(proposal []byte) Reason {
	r, _ := Read(proposal)
	return r
}

// Read is Of, and also returns the rule that is broken.
func Read(proposal []byte) (Reason, error) {
	given := fieldsOf(proposal)["reason"]
	if given == nil {
		return Reason{}, nil
	}
	fields := fieldsOf(given)
	const want = `want {"title":"…","description":"…","links":["…"]}`
	if fields == nil {
		return Reason{}, errors.New("the reason is no object: " + want)
	}
	var r Reason
	into := map[string]any{"title": &r.Title, "description": &r.Description, "links": &r.Links}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if into[key] == nil || string(fields[key]) == "null" || json.Unmarshal(fields[key], into[key]) != nil {
			return Reason{}, fmt.Errorf("the reason's field %.40q is unknown or has another type: %s", key, want)
		}
	}
	if err := r.Check(); err != nil {
		return Reason{}, err
	}
	return r, nil
}

// fieldsOf returns the fields of a JSON object, or nil.
func fieldsOf(text []byte) (fields map[string]json.RawMessage) {
	if json.Unmarshal(text, &fields) != nil {
		return nil
	}
	return fields
}

// AddTo returns a proposal with the reason. Its other fields keep their bytes.
func (r Reason) AddTo(proposal []byte) ([]byte, error) {
	if r.IsZero() {
		return proposal, nil
	}
	if err := r.Check(); err != nil {
		return nil, err
	}
	switch fields := fieldsOf(proposal); {
	case len(fields) == 0:
		return nil, errors.New("the proposal is no JSON object with actions")
	case fields["reason"] != nil:
		return nil, errors.New("the proposal has a reason already: change it there")
	}
	text, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encode reason: %w", err)
	}
	end := bytes.LastIndexByte(proposal, '}')
	return slices.Concat(proposal[:end], []byte(`,"reason":`), text, proposal[end:]), nil
}

// String returns title, description and links on lines of their own. Quote makes that safe to show.
func (r Reason) String() string {
	parts := append([]string{r.Title, r.Description}, r.Links...)
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "\n")
}

// Quote returns a member's text for terminals and mail. Each line begins with indent and "> ", so that none
// can pose as other output. Invisible characters are named, and empty lines left out.
func Quote(indent, text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		words := strings.Fields(line) // spaces could push words to the start of a terminal's next row
		if len(words) == 0 {
			continue
		}
		out.WriteString(indent + "> " + printable.Escape(strings.Join(words, " ")) + "\n")
	}
	return out.String()
}
