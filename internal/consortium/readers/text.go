package readers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/printable"
)

const (
	// nameMax and sentenceMax bound text from a service, in characters.
	nameMax     = 64
	sentenceMax = 500
	// listedMax is how many names a sentence lists, and how many sets of shares a section does.
	listedMax = 10
)

// Section is a part of an answer for people.
type Section struct {
	Topic Topic    `json:"topic"`
	Title string   `json:"title"`
	Lines []string `json:"lines"`
}

// Topic names a Section.
type Topic string

// The topics.
const (
	TopicShares   Topic = "shares"
	TopicOperator Topic = "operator"
	TopicKeys     Topic = "keys"
	TopicBasis    Topic = "basis"
)

// Text returns the question and the sections with these topics, or all sections, for a terminal.
func (a *Answer) Text(topics ...Topic) string {
	var text strings.Builder
	text.WriteString(Question + "\n")
	for _, s := range a.Sections {
		if len(topics) > 0 && !slices.Contains(topics, s.Topic) {
			continue
		}
		text.WriteString("  " + s.Title + "\n")
		for _, line := range s.Lines {
			text.WriteString("    " + line + "\n")
		}
	}
	return text.String()
}

// Summary returns the answer in a few sentences: the titles of the sections on shares and on the operator.
func (a *Answer) Summary() string {
	summary := a.Sections[0].Title + " " + a.Sections[1].Title
	if !a.Complete && len(a.Keys) > 0 { // sealed files, for one, show only in the history
		summary += " The history was not read completely, so others may be able to read too."
	}
	return summary
}

// LowerThresholdStillOpens reports whether members have raised the threshold without a new ledger secret.
func (a *Answer) LowerThresholdStillOpens() bool {
	var newest Shares
	for _, s := range a.Shares {
		if s.When == Now && s.IssuedAt >= newest.IssuedAt {
			newest = s
		}
	}
	return slices.ContainsFunc(a.Shares, func(s Shares) bool { return s.When == Now && s.Threshold < newest.Threshold })
}

func (a *Answer) sections(r *Record) []Section {
	operator := Section{TopicOperator, a.Operator.summary(), []string{}}
	if slices.ContainsFunc(slices.Collect(maps.Values(r.Members)), member.isHost) {
		operator.Lines = append(operator.Lines,
			"Members have added hosts for seats, so the operator stands for each of these hosts.",
			"A ledger cannot show whether a host and a member are one organisation. If so, that host also has the member's shares.")
	}
	for _, reason := range a.Operator.Reasons {
		operator.Lines = append(operator.Lines, reason.Text)
	}
	for _, why := range r.Doubts[:min(len(r.Doubts), doubtsMax)] {
		operator.Lines = append(operator.Lines, "The answer is incomplete, because "+strings.TrimSuffix(cut(why, sentenceMax), ".")+".")
	}
	all := []Section{{TopicShares, a.firstTitle(r), a.sharesLines()}, operator}
	if len(a.Keys) == 0 && a.UpTo.IsZero() {
		return all // nothing was read
	}
	return append(all,
		Section{TopicKeys, "Encryption keys (SHA-256)", a.keyLines()},
		Section{TopicBasis, "What this rests on", a.basis()})
}

func (a *Answer) sharesSummary() (text string, oneSuffices bool) {
	fewest := 0
	for _, s := range a.Shares {
		if s.When != Earlier && (fewest == 0 || len(s.Groups[0]) < fewest) {
			fewest = len(s.Groups[0])
		}
	}
	switch {
	case fewest == 0 && a.Complete:
		return "No group has enough recovery shares to open all private data.", false
	case fewest == 0:
		return "It is unknown who can open the private data.", false
	case fewest == 1:
		return "One party alone can open the private data, with a copy of the ledger.", true
	}
	text = fmt.Sprintf("%d parties together can open the private data, with a copy of the ledger.", fewest)
	if a.OneParty == Yes {
		text += a.earlierForOneParty()
	}
	text += a.earlierForSeveral(fewest)
	if a.OneParty == Unknown {
		text += " It is unknown whether fewer can, with earlier shares."
	}
	return text, false
}

// earlierForSeveral names the most data that earlier shares open for several parties, but fewer than today's need.
func (a *Answer) earlierForSeveral(today int) string {
	var last synod.SeqNo
	parties := 0
	for _, s := range a.Shares {
		size := len(s.Groups[0])
		if size < today && (s.OpensUpTo > last || s.OpensUpTo == last && size < parties) {
			last = s.OpensUpTo
			parties = size
		}
	}
	if parties < 2 {
		return ""
	}
	return fmt.Sprintf(" %d parties together can open earlier data, up to transaction %d.", parties, last)
}

// earlierForOneParty names the most data that an earlier share opens alone, and its holders.
func (a *Answer) earlierForOneParty() string {
	var last synod.SeqNo
	var holders []string
	for _, s := range a.Shares {
		if len(s.Groups[0]) > 1 || s.OpensUpTo < last {
			continue
		}
		if s.OpensUpTo > last {
			last = s.OpensUpTo
			holders = nil
		}
		for _, p := range s.Parties {
			if p.weight(s.Threshold) == s.Threshold && !slices.Contains(holders, p.Name) {
				holders = append(holders, p.Name)
			}
		}
	}
	return fmt.Sprintf(" One party alone can open earlier data, up to transaction %d. A share for that was given to %s.", last, list(holders))
}

