package activation

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/signing"
	"synod/internal/govwire"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Checked is the result of Store.Check.
type Checked struct {
	*charter.Result
	// Saved is the charter that was found for the service, or nil.
	Saved *Saved
	// ActivatedBefore is set if this machine has compared the service with its charter at an earlier activation.
	ActivatedBefore bool

	key       string
	members   []charter.Own
	responses map[string]evidence.Response
}

// Check is the function Check for a member who may have a saved charter. It uses the one that names the
// member, and whose network has this service's key or address.
//
// The server has reported both, so it can lead a founder to a service that no charter binds, or only a weaker
// one. So the member's other charters are compared too.
func (s Store) Check(ctx context.Context, c *client.Client, address string, in charter.Input) (*Checked, error) {
	out := &Checked{key: keyOf(string(c.ServiceCertificate())), members: in.Members}
	in.Responses = map[string]evidence.Response{} // all charters are compared with the same state
	out.responses = in.Responses
	candidates, warnings := s.naming(in.Members)
	address = plainAddress(address)
	own := ownOf(candidates, out.key, address)
	if own != nil && (in.Charter != nil || own.awaits(in.Members)) {
		out.Saved = own
	}
	compare := func(saved *Saved) (*charter.Result, error) {
		if saved == nil {
			return Check(ctx, c, in)
		}
		bySaved := in
		bySaved.Charter = saved.Charter
		return Check(ctx, c, bySaved)
	}
	var err error
	switch {
	case in.Charter != nil:
		out.Result, err = compare(nil)
		return out, err
	case own != nil:
		rivals := slices.DeleteFunc(candidates, func(other *Saved) bool {
			return other == own || !other.awaits(in.Members) || !other.isAt(out.key, address)
		})
		err = out.checkKnown(compare, rivals)
	default:
		err = out.checkUnknown(compare, candidates)
	}
	if err != nil {
		return nil, err
	}
	out.Warnings = append(out.Warnings, warnings...)
	return out, nil
}

// comparison compares the service with a saved charter, or with none.
type comparison func(*Saved) (*charter.Result, error)

// checkKnown is for a service that the server has reported for one of the founder's networks. rivals are
// the charters of older networks, for which it has reported the same key or address.
func (c *Checked) checkKnown(compare comparison, rivals []*Saved) (err error) {
	var warnings []string
	c.ActivatedBefore = c.Saved == nil
	c.Result, err = compare(c.Saved)
	if err != nil {
		return err
	}
	if !c.Accepted {
		if c.Saved != nil && c.Differs(charter.StageFounding) && slices.Index(c.Saved.ServiceKeys, c.key) != 0 {
			c.Hint += ". If you know that the charter's network is gone, and that this is a new one at its address, pass the new one's charter in --charter, or --charter none"
		}
		return nil
	}
	if c.ActivatedBefore {
		c.Verdict = "you have activated in this service before, so the service is not compared with its charter again"
	}
	for _, rival := range rivals {
		result, err := compare(rival)
		if err == nil && result.Accepted {
			continue
		}
		// An honest server uses an address again, but never a key.
		if rival.namesCode() || slices.Contains(rival.ServiceKeys, c.key) {
			return c.enforce(compare, rival)
		}
		warnings = append(warnings, rival.unused(result))
	}
	c.Warnings = append(c.Warnings, warnings...)
	return nil
}

// checkUnknown is for a service that the server has reported for none of the founder's networks. It may
// still be one that waits for the founder, so the newest such network's charter decides.
func (c *Checked) checkUnknown(compare comparison, candidates []*Saved) (err error) {
	for _, other := range candidates {
		isAnothers := slices.Contains(other.OtherKeys, c.key)
		if !other.awaits(c.members) || isAnothers || (other.Refused && !other.namesCode()) {
			continue
		}
		err = c.enforce(compare, other)
		if err == nil && c.Accepted && len(other.ServiceKeys) > 0 {
			c.Saved = nil // its own network has another key, and still needs the charter
		}
		return err
	}
	var warnings []string
	for _, other := range candidates {
		result, _ := compare(other) // the comparison below reports a node that fails
		warnings = append(warnings, other.unused(result))
	}
	c.Result, err = compare(nil)
	if err == nil {
		c.Warnings = append(c.Warnings, warnings...)
	}
	return err
}

