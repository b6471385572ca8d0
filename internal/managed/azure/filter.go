package azure

import (
	"net/http"
	"strings"
)

// listed has the properties of a list element that a filter can use.
type listed struct {
	name, group, kind, location, subscription, ledgerType string
	tags                                                  map[string]string
}

// tag is one tag of an element. A filter with tag conditions is applied once for each tag.
type tag struct{ name, value string }

// filter is a $filter, or a part of one. with is the tag to compare, or nil.
type filter func(of *listed, with *tag) bool

// filterable has the supported properties, in lower case, and how to compare them. ARM also has
// properties for identities and plans, which do not exist here.
var filterable = map[string]func(of *listed, with *tag, value string) bool{
	"name":          func(of *listed, _ *tag, value string) bool { return strings.EqualFold(of.name, value) },
	"resourcegroup": func(of *listed, _ *tag, value string) bool { return strings.EqualFold(of.group, value) },
	"resourcetype":  func(of *listed, _ *tag, value string) bool { return strings.EqualFold(of.kind, value) },
	"location": func(of *listed, _ *tag, value string) bool {
		return normalLocation(of.location) == normalLocation(value)
	},
	"subscriptionid": func(of *listed, _ *tag, value string) bool { return strings.EqualFold(of.subscription, value) },
	"ledgertype": func(of *listed, _ *tag, value string) bool {
		return of.ledgerType != "" && strings.EqualFold(of.ledgerType, value)
	},
	"tagname": func(_ *listed, with *tag, value string) bool {
		return with != nil && strings.EqualFold(with.name, value)
	},
	"tagvalue": func(_ *listed, with *tag, value string) bool { return with != nil && with.value == value },
}

const filterHelp = "Examples: name eq 'bank'; tagName eq 'env' and tagValue eq 'test'; substringof('ban', name); startswith(tagName, 'e'). Combine them with and, or and parentheses. " +
	"Properties: name, resourceGroup, resourceType, location, subscriptionId, tagName, tagValue."

// matches reports whether an element matches the filter, with one of its tags if the filter has tag
// conditions. A nil filter matches everything.
func (f filter) matches(of *listed) bool {
	if f == nil || f(of, nil) {
		return true
	}
	for name, value := range of.tags {
		if f(of, &tag{name, value}) {
			return true
		}
	}
	return false
}

// parseFilter parses the $filter of a list. For "" it returns nil. It rejects everything that it
// does not support: a caller that got too many elements could delete the wrong ones.
func parseFilter(text string) (filter, error) {
	p := &filterParser{rest: strings.TrimSpace(text)}
	if p.rest == "" {
		return nil, nil
	}
	f, _, err := p.either()
	if err == nil && p.next() != "" {
		err = p.unexpected()
	}
	return f, err
}

// filterParser parses a filter from left to right. Words may have any case, as in ARM.
type filterParser struct {
	rest   string
	word   string // the word that next has read and accept has not taken
	inside int    // number of open parentheses
}

// next returns the next word, punctuation mark or quoted text, or "" at the end. It does not take
// it.
func (p *filterParser) next() string {
	if p.word != "" {
		return p.word
	}
	p.rest = strings.TrimLeft(p.rest, " \t\r\n")
	n := strings.IndexAny(p.rest, " \t\r\n(),'")
	switch {
	case n < 0:
		n = len(p.rest)
	case n > 0:
	case p.rest[0] != '\'':
		n = 1
	default: // up to the closing quotation mark; a doubled one is part of the text
		for n = 1; n < len(p.rest); n++ {
			if p.rest[n] == '\'' {
				if n++; n == len(p.rest) || p.rest[n] != '\'' {
					break
				}
			}
		}
	}
	p.word, p.rest = p.rest[:n], p.rest[n:]
	return p.word
}

// accept takes the next word if it equals word, and reports whether it did.
func (p *filterParser) accept(word string) bool {
	if !strings.EqualFold(p.next(), word) {
		return false
	}
	p.word = ""
	return true
}

func (p *filterParser) unexpected() error {
	if p.next() == "" {
		return refuseFilter("The filter is incomplete.")
	}
	return refuseFilter("Unexpected text in the filter: %.60q.", p.next())
}

func refuseFilter(format string, args ...any) error {
	e := errorf(http.StatusBadRequest, CodeInvalidParameter, "$filter", format, args...)
	e.Message += " " + filterHelp
	return e
}

// asked counts the conditions for one tag, by tagname and tagvalue.
type asked map[string]int