// sharesLines puts the smallest groups first, so that a long history cannot push them out of sight.
func (a *Answer) sharesLines() []string {
	sets := slices.Clone(a.Shares)
	order := []When{Now, OnceActive, Earlier}
	slices.SortStableFunc(sets, func(x, y Shares) int {
		return cmp.Or(cmp.Compare(slices.Index(order, x.When), slices.Index(order, y.When)), cmp.Compare(len(x.Groups[0]), len(y.Groups[0])))
	})
	several := len(sets) > 1 && sets[1].When == Now
	lines := []string{}
	count := map[When]int{}
	for _, s := range sets {
		count[s.When]++
		switch {
		case count[s.When] > listedMax:
		case s.When == Earlier:
			lines = append(lines, fmt.Sprintf("Data up to transaction %d: %s.", s.OpensUpTo, s.who()))
		case s.When == OnceActive:
			lines = append(lines, fmt.Sprintf("All data, once the service is open and all members are active: %s.", s.who()))
		case several:
			lines = append(lines, fmt.Sprintf("All data, with the shares of transaction %d: %s.", s.IssuedAt, s.who()))
		default:
			lines = append(lines, fmt.Sprintf("All data: %s.", s.who()))
		}
	}
	if len(lines) < len(sets) {
		lines = append(lines, fmt.Sprintf("The JSON output has further sets of shares (%d). None of them needs fewer parties.", len(sets)-len(lines)))
	}
	if several {
		lines = append(lines, "Earlier shares open new data too, until members pass the action trigger_ledger_rekey.")
	}
	return lines
}

// who describes all groups that can combine the shares, without listing them.
func (s Shares) who() string {
	var alone, others, weighted []string
	total := 0
	for _, p := range slices.SortedStableFunc(slices.Values(s.Parties), func(x, y Party) int { return cmp.Compare(y.Shares, x.Shares) }) {
		if p.weight(s.Threshold) == s.Threshold {
			alone = append(alone, p.Name)
			continue
		}
		others = append(others, p.Name)
		weighted = append(weighted, fmt.Sprintf("%s has %d", p.Name, p.Shares))
		total += p.Shares
	}
	var choices []string
	if len(alone) == 1 {
		choices = append(choices, alone[0]+" alone")
	} else if len(alone) > 1 {
		choices = append(choices, "any one of "+list(alone))
	}
	switch {
	case total < s.Threshold:
	case total == s.Threshold:
		choices = append(choices, list(others)+" together")
	case total == len(others):
		choices = append(choices, fmt.Sprintf("any %d of %s", s.Threshold, list(others)))
	default:
		choices = append(choices, fmt.Sprintf("any parties with %d shares together, where %s", s.Threshold, list(weighted)))
	}
	return strings.Join(choices, "; or ")
}

func (o Operator) summary() string {
	if o.Now == o.Ever {
		return map[Verdict]string{
			Yes:         "The operator can read the private data.",
			Unknown:     "It is unknown whether the operator can read the private data, or ever could.",
			WithMembers: "By the ledger's record, the operator can read the private data only together with members.",
			No:          "By the ledger's record, the operator cannot read the private data, and never could.",
		}[o.Now]
	}
	past := map[Verdict]string{
		Yes:         fmt.Sprintf("The operator can read the private data up to transaction %d.", o.UpTo),
		Unknown:     "It is unknown whether the operator could read earlier private data.",
		WithMembers: "The operator can read earlier private data together with members.",
	}
	present := map[Verdict]string{
		Unknown:     "It is unknown whether it can read later data.",
		WithMembers: "By the ledger's record, it can read new data only together with members.",
		No:          "By the ledger's record, it cannot read new data.",
	}
	return past[o.Ever] + " " + present[o.Now]
}

func (a *Answer) keyLines() []string {
	lines := []string{}
	for _, key := range a.Keys {
		line := key.Fingerprint + "  " + key.Name
		if key.Until > 0 {
			line += fmt.Sprintf(", earlier key, from transaction %d to %d", key.From, key.Until)
		} else if key.From > 1 {
			line += fmt.Sprintf(", since transaction %d", key.From)
		}
		lines = append(lines, line)
	}
	return lines
}

func (a *Answer) basis() []string {
	upTo := ""
	if !a.UpTo.IsZero() {
		upTo = ", up to transaction " + a.UpTo.String()
	}
	source := map[Source]string{
		FromLedger: "This is read from the ledger's files" + upTo + ". Later transactions can open the same data to others.",
		FromNode:   "This is reported by a node" + upTo + ", and not verified. synod ledger verify --governance checks it in a copy of the ledger.",
		FromServer: "This is reported by the operator's servers" + upTo + ", and not verified. synod identity audit checks it with a fingerprint that you trust.",
	}
	return []string{
		source[a.Source],
		"A ledger cannot show who has the private half of a key. For each key above, a member must confirm that it is its own:",
		"openssl pkey -pubin -in NAME_enc_pubk.pem -outform DER | openssl sha256",
		"It assumes valid evidence, and code and constitutions that keep secrets. synod identity verify compares them with your policy.",
		"The application decides what its callers read. Whoever can pass a proposal can change all of this.",
		"Public tables, and the entries of a public ledger, are not encrypted.",
	}
}

// list joins names as a sentence does.
func list(names []string) string {
	last := len(names) - 1
	switch {
	case last <= 0:
		return strings.Join(names, "")
	case last > listedMax:
		return fmt.Sprintf("%s and %d others", strings.Join(names[:listedMax], ", "), len(names)-listedMax)
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// cut returns one printable line of at most limit characters.
func cut(text string, limit int) string {
	return printable.OneLine(fmt.Sprintf("%.*s", limit, text))
}
