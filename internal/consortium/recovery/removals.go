package recovery

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/consortium/majority"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/founding"
	"synod/internal/store/userkeys"
)

// A removal is a Ban of one of these kinds. So it accumulates, is inherited and ends as any other ban does.
const (
	banMember = "member"
	banUser   = "user"
	banRole   = "role"   // Value is a user of the ledger application, and Limit one of holders.Implied
	banPermit = "permit" // see holders.VotedPermits
	banKey    = "key"    // Value is a key whose roles in the ledger application have ended, and Limit its holders.Ending
)

func (b Ban) isRemoval() bool {
	return b.Kind == banMember || b.Kind == banUser || b.Kind == banPermit || b.isOfLedger()
}

func (b Ban) isOfLedger() bool { return b.Kind == banRole || b.Kind == banKey }

func endingOf(key string, number int) Ban {
	return Ban{Kind: banKey, Value: key, Limit: strconv.Itoa(number)}
}

// ending is for a ban of a key.
func (b Ban) ending() int {
	number, _ := strconv.Atoi(b.Limit) // endingOf has written it
	return number
}

// Access is who has had access at a transaction. What the next list of the same history lacks is removed.
type Access struct {
	// Holders is nil if the node has not shown them.
	Holders   *holders.List    `json:"holders,omitempty"`
	Tables    founding.Digests `json:"tables"`
	Statement string           `json:"statement,omitempty"`
	At        synod.TxID       `json:"at"`
}

// IsOf reports whether an anchor has the same holders, by its digests. a may be nil.
func (a *Access) IsOf(anchor *founding.Anchor) bool {
	is := anchor.Tables
	return a != nil && a.Statement == anchor.Statement && a.Tables.Members == is.Members && a.Tables.Users == is.Users && a.Tables.Access == is.Access
}

// precedes reports whether an anchor's history has the transaction. What a restore has never had is not removed.
func (a *Access) precedes(anchor *founding.Anchor) bool {
	var view synod.View
	for _, first := range anchor.Views {
		if first.SeqNo <= a.At.SeqNo {
			view = first.View
		}
	}
	return a.Statement == anchor.Statement || (a.At.SeqNo < anchor.Since && view == a.At.View)
}

// SeeAccess takes the holders that the open service shows.
func (b *Baseline) SeeAccess(w *founding.Watch) {
	was, now := b.Access, &w.Anchor
	if was != nil && was.Statement == now.Statement && was.At.SeqNo > now.Committed.SeqNo {
		return
	}
	next := &Access{Holders: w.Holders, Tables: now.Tables, Statement: now.Statement, At: now.Committed}
	follows := was != nil && was.Holders != nil && w.Holders != nil && was.precedes(now)
	if follows && w.Holders.Withheld {
		next.keepRoles(was)
	}
	if next.Holders != nil && next.Holders.Withheld {
		next.Tables.Access = "unread" // so that the next visit asks again
	}
	if follows {
		removals := removalsBetween(was.Holders, next.Holders)
		b.ban(removals, "")
		b.merge(removals) // a decision may have named a user before, without its key
	}
	if w.Holders != nil {
		b.merge(endedPermits(w.Holders))
	}
	b.Access = next
}

// endedPermits needs no earlier list. So a member also learns of a permit that it has never seen in force.
func endedPermits(list *holders.List) []Ban {
	var ended []Ban
	for _, id := range slices.Sorted(maps.Keys(list.Permits)) {
		if !list.Permits[id] {
			ended = append(ended, Ban{Kind: banPermit, Value: id})
		}
	}
	return ended
}

func removalsBetween(was, now *holders.List) []Ban {
	var removals []Ban
	left := rightsIn(now)
	keysLeft := usersByKey(now)
	for right := range rightsIn(was) {
		if left[right] {
			continue
		}
		key := was.Keys[right.Value]
		if right.Kind == banUser && len(keysLeft[key]) == 0 {
			right.Key = key
		}
		removals = append(removals, right)
	}
	for key, number := range now.Ended {
		if number > was.Ended[key] {
			removals = append(removals, endingOf(key, number))
		}
	}
	slices.SortFunc(removals, compareBans)
	return removals
}

