package recovery

import (
	"cmp"
	"slices"
	"strings"
)

// Add takes from the member's baseline of the same key in another file. isLater says that the other file has seen a
// later state. A baseline that has rules keeps them, with its machines.
func (b *Baseline) Add(other Baseline, isLater bool) {
	b.AddBans(other)
	b.Access = cmp.Or(b.Access, other.Access)
	switch {
	case other.Shown == nil:
	case isLater || !b.IsKnown():
		b.See(other.Shown, other.ShownDigest)
	default:
		since := Baseline{Allowed: other.Shown}
		since.AddLaterBans(*b)
		b.AddBans(since)
	}
	if b.hasRules() || !other.hasRules() {
		return
	}
	b.Begin(other.Rules)
	b.Allowed = cmp.Or(other.Allowed, b.Allowed)
	b.Voted = slices.Concat(b.Voted, other.Voted)
	if b.Keys == nil {
		b.Keys = other.Keys
	}
}

// AddLaterBans bans what this baseline allows, and the join policy that another has seen later does not.
// The other's own bans lack what it has never seen allowed.
func (b *Baseline) AddLaterBans(later Baseline) {
	if b.Allowed != nil && later.Shown != nil {
		b.AddBans(Baseline{Bans: bansBetween(b.Allowed, later.Shown)})
	}
}

// Impose is AddBans for an import, which drops no ban. So it also renews those that this baseline has lifted:
// nothing shows whether the member has voted for them again since.
func (b *Baseline) Impose(other Baseline) {
	b.AddBans(other)
	for i, ban := range b.Bans {
		if ban.isLifted() && other.forbids(ban) {
			b.Bans[i].Turn++
		}
	}
}

// TakeLifts takes the lifts of another baseline, except those that would end a ban in one of a device's baselines.
func (b *Baseline) TakeLifts(other Baseline, device []Baseline) {
	b.merge(slices.DeleteFunc(slices.Clone(other.Bans), func(ban Ban) bool {
		isHeld := slices.ContainsFunc(device, func(own Baseline) bool { return own.forbids(ban) })
		return !ban.isLifted() || isHeld || ban.Kind == banRecovery // each device has that ban, without storing it
	}))
}

// forbids reports whether a ban is in force, or is of a chip that a ban of other chips covers.
func (b *Baseline) forbids(ban Ban) bool {
	isSame := func(own Ban) bool { return own.isSame(ban) && !own.isLifted() }
	covers := func(own Ban) bool {
		return ban.Kind == banChip && own.Kind == banOtherChips && !strings.Contains(own.Limit, ban.Value)
	}
	return slices.ContainsFunc(b.Bans, isSame) || slices.ContainsFunc(b.InForce(), covers)
}