// enforce lets a charter decide although the founder may mean another network.
func (c *Checked) enforce(compare comparison, saved *Saved) (err error) {
	c.Saved = saved
	c.Result, err = compare(saved)
	if err == nil && !c.Accepted {
		c.Hint = "if you mean another network than " + printable.OneLine(saved.Network) +
			", run synod member activate with its charter in --charter, or with --charter none. Otherwise: " + c.Hint
	}
	return err
}

// Activated records that the members have activated. They vote on all later changes, so the
// charter no longer binds them, for example when they activate again with a new encryption key.
func (c *Checked) Activated() error {
	if c.Saved == nil {
		return nil
	}
	c.Saved.Addresses = nil
	c.Saved.ServiceKeys = []string{c.key}
	for _, m := range c.members {
		c.Saved.Activated = with(c.Saved.Activated, m.MemberID())
	}
	return c.Saved.Write()
}

// BeginRecords starts each member's record of the consortium, with the members that were checked.
func (c *Checked) BeginRecords(ctx context.Context, dir state.Dir, cl *client.Client) error {
	listed, err := govwire.ParseMembers(c.responses[govwire.PathMembers].Body)
	if err != nil {
		return err
	}
	for i, m := range listed {
		// The service could call founders awaited, so that the others would be a majority.
		if slices.Contains(c.Founders, m.ID) {
			listed[i].Status = tables.MemberActive
		}
	}
	consortium, err := succession.MembersOf(listed)
	if err != nil {
		return err
	}
	for _, m := range c.members {
		member := &records.Member{State: dir, Client: cl, ID: m.MemberID()}
		_, err := member.Begin(ctx, consortium)
		// Operators sign no successions, and CCF's nodes take none.
		if reason := signing.ReasonOf(err); err != nil && reason != signing.ReasonNotMember && reason != signing.ReasonUnsupported {
			return err
		}
	}
	return nil
}

// naming returns the charters that have one of the members, the newest first, and warnings for those that cannot be read.
func (s Store) naming(members []charter.Own) (all []*Saved, warnings []string) {
	all, warnings = s.all()
	return slices.DeleteFunc(all, func(saved *Saved) bool {
		parsed, err := charter.Parse(saved.Charter)
		return err == nil && !slices.ContainsFunc(members, func(m charter.Own) bool { return parsed.Names(m.MemberID()) })
	}), warnings
}

// all is naming for any member.
func (s Store) all() (all []*Saved, warnings []string) {
	entries, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, []string{"your saved charters cannot be read, so none is compared: " + err.Error()}
	}
	for _, entry := range entries {
		dir := filepath.Join(s.dir, entry.Name())
		saved, err := load(dir)
		if saved != nil {
			_, err = charter.Parse(saved.Charter)
		}
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("the charter in %s cannot be read, so it is not compared: %s", dir, err))
		} else if saved != nil {
			all = append(all, saved)
		}
	}
	slices.SortStableFunc(all, func(a, b *Saved) int { return b.Created.Compare(a.Created) })
	return all, warnings
}

// ownOf returns the charter of a service, or nil. It is the newest one, because servers use addresses again,
// and a hostile one can pass off a founder's older network as the new one.
func ownOf(all []*Saved, key, address string) *Saved {
	for _, saved := range all {
		if saved.isAt(key, address) {
			return saved
		}
	}
	return nil
}

// namesCode reports whether the charter names code. Its founder does not trust the server, so no word of the server excuses it.
func (s *Saved) namesCode() bool {
	parsed, err := charter.Parse(s.Charter)
	return err != nil || parsed.Code != nil
}

// awaits reports whether one of the members is a founder who has not yet activated.
func (s *Saved) awaits(members []charter.Own) bool {
	parsed, err := charter.Parse(s.Charter)
	return err != nil || slices.ContainsFunc(members, func(m charter.Own) bool {
		return parsed.Names(m.MemberID()) && !slices.Contains(s.Activated, m.MemberID())
	})
}

// unused returns the warning for a charter that does not bind the service. result may be nil.
func (s *Saved) unused(result *charter.Result) string {
	text := fmt.Sprintf("you have created the network %s, but this service is not known to be that one, so its charter is not enforced", s.Network)
	if result != nil && len(result.Differences) > 0 {
		var fields []string
		for _, d := range result.Differences {
			fields = with(fields, d.Field)
		}
		text += ". They differ in: " + strings.Join(fields, ", ")
	}
	return printable.OneLine(text + ". If you meant that network, run synod charter check " + s.File() + " before you send any data")
}
