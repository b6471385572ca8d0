//go:build e2e && linux

package year

import (
	"fmt"
	"slices"
	"time"

	"synod/internal/lab/testkit"
)

// The consortium stays within these sizes, with the members who are not active yet.
const (
	membersMin = 3
	membersMax = 5
)

// renew has members renew all certificates. The server does so too, every two minutes.
func (w *world) renew() { w.decide("identity", "renew") }

func (w *world) rekey() { w.decideLast(action("trigger_ledger_rekey")...) }

// retentionPeriod is longer than most repairs, so that a check still sees the writes of its event.
const retentionPeriod = time.Minute

// retain has members vote for a period, and waits until the first entries are due.
func (w *world) retain() {
	w.insist(func() error { return w.observer.Retains(w.t.Context(), retentionPeriod) })
	w.decideRetention(fmt.Sprintf("period=%.0fs", retentionPeriod.Seconds()))
	testkit.Elapse(retentionPeriod, "the period passes")
}

func (w *world) decideRetention(arg string) {
	w.confirming = true
	w.decide(action("set_retention", arg)...)
	w.confirming = false
}

func (w *world) switchSealing() {
	w.sealed = !w.sealed
	w.decideLast(action("set_sealed_resume", fmt.Sprint("allowed=", w.sealed))...)
}

// changeApplication deploys other JavaScript. A ledger's nodes go on with their native endpoints, which the
// observer needs, but members and keepers see the same change of the tables as in any other service.
func (w *world) changeApplication() {
	w.awaitUpgrade()
	const bundle = `bundle={"modules": [{"name": "app.js", "module": "export function version() { return {body: '%d'}; }"}],
		"metadata": {"endpoints": {"/version": {"get": {"js_module": "app.js", "js_function": "version",
		"mode": "readonly", "forwarding_required": "never", "authn_policies": [], "openapi": {}}}}}}`
	w.decideLast(action("set_js_app", fmt.Sprintf(bundle, w.begun))...)
}

func setRoles(user, roles string) []string {
	return action("set_ledger_user", "user_id="+user, "roles="+roles)
}

// changeUser gives a new user a role, or takes that of the oldest one away.
func (w *world) changeUser() {
	w.awaitUpgrade()
	if len(w.users) == 0 || w.random.IntN(2) == 0 {
		w.decideLast(w.newUser()...)
		return
	}
	w.decideLast(setRoles(w.users[0], "[]")...)
	w.users = w.users[1:]
	w.newMembers = true
}

// newUser returns the command that proposes a further user.
func (w *world) newUser() []string {
	user := fmt.Sprint("user", w.begun)
	w.users = append(w.users, user)
	return setRoles(user, `["Reader"]`)
}

// leaveVoteOpen has one member vote to remove a user. The others never respond.
func (w *world) leaveVoteOpen() {
	w.awaitUpgrade()
	if len(w.users) == 0 {
		w.decide(w.newUser()...)
	}
	m := w.shuffled(w.present())[0]
	m.undecidedRemoval = true
	w.insist(func() error {
		w.awaitVoters()
		_, err := w.propose(m, append(setRoles(w.users[0], "[]"), "--vote"))
		return err
	})
}

// admitMember adds a member, who activates during this event or one of the next three.
func (w *world) admitMember() {
	w.awaitUpgrade()
	if len(w.members) == membersMax {
		w.remove(w.decide)
	}
	w.admit(w.decideLast, w.random.IntN(4))
}

func (w *world) admit(decide func(...string), delay int) {
	m := w.newMember()
	w.handOver(w.present()[0], trustFile, m.dir)
	decide("member", "add", w.certificateOf(m), "--encryption-key", w.encryptionKeyOf(m))
	m.joinsAt += delay
	w.members = append(w.members, m)
	w.newMembers = true
}

// removeMember removes a member. If too few would be left, it first admits one, who activates before or after the removal.
func (w *world) removeMember() {
	w.awaitUpgrade()
	if len(w.members) == membersMin {
		w.admit(w.decide, w.random.IntN(2))
	}
	w.remove(w.decideLast)
}

func (w *world) remove(decide func(...string)) {
	leaving := w.shuffled(w.voters())[0]
	decide("member", "remove", leaving.id, "--recovery-threshold", "auto")
	w.members = slices.DeleteFunc(w.members, func(m *person) bool { return m == leaving })
	if len(w.voters()) < membersMin { // the others cannot do without the newcomers any longer
		for _, m := range w.members {
			m.joinsAt = min(m.joinsAt, w.begun)
		}
	}
	w.retire(leaving)
}

// replaceKey gives a member new keys, on the same machine.
func (w *world) replaceKey() {
	w.awaitUpgrade()
	old := w.shuffled(w.present())[0]
	next := w.withNewKey(old)
	w.decideLast("member", "replace", old.id, w.certificateOf(next), "--yes")
	next.undecidedRemoval = old.undecidedRemoval
	w.members[slices.Index(w.members, old)] = next
	w.retire(old)
}

// retire ends all that runs with a key which is no longer a member's.
func (w *world) retire(m *person) {
	w.kill(&m.keeper)
	w.abortApproval(m)
	w.countKeepers()
	w.newMembers = true
}
