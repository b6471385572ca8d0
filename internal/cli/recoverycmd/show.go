package recoverycmd

import (
	"cmp"
	"fmt"

	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
)

// show prints an accepted verdict, and warns of what it does not prove.
func (r *recoveryCheck) show(v *recovery.Verdict, warnings []recovery.Finding) {
	r.showDigests(v.Recovery)
	r.warnOf(warnings)
	if v.MachineUnchecked {
		command.Warn(r.env, "this machine has not saved the lost service's join policy, so only your policy file says which firmware and chips may get your share")
	}
	switch {
	case !v.Recovery.Hardware:
		command.Warn(r.env, "the node is virtual, so its founding statement proves nothing")
	case !v.Recovery.Ceiling:
		command.Warn(r.env, "the node has attestation.allow_virtual_nodes, so members can give the new keys to a virtual node")
	}
}

func (r *recoveryCheck) warnOf(doubts []recovery.Finding) {
	for _, doubt := range doubts {
		command.Warn(r.env, "%s", doubt.Text)
	}
}

// showDigests prints what members can compare with each other. Standard output stays as scripts know it.
func (r *recoveryCheck) showDigests(c *founding.Checked) {
	line := func(name, text string) { _, _ = fmt.Fprintf(r.env.Stderr, "%-18s  %s\n", name, text) }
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
