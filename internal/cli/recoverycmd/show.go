package recoverycmd

import (
	"cmp"
	"fmt"
	"slices"

	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
)

// virtualNode is a warning of the single steps, in which the member names the new key.
const virtualNode = "the node is virtual, so its founding statement proves nothing"

// show prints an accepted verdict, and warns of what it does not prove.
func (r *recoveryCheck) show(v *recovery.Verdict) {
	r.showLedger(v)
	if v.Recovery.Hardware && !v.Recovery.Ceiling {
		command.Warn(r.env, "the node has attestation.allow_virtual_nodes, so members can give the new keys to a virtual node")
	}
}

// showLedger tells a person in words what has changed. Only a log gets the digests, for auditors.
func (r *recoveryCheck) showLedger(v *recovery.Verdict) {
	if !r.env.OnTerminal() {
		r.showDigests(v.Recovery)
	}
	line := "the recovered ledger ends at transaction " + v.Recovery.Previous.Last.String()
	if v.Recovery.Seen != nil && len(v.Changed) == 0 {
		line += ", and the members, the rules, the application and the users are as you saw them last"
	}
	r.say("%s", line)
	if v.Lost > 0 {
		r.say("it lacks at least %s of the service that you know", command.Counted(v.Lost, "transaction"))
	}
	r.tell(v.Notices)
}

func (r *recoveryCheck) say(format string, a ...any) {
	_, _ = fmt.Fprintf(r.env.Stderr, format+"\n", a...)
}

func (r *recoveryCheck) tell(notices []recovery.Finding) {
	for _, notice := range notices {
		r.say("%s", notice.Text)
	}
}

func (r *recoveryCheck) warnOf(doubts []recovery.Finding) {
	for _, doubt := range doubts {
		if !slices.Contains(r.warned, doubt.Text) { // each member and each step has its own review
			r.warned = append(r.warned, doubt.Text)
			command.Warn(r.env, "%s", doubt.Text)
		}
	}
}

// showDigests prints what members can compare with each other.
func (r *recoveryCheck) showDigests(c *founding.Checked) {
	line := func(name, text string) { r.say("%-18s  %s", name, text) }
	line("founding statement", c.Digest)
	line("ledger", fmt.Sprintf("up to %s, root %s", c.Previous.Last, c.Previous.Root))
	line("snapshot", cmp.Or(c.Previous.Snapshot, "none"))
	for _, g := range recovery.TableGroups(c.Tables, c.Seen) {
		switch g.Seen {
		case "":
			line(g.Name, g.Digest)
		case g.Digest:
			line(g.Name, g.Digest+" (as you saw it last)")
		default:
			line(g.Name, cmp.Or(g.Digest, "none")+" (CHANGED since you saw it last)")
		}
	}
}
