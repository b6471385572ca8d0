package margins

import (
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

// Concerns reports whether actions may change the members or the recovery threshold.
func Concerns(actions []tables.ProposedAction) bool {
	return slices.ContainsFunc(actions, func(a tables.ProposedAction) bool {
		switch a.Name {
		case "set_member", "remove_member", "set_member_data", "set_recovery_threshold":
			return true
		case "set_service_configuration":
			return argumentsOf(a).threshold() > 0
		}
		return false
	})
}

// arguments are those of an action. A struct would also match names in another case, which the
// constitution ignores, so a proposer could show voters false margins.
type arguments map[string]json.RawMessage

func argumentsOf(a tables.ProposedAction) arguments { return decoded[arguments](a.Args) }

// decoded returns the zero value for JSON of another type. The constitution refuses such an argument.
func decoded[T any](text json.RawMessage) (value T) {
	if json.Unmarshal(text, &value) != nil {
		var zero T
		return zero
	}
	return value
}

func (a arguments) text(name string) string { return decoded[string](a[name]) }

// threshold reads a float, because 2.0 is an integer in JavaScript.
func (a arguments) threshold() int {
	return int(min(max(decoded[float64](a["recovery_threshold"]), 0), ThresholdMax+1))
}

// change is the state right after a proposal.
type change struct {
	State

	added   map[synod.MemberID]bool // by set_member
	unread  bool                    // the certificate of a new member cannot be read
	refusal string                  // why the first action fails, or ""

	addsHolder bool // a member gets its first share when it activates
	chosen     bool // an action sets the threshold
}

// apply follows constitutions/default/actions.js. It goes on after a refusal.
func (s State) apply(actions []tables.ProposedAction) change {
	c := change{State: s, added: map[synod.MemberID]bool{}}
	c.Members = slices.Clone(s.Members)
	next := s.Rules // the old constitution carries out the whole proposal
	for _, action := range actions {
		args := argumentsOf(action)
		switch action.Name {
		case "set_member":
			c.setMember(args)
		case "remove_member":
			c.removeMember(args.text("member_id"))
		case "set_member_data":
			if i := c.index(args.text("member_id")); i >= 0 {
				c.Members[i].Data = args["member_data"]
			}
		case "set_recovery_threshold", "set_service_configuration":
			c.setThreshold(args.threshold())
		case "set_constitution":
			next = rules.Of(args.text("constitution"))
		}
	}
	c.Rules = next
	return c
}

func (s State) index(id string) int {
	return slices.IndexFunc(s.Members, func(m Member) bool { return string(m.ID) == id })
}

func (c *change) setMember(args arguments) {
	ders := identity.CertsDER([]byte(args.text("cert")))
	if len(ders) == 0 {
		c.unread = true
		return
	}
	m := memberOf(govwire.Member{
		ID: identity.MemberIDOf(ders[0]), Data: args["member_data"], Certificate: args.text("cert"),
		EncryptionKey: args.text("encryption_pub_key"), Role: tables.RecoveryRole(args.text("recovery_role")),
	})
	var was Member
	if old := c.index(args.text("replaces")); old >= 0 && c.Rules.ReplacesKeys {
		was = c.Members[old]
		m.Active = was.Active
		m.Founder = was.Founder
	}
	c.added[m.ID] = true
	i := c.index(string(m.ID))
	if i < 0 {
		c.Members = append(c.Members, m)
	} else {
		was = c.Members[i]
		m.Founder = was.Founder && !was.Active
		m.Active = was.Active && c.Rules.KeepsVoters
		c.Members[i] = m
	}
	if c.Rules.RaisesThreshold {
		c.followHolder(was, m)
	}
}

// followHolder fits the threshold to a member who has been set.
func (c *change) followHolder(was, is Member) {
	left := c.count(Member.isParticipant)
	switch {
	case is.isParticipant() && !was.Active && c.Status == tables.ServiceOpen: // also if it was admitted before
		c.addsHolder = true
	case was.isParticipant() == is.isParticipant():
	case was.isParticipant():
		if c.refusal == "" && c.Threshold > max(left, 1) {
			c.refusal = fmt.Sprintf("A recovery needs %d shares, but without the share of %s only %d would be left. "+
				"Lower the recovery threshold to %d first.", c.Threshold, is.Name, left, majority(left))
		}
	case !is.Active:
		c.addsHolder = true
	case !c.chosen:
		c.State = c.withFittingThreshold()
	}
}

func (c *change) removeMember(id string) {
	i := c.index(id)
	if i < 0 {
		return
	}
	gone := c.Members[i]
	c.Members = slices.Delete(c.Members, i, i+1)
	most := c.highestThreshold()
	if c.refusal != "" || !gone.holdsShare() || c.Threshold <= most {
		return
	}
	if most == 0 {
		c.refusal = fmt.Sprintf("%s holds the last recovery share. First add another member with an encryption key, and let it join.", gone.Name)
		return
	}
	c.refusal = fmt.Sprintf("A recovery needs %d shares, but without %s only %d would be left. "+
		"Lower the recovery threshold to %d before the removal, or first let a new member join.", c.Threshold, gone.Name, most, majority(most))
}

func (c *change) setThreshold(threshold int) {
	c.chosen = c.chosen || threshold > 0
	if threshold == 0 || threshold == c.Threshold {
		return
	}
	c.Threshold = threshold
	most := c.highestThreshold()
	if c.refusal == "" && c.Status == tables.ServiceOpen && threshold > most {
		c.refusal = fmt.Sprintf("The recovery threshold cannot be %d: the active members have shares for at most %d. "+
			"Choose a lower one, or raise it when more members are active.", threshold, most)
	}
}

// withActive returns the state in which some more members are active.
func (s State) withActive(activates func(Member) bool) State {
	s.Members = slices.Clone(s.Members)
	for i, m := range s.Members {
		s.Members[i].Active = m.Active || activates(m)
	}
	return s
}
