package margins

import (
	"strconv"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
)

var operatorData = []byte(`{"is_operator":true}`)

// Founding describes a managed network once its founders are active. holders of them have an encryption key.
// constitution is the text with which it starts.
func Founding(founders, holders int, constitution string) Report {
	s := State{Threshold: Fitting(holders), Rules: rules.Of(constitution)}
	for i := range founders {
		s.Members = append(s.Members, Member{Member: tally.Member{Active: true, HasEncryptionKey: i < holders}})
	}
	s.Members = append(s.Members, Member{Member: tally.Member{Active: true, Data: operatorData, HasEncryptionKey: holders == 0}})
	return s.Report(nil)
}

// Invited describes the margins if members who have no keys yet join one after the other, each with
// the threshold that fits.
func (s State) Invited(names []string, withShare bool) Report {
	c := s.apply(nil)
	for i, name := range names {
		id := synod.MemberID("invited " + strconv.Itoa(i))
		c.added[id] = true
		c.Members = append(c.Members, Member{Member: tally.Member{ID: id, Name: shownName(name), HasEncryptionKey: withShare}})
		if withShare && !s.Rules.RaisesThreshold {
			c.Threshold = max(c.Threshold, c.Fit(nil))
		}
		c.Members[len(c.Members)-1].Active = true
		if withShare && s.Rules.RaisesThreshold {
			c.State = c.withFittingThreshold()
		}
	}
	return s.reportOn(c)
}
