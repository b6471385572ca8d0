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
	"synod/internal/verify/charter"
	"synod/internal/verify/evidence"
	"synod/internal/verify/records"
	"synod/internal/verify/signing"
	"synod/internal/verify/succession"
)

// Checked is the result of Store.Check.
type Checked struct {
	*charter.Result
	// Saved is the charter that was found for the service, or nil.
	Saved *Saved

	key       string
	members   []charter.Own
	responses map[string]evidence.Response
}

// Check is the function Check for a member who may have a saved charter. It uses the one that names the
// member, and whose network has this service's key or address.
//
// The server has reported both, so it can lead a founder to a service that no charter binds. That cannot be
// refused: the same keys may have been used for another network. But each charter that names the member and
// is not used gets a warning, and the server has no say in that.
func (s Store) Check(ctx context.Context, c *client.Client, address string, in charter.Input) (*Checked, error) {
	out := &Checked{key: keyOf(string(c.ServiceCertificate())), members: in.Members}
	in.Responses = map[string]evidence.Response{} // all charters are compared with the same state
	out.responses = in.Responses
	candidates, warnings := s.naming(in.Members)
	own := ownOf(candidates, out.key, plainAddress(address))
	if own != nil {
		candidates = nil
	}
	var err error
	if own != nil && (in.Charter != nil || own.awaits(in.Members)) {
		out.Saved = own
	}
	if in.Charter != nil {
		out.Result, err = Check(ctx, c, in)
		return out, err
	}
	if out.Saved != nil {
		out.Result, err = Check(ctx, c, found(in, own))
		if err != nil || !own.isOfRecovered(out.Result) {
			return out, err
		}
		out.Saved = nil
		candidates = []*Saved{own}
	}
	for _, other := range candidates {
		result, err := Check(ctx, c, found(in, other))
		if err == nil && result.Accepted && len(other.ServiceKeys) == 0 {
			out.Result = result // after --no-wait, nothing may have told the network's key
			out.Verdict += " (" + other.File() + ")"
			out.Warnings = append(out.Warnings, warnings...) // an old charter must not hide a newer one
			return out, nil
		}
		warnings = append(warnings, other.unused(result))
	}
	out.Result, err = Check(ctx, c, in)
	if err != nil {
		return nil, err
	}
	out.Warnings = append(out.Warnings, warnings...)
	return out, nil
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
func (c *Checked) BeginRecords(ctx context.Context, getenv func(string) string, cl *client.Client) error {
	consortium, err := succession.ParseMembers(c.responses[succession.PathMembers].Body)
	if err != nil {
		return err
	}
	for _, m := range c.members {
		member := &records.Member{Getenv: getenv, Client: cl, ID: m.MemberID()}
		_, err := member.Begin(ctx, consortium)
		// Operators sign no successions, and earlier releases take none.
		if reason := signing.ReasonOf(err); err != nil && reason != signing.ReasonNotMember && reason != signing.ReasonUnsupported {
			return err
		}
	}
	return nil
}

func found(in charter.Input, saved *Saved) charter.Input {
	in.Charter = saved.Charter
	in.Found = true
	return in
}

// naming returns the charters that have one of the members, the newest first, and warnings for those that cannot be read.
func (s Store) naming(members []charter.Own) (all []*Saved, warnings []string) {
	entries, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, []string{"your saved charters cannot be read, so none is compared: " + err.Error()}
	}
	for _, entry := range entries {
		dir := filepath.Join(s.dir, entry.Name())
		saved, err := load(dir)
		var parsed *charter.Charter
		if saved != nil {
			parsed, err = charter.Parse(saved.Charter)
		}
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("the charter in %s cannot be read, so it is not compared: %s", dir, err))
		} else if saved != nil && slices.ContainsFunc(members, func(m charter.Own) bool { return parsed.Names(m.MemberID()) }) {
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
		if slices.Contains(saved.ServiceKeys, key) || slices.Contains(saved.Addresses, address) {
			return saved
		}
	}
	return nil
}

// awaits reports whether one of the members is a founder who has not yet activated.
func (s *Saved) awaits(members []charter.Own) bool {
	parsed, err := charter.Parse(s.Charter)
	return err != nil || slices.ContainsFunc(members, func(m charter.Own) bool {
		return parsed.Names(m.MemberID()) && !slices.Contains(s.Activated, m.MemberID())
	})
}

// isOfRecovered reports whether a repeated request has met a recovered service, which it cannot have founded.
// Scripts from before charters do that, and none of them names code.
func (s *Saved) isOfRecovered(result *charter.Result) bool {
	parsed, err := charter.Parse(s.Charter)
	if err != nil || parsed.Code != nil || !s.Repeated {
		return false
	}
	return result.Changes != "" && result.Differs(charter.StagePresent, charter.FieldStatement)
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