// either parses alternatives, separated by or. It returns the highest count of each tag condition.
func (p *filterParser) either() (filter, asked, error) {
	f, tags, err := p.both()
	for err == nil && p.accept("or") {
		var more filter
		var also asked
		a := f
		more, also, err = p.both()
		f = func(of *listed, with *tag) bool { return a(of, with) || more(of, with) }
		for property, n := range also {
			tags[property] = max(tags[property], n)
		}
	}
	return f, tags, err
}

// both parses conditions that are separated by and.
func (p *filterParser) both() (filter, asked, error) {
	tags := asked{}
	f, err := p.part(tags)
	for err == nil && p.accept("and") {
		var more filter
		a := f
		more, err = p.part(tags)
		f = func(of *listed, with *tag) bool { return a(of, with) && more(of, with) }
	}
	if err == nil && (tags["tagname"] > 1 || tags["tagvalue"] > 1) {
		return nil, nil, refuseFilter("A filter can ask for one tag only. Filter by one tag, then search the result for the other.")
	}
	return f, tags, err
}

// filterNestedMax bounds nested parentheses.
const filterNestedMax = 20

// part parses a comparison, a function or a filter in parentheses. It counts tag conditions in
// tags.
func (p *filterParser) part(tags asked) (filter, error) {
	if p.accept("(") {
		if p.inside++; p.inside > filterNestedMax {
			return nil, refuseFilter("Too many nested parentheses in the filter. The limit is %d.", filterNestedMax)
		}
		f, inside, err := p.either()
		p.inside--
		for property, n := range inside {
			tags[property] += n
		}
		if err == nil && !p.accept(")") {
			err = p.unexpected()
		}
		return f, err
	}
	word := strings.ToLower(p.next())
	if word == "" || strings.Contains("(),'", word[:1]) {
		return nil, p.unexpected()
	}
	known := p.next()
	p.word = ""
	if p.accept("(") {
		return p.function(word, known)
	}
	compare, ok := filterable[word]
	if !ok {
		return nil, refuseFilter("Unknown property in the filter: %.60q.", known)
	}
	differs := p.accept("ne")
	switch {
	case differs || p.accept("eq"):
	case p.next() == "":
		return nil, p.unexpected()
	default:
		return nil, refuseFilter("Unknown comparison in the filter: %.60q. Compare %s with eq or ne.", p.next(), known)
	}
	if strings.HasPrefix(word, "tag") {
		if tags[word]++; differs {
			return nil, refuseFilter("Compare %s with eq only.", known)
		}
	}
	value, err := p.text()
	return func(of *listed, with *tag) bool { return compare(of, with, value) != differs }, err
}

// function parses the arguments of substringof('text', property) or startswith(property, 'text').
func (p *filterParser) function(word, known string) (f filter, err error) {
	var property, value string
	switch word {
	case "substringof":
		if value, err = p.text(); err == nil && !p.accept(",") {
			err = p.unexpected()
		}
		property = strings.ToLower(p.next())
	case "startswith":
		property = strings.ToLower(p.next())
		if p.word = ""; !p.accept(",") {
			return nil, p.unexpected()
		}
		value, err = p.text()
	default:
		return nil, refuseFilter("Unknown function in the filter: %.60q.", known)
	}
	if err != nil {
		return nil, err
	}
	if word == "substringof" {
		p.word = ""
	}
	if !p.accept(")") {
		return nil, p.unexpected()
	}
	value = strings.ToLower(value)
	switch word + " " + property {
	case "substringof name":
		return func(of *listed, _ *tag) bool { return strings.Contains(strings.ToLower(of.name), value) }, nil
	case "substringof resourcegroup":
		return func(of *listed, _ *tag) bool { return strings.Contains(strings.ToLower(of.group), value) }, nil
	case "startswith tagname":
		return func(_ *listed, with *tag) bool {
			return with != nil && strings.HasPrefix(strings.ToLower(with.name), value)
		}, nil
	}
	return nil, refuseFilter("The function %s does not support the property %.60q.", known, property)
}

// text parses a text in single quotation marks. A doubled mark stands for one in the text.
func (p *filterParser) text() (string, error) {
	word := p.next()
	if len(word) < 2 || word[0] != '\'' || strings.Count(word, "'")%2 != 0 { // it does not end
		return "", p.unexpected()
	}
	p.word = ""
	return strings.ReplaceAll(word[1:len(word)-1], "''", "'"), nil
}