func usersByKey(list *holders.List) map[string][]string {
	users := map[string][]string{}
	for _, user := range list.Users {
		key := list.Keys[user]
		if key != "" {
			users[key] = append(users[key], user)
		}
	}
	return users
}

// keepRoles fills in roles that a node has withheld. They are not removed, and the next whole list shows which are.
func (a *Access) keepRoles(was *Access) {
	list := *a.Holders
	list.Ledger = was.Holders.Ledger
	list.Ended = was.Holders.Ended
	list.Withheld = was.Holders.Withheld || was.Tables.Access != a.Tables.Access
	a.Holders = &list
}

// SeeRoles takes a change of a ledger's user that this device has made itself. It returns the removals that this undoes.
func (b *Baseline) SeeRoles(id string, before, after []string) []Ban {
	b.changeList(func(list *holders.List) {
		list.Ledger = maps.Clone(list.Ledger)
		put(&list.Ledger, id, holders.LedgerUser{Roles: after, Tenant: list.Ledger[id].Tenant})
	})
	kept := holders.Implied(after)
	b.ban(slices.DeleteFunc(rolesOf(id, before), func(role Ban) bool { return slices.Contains(kept, role.Limit) }), "")
	return b.undoneBy(&holders.List{Ledger: map[string]holders.LedgerUser{id: {Roles: after}}})
}

// SeeEnding takes the end of a key in the ledger that this device has caused itself.
func (b *Baseline) SeeEnding(key string) {
	number := 1
	b.changeList(func(list *holders.List) {
		number += list.Ended[key]
		list.Ended = maps.Clone(list.Ended)
		put(&list.Ended, key, number)
	})
	b.ban([]Ban{endingOf(key, number)}, "")
}

// changeList changes a copy of the last list of holders, if there is one.
func (b *Baseline) changeList(change func(*holders.List)) {
	if b.Access == nil || b.Access.Holders == nil {
		return
	}
	access, list := *b.Access, *b.Access.Holders
	change(&list)
	access.Holders = &list
	access.Tables.Access = "changed" // so that the next visit reads the list
	b.Access = &access
}

// SeeDecision takes an action that has passed, and reports whether it removes a member or a user. The action may be
// older than a lift, so it renews no removal.
func (b *Baseline) SeeDecision(a majority.Action) bool {
	kind, removes := strings.CutPrefix(a.Name, "remove_")
	id, _ := a.Args[kind+"_id"].(string)
	if !removes || (kind != banMember && kind != banUser) {
		return false
	}
	b.merge([]Ban{{Kind: kind, Value: id}})
	return true
}

// rightsIn returns the removal that would end each right of some holders.
func rightsIn(list *holders.List) map[Ban]bool {
	rights := map[Ban]bool{}
	for id := range list.Members {
		rights[Ban{Kind: banMember, Value: id}] = true
	}
	for _, id := range list.Users {
		rights[Ban{Kind: banUser, Value: id}] = true
	}
	for id, user := range list.Ledger {
		for _, role := range rolesOf(id, user.Roles) {
			rights[role] = true
		}
	}
	for id, isInForce := range list.Permits {
		if isInForce {
			rights[Ban{Kind: banPermit, Value: id}] = true
		}
	}
	return rights
}

func rolesOf(id string, roles []string) []Ban {
	var bans []Ban
	for _, role := range holders.Implied(roles) {
		bans = append(bans, Ban{Kind: banRole, Value: id, Limit: role})
	}
	return bans
}

// Removals returns those that the member has not lifted.
func (b *Baseline) Removals() []Ban {
	removals := slices.DeleteFunc(slices.Clone(b.Bans), func(ban Ban) bool { return !ban.isRemoval() || ban.isLifted() })
	slices.SortFunc(removals, compareBans)
	return removals
}

// undoneBy returns the removals that some new rights undo. A new role is for one certificate, so its key stays ended.
func (b *Baseline) undoneBy(added *holders.List) []Ban {
	rights := rightsIn(added)
	users := usersByKey(added)
	return slices.DeleteFunc(b.Removals(), func(r Ban) bool { return !rights[r.subject()] && len(users[r.Key]) == 0 })
}

