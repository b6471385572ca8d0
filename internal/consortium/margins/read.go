package margins

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/printable"
	"synod/internal/base/words"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/store/tables"
)

func memberOf(l govwire.Member) Member {
	name := cmp.Or(displayname.OfJSON(l.Data, l.Certificate), words.ShortID(string(l.ID)))
	return Member{
		Member: tally.Member{ID: l.ID, Name: shownName(name), Active: l.Status == tables.MemberActive, Data: l.Data, HasEncryptionKey: l.EncryptionKey != ""},
		Role:   l.Role, Certificate: l.Certificate,
	}
}

// shownName makes a name, which its member has chosen, safe to print.
func shownName(name string) string { return printable.OneLine(fmt.Sprintf("%.64s", name)) }

// Read asks a node for the state. A node does not say who the founders are, so Read assumes that
// the inactive members are founders only until the service has opened.
func Read(ctx context.Context, read tally.Reader) (State, error) {
	var constitution []byte
	var members []govwire.Member
	var info govwire.Info
	err := read(ctx, govwire.ResourceConstitution, &constitution)
	if err == nil {
		members, err = govwire.ReadMembers(ctx, read)
	}
	if err == nil {
		info, err = govwire.ReadInfo(ctx, read)
	}
	if err == nil && info.Threshold() < 1 {
		err = errors.New("the node does not show the recovery threshold")
	}
	if err != nil {
		return State{}, fmt.Errorf("cannot tell how many lost keys the network survives: %w", err)
	}
	s := State{Threshold: info.Threshold(), Status: info.Status, Rules: rules.Of(string(constitution))}
	s.OneShareChosen = info.Configuration.OneShareChosen
	for _, l := range members {
		m := memberOf(l)
		m.Founder = info.Status == tables.ServiceOpening
		m.mayBeFounder = !m.Founder
		s.Members = append(s.Members, m)
	}
	return s, nil
}

// SetFounders corrects what Read has assumed, for a caller who knows the first members.
func (s *State) SetFounders(founders map[synod.MemberID]bool) {
	for i, m := range s.Members {
		s.Members[i].Founder = founders[m.ID]
		s.Members[i].mayBeFounder = false
	}
}
