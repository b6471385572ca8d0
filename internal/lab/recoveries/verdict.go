package recoveries

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/internal/consortium/recovery"
)

// phrases tell the kinds from what a front end says to its member, which is all that a command or a keeper shows.
var phrases = map[recovery.Kind]string{
	recovery.OtherService: `no recovery leads from the key`,
	recovery.NeedsPolicy:  `must prove its code`,
	recovery.Evidence:     `the recovery that made the key`,
	recovery.Unvouched:    `no host that you trust has signed|(waits|waiting) for (a|the) host`,
	recovery.Loss:         `the ledger that ends at \S+ lacks`,
	recovery.Fork:         `lacks the later key`,
	recovery.Tables:       `since (your last visit|the last state).* changed|last verified the service: [^j]`,
	recovery.JoinPolicy:   `the join policy has changed since|admits more than you have allowed|last verified the service: join policy`,
	recovery.Banned:       `members have banned this machine`,
	recovery.Readmits:     `would admit what you know as banned|nothing shows that your bans hold`,
	recovery.UndecidedBan: `could not read which code that is`,
	recovery.Machine:      `have never allowed this machine|could not read the lost service's|shorter ledger has another join policy`,
	recovery.OwnVote:      `does not show that it has passed`,
	recovery.UnseenResult: `have not seen its result|the node says that it has`,
	recovery.Copy:         `is a copy, so it does not replace`,
	recovery.NoState:      `you have not seen the lost service|has no record of its rules`,
	recovery.Snapshot:     `a snapshot that the ledger does not record`,
	recovery.VirtualNodes: `but the policy allows no virtual nodes`,
	recovery.SilentKeeper: `a keeper that does not report`,
}

// CheckKinds fails a test unless a front end has named exactly the wanted kinds, which have spaces between them.
func CheckKinds(t *testing.T, said, want string) {
	t.Helper()
	var got []string
	for kind, phrase := range phrases {
		if regexp.MustCompile(phrase).MatchString(said) {
			got = append(got, string(kind))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Compact(slices.Sorted(strings.FieldsSeq(strings.ReplaceAll(want, "+", ""))))) {
		t.Errorf("got the kinds %q, want %q. The front end has said:\n%s", got, want, said)
	}
}

// StepKinds returns the kinds for a single step. The member has named the new key there, so no host has to vouch.
func (r Row) StepKinds() string {
	if r.Kinds == string(recovery.Unvouched) {
		return ""
	}
	return r.Kinds
}

// Stops returns the kinds without the notices.
func (r Row) Stops() string {
	stops, _, _ := strings.Cut(r.Kinds, "+")
	return strings.TrimSpace(stops)
}