// ReadmittedBy returns the removals that some actions would undo.
func (b *Baseline) ReadmittedBy(actions []majority.Action) []Ban {
	added := &holders.List{Members: map[string]bool{}, Keys: map[string]string{}, Ledger: map[string]holders.LedgerUser{}}
	for _, a := range actions {
		id, _ := a.Args["user_id"].(string)
		text, _ := a.Args["cert"].(string)
		cert, err := identity.ParseCertPEM([]byte(text))
		if err == nil {
			id = string(identity.MemberIDOf(cert.Raw))
			added.Keys[id] = userkeys.KeyID(cert)
		}
		switch a.Name {
		case "set_member":
			added.Members[id] = true
		case "set_user":
			added.Users = append(added.Users, id)
		case "set_ledger_user":
			added.Ledger[wire.SpellUserID(id)] = holders.LedgerUser{Roles: textsIn(a.Args["roles"])}
		}
	}
	return b.undoneBy(added)
}

func textsIn(value any) []string {
	var texts []string
	list, _ := value.([]any)
	for _, each := range list {
		texts = append(texts, fmt.Sprint(each))
	}
	return texts
}

// Return is one member, user or permit that is back, although the member has seen it removed.
type Return struct {
	Removals []Ban
	// Action removes it again.
	Action majority.Action

	user string // the fingerprint of a user's certificate, which may be another one than the member has seen
}

// Returned returns who is back in the open service, as the member saw it last.
func (b *Baseline) Returned() []Return {
	if b.Access == nil || b.Access.Holders == nil {
		return nil
	}
	list := *b.Access.Holders
	if list.Withheld {
		list.Ledger = nil // it may be from before the removal
	}
	return b.returnsIn(&list)
}

func (b *Baseline) returnsIn(list *holders.List) []Return {
	var returns []Return
	index := map[string]int{}
	add := func(removal Ban, user string) {
		r := Return{Removals: []Ban{removal}, user: user}
		i, isKnown := index[r.key()]
		if isKnown {
			returns[i].Removals = append(returns[i].Removals, removal)
			return
		}
		index[r.key()] = len(returns)
		returns = append(returns, r)
	}
	rights := rightsIn(list)
	users := usersByKey(list)
	for _, removal := range b.Removals() {
		// Any user of the ledger may have the key.
		isKeyBack := removal.Kind == banKey && len(list.Ledger) > 0 && list.Ended[removal.Value] < removal.ending()
		if rights[removal.subject()] || isKeyBack {
			add(removal, removal.Value)
		}
		for _, user := range users[removal.Key] {
			if user != removal.Value {
				add(removal, user)
			}
		}
	}
	for i, r := range returns {
		returns[i].Action = b.actionFor(r, list)
	}
	return returns
}

// key names the member or the user. For a user, it is the key of a suspension.
func (r Return) key() string {
	first := r.Removals[0]
	switch first.Kind {
	case banRole, banKey:
		return holders.RolesKey(first.Value)
	case banUser:
		return holders.UserKey(r.user)
	case banPermit:
		return holders.PermitKey(first.Value)
	}
	return first.Name()
}

// actionFor leaves a user only the roles that the member has seen it have. Otherwise a node could get a vote for any role.
func (b *Baseline) actionFor(r Return, list *holders.List) majority.Action {
	first := r.Removals[0]
	switch first.Kind {
	case banMember:
		return *action("remove_member", object{"member_id": first.Value})
	case banUser:
		return *action("remove_user", object{"user_id": r.user})
	case banPermit:
		return *action(holders.EndPermit, object{"id": first.Value})
	case banKey:
		last := slices.MaxFunc(r.Removals, func(x, y Ban) int { return cmp.Compare(x.ending(), y.ending()) })
		return *action("set_ledger_user", object{"user_id": first.Value, "roles": []string{}, "ends_key": first.Value, "ending": last.ending()})
	}
	user := list.Ledger[first.Value]
	var seen holders.LedgerUser
	if b.Access != nil && b.Access.Holders != nil {
		seen = b.Access.Holders.Ledger[first.Value]
	}
	had := slices.Concat(seen.Roles, r.roles()) // a removed role includes the weaker ones, which may have stayed
	roles := holders.Common(holders.Without(user.Roles, r.roles()), had)
	args := object{"user_id": first.Value, "roles": roles}
	tenant := cmp.Or(seen.Tenant, user.Tenant)
	if tenant != "" && len(roles) > 0 {
		args["tenant_id"] = tenant
	}
	return *action("set_ledger_user", args)
}

