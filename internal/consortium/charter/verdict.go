package charter

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

// Err returns nil if the result is accepted, and otherwise an error that names each difference.
func (r *Result) Err() error {
	if r.Accepted {
		return nil
	}
	lines := []string{r.Verdict + ":"}
	for _, d := range r.Differences {
		lines = append(lines, d.String())
	}
	return hint.Add(errors.New(strings.Join(lines, "\n  ")), r.Hint)
}

// Differs reports whether a stage has found a difference, in one of some fields or in any.
func (r *Result) Differs(stage Stage, fields ...string) bool {
	return slices.ContainsFunc(r.Differences, func(d Difference) bool {
		return d.Stage == stage && (len(fields) == 0 || slices.Contains(fields, d.Field))
	})
}

func (c *check) conclude() {
	r := &c.result
	switch {
	case r.Differs(StageFounding):
		r.Verdict = "the service was not founded as the charter says"
		r.Hint = "do not activate with any tool, and send this service no data. Tell the other founders, and have it founded again"
		if c.charter.Operator != nil && r.Differs(StageFounding, FieldConstitution) {
			r.Hint += ". The constitution also depends on the server's release and its settings for Entra: see docs/govern/charter.md"
		}
	case r.Differs(StageOwn):
		r.Verdict = "the service does not have your keys"
		r.Hint = "do not activate with any tool: whoever holds the service's key for you would get your recovery share. Have the service founded again, or ask members to propose you again"
	case c.charter == nil:
		r.Accepted = true
		r.Verdict = "the other members, the rules and the code are not compared, because you have no file from the founders"
	case len(r.Differences) == 0:
		r.Accepted = true
		r.Verdict = "the service matches the charter" + c.proof()
		if c.excused {
			r.Verdict = "apart from the warning, " + r.Verdict
		}
	case c.first == nil && c.charter.Code != nil && r.Differs(StagePresent, FieldCode):
		r.Verdict = "the service runs code that the charter does not allow"
		r.Hint = "do not activate. If the other members confirm an upgrade, write the charter again with a policy that has the new code"
	default:
		c.concludeChanges()
	}
}

// concludeChanges is for a service whose differences can all come from members' votes.
func (c *check) concludeChanges() {
	r := &c.result
	// A difference of code names only the first value that is not allowed, so the whole join policy counts.
	joinPolicy := c.in.Responses[govwire.PathJoinPolicy].Body
	r.Changes = sha256hex.Sum(fmt.Appendf(nil, "%s %q %q", c.key, r.Differences, joinPolicy))
	r.Verdict = "the service was founded as the charter says, but has changed since"
	if c.first == nil {
		r.Verdict = "the service does not show that it was founded as the charter says"
	} else if c.excused {
		r.Verdict = "apart from the warning, " + r.Verdict
	}
	if c.in.AcceptChanges != r.Changes {
		r.Hint = "ask the other founders, not the operator, whether they have decided each of these, and whether their service has the key " + c.key
		return
	}
	r.Accepted = true
	r.Verdict += "; you have accepted the differences"
}

func (c *check) proof() string {
	if c.result.Hardware {
		return ", as hardware proves"
	}
	return ", as reported by the service: this can be verified only on hardware, with code that the charter lists"
}

func (c *check) activeFounders() (count int) {
	for _, founder := range c.charter.Members {
		m := c.state.member(founder.ID())
		if m != nil && m.Status == tables.MemberActive {
			count++
		}
	}
	return count
}