func (r Return) roles() []string {
	var roles []string
	for _, removal := range r.Removals {
		roles = append(roles, removal.Limit)
	}
	return roles
}

// String says who it is.
func (r Return) String() string {
	first := r.Removals[0]
	switch first.Kind {
	case banRole:
		first.Limit = strings.Join(holders.Without(r.roles(), nil), ", ")
	case banUser:
		first.Value = r.user
	}
	return first.String()
}

// Again has the actions that an approval proposes, and votes for.
type Again struct {
	// Users is one proposal that suspends its users and permits. Proposer is the member who makes it. There is none once the member has done so.
	Users    []majority.Action `json:"users,omitempty"`
	Proposer synod.MemberID    `json:"proposer,omitempty"`
	// Members has one action for each proposal. These follow the opening, before which a service can issue no new shares.
	Members []majority.Action `json:"members,omitempty"`
}

// ErrNotSuspended stops a share. The service would otherwise serve the removed users from its first moment.
var ErrNotSuspended = finding(Returns, "users would return that you have seen removed, and you have not yet proposed to remove them again: approve the recovery first")

// HasRemovals reports whether a review needs Offer.Holders.
func (k *Known) HasRemovals() bool {
	b := k.baseline()
	return len(b.Removals()) > 0
}

// compareRemovals adds a doubt for each who would return.
func (r *review) compareRemovals() {
	list := r.offer.Holders
	if list == nil {
		r.doubtUnlisted()
		return
	}
	if list.Withheld {
		r.doubtWithheld()
	}
	proposer := slices.IndexFunc(r.known.Members, func(m synod.MemberID) bool { return list.Members[string(m)] })
	isOwn := func(id string) bool { return slices.Contains(r.known.Members, synod.MemberID(id)) }
	var users []majority.Action
	for _, back := range r.baseline.returnsIn(list) {
		verb := "would"
		if back.Removals[0].Kind == banKey { // the list does not say which keys the ledger's users have
			verb = "could"
		}
		doubt := finding(Returns, "%s %s return, although you have seen its removal: an approval proposes to remove it again", back, verb)
		doubt.Bans = Names(back.Removals)
		r.doubt(doubt)
		if back.Removals[0].Kind == banMember {
			r.Again.Members = append(r.Again.Members, back.Action)
			continue
		}
		users = append(users, back.Action)
		if proposer >= 0 && !slices.ContainsFunc(list.Proposed[back.key()], isOwn) { // another member could withdraw its own
			r.Again.Proposer = r.known.Members[proposer]
		}
	}
	if r.Again.Proposer != "" {
		r.Again.Users = users
	}
}

// mayBeUndone is for a node that does not list holders. With the tables that the member knows, the node has the holders
// that the member has seen.
func (r *review) mayBeUndone() []Ban {
	if r.Lost != 0 || slices.ContainsFunc(r.Changed, func(g TableGroup) bool { return g.Name != groupJoinPolicy }) {
		return r.baseline.Removals()
	}
	var removals []Ban
	for _, back := range r.baseline.Returned() {
		removals = append(removals, back.Removals...)
	}
	return removals
}

// doubtWithheld is for a member who has not shown its certificate, for example because it signs offline.
func (r *review) doubtWithheld() {
	roles := slices.DeleteFunc(r.mayBeUndone(), func(b Ban) bool { return !b.isOfLedger() })
	if len(roles) > 0 {
		doubt := finding(Returns, "the node shows the ledger's users only to a member's key, so these removals may be undone: %s. "+
			"Approve with your key at hand, or remove these roles again after the opening", List(roles))
		doubt.Bans = Names(roles)
		r.doubt(doubt)
	}
}

// doubtUnlisted is for a node up to 0.6.0, which neither lists holders nor suspends them.
func (r *review) doubtUnlisted() {
	removals := r.mayBeUndone()
	if len(removals) > 0 {
		doubt := finding(Returns, "the node does not show who has access, and would refuse none of those whose removal you have seen: %s. "+
			"Have the operator recover with the present release", List(removals))
		doubt.Bans = Names(removals)
		r.doubt(doubt)
	}
}
