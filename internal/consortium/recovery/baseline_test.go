package recovery

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

// changed returns a join policy after some actions, each as its name and its arguments.
func changed(p *attest.Policy, lines ...string) *attest.Policy {
	return policyAfter(p, voteOf("p", lines...).Changes)
}

func voteOf(id string, lines ...string) Vote {
	var actions []string
	for _, line := range lines {
		name, args, _ := strings.Cut(line, " ")
		actions = append(actions, fmt.Sprintf(`{"name":%q,"args":%s}`, name, args))
	}
	return *VoteFor(id, []byte(`{"actions":[`+strings.Join(actions, ",")+`]}`), nil)
}

const chipA, chipB, chipC = "0a00000000000000", "0b00000000000000", "0c00000000000000"

func chips(ids ...string) string {
	return `set_snp_chips {"chip_ids":["` + strings.Join(ids, `","`) + `"]}`
}

func tcb(version string) string {
	return `set_snp_minimum_tcb_version_hex {"cpuid":"00a00f11","tcb_version":"` + version + `"}`
}

func wide() *attest.Policy {
	return changed(nil,
		`add_snp_measurement {"measurement":"aa"}`, `add_snp_host_data {"host_data":"bb"}`, tcb("db18000000000004"),
		`add_snp_uvm_endorsement {"did":"d","feed":"f","svn":"2"}`, `add_tdx_measurement {"measurement":"cc"}`, `add_tdx_host_data {"host_data":"dd"}`,
		`set_tdx_minimum_tcb_evaluation {"number":17}`, `set_tdx_grace_period {"tcb_date":"2026-01-01","until":"2026-06-01"}`,
		`add_azure_cvm_measurement {"measurement":"ee"}`, `add_azure_cvm_host_data {"host_data":"ff"}`)
}

// narrowings has each way to take something out of wide, with the name of its ban.
var narrowings = map[string]string{
	`remove_snp_measurement {"measurement":"AA"}`:                         "aa",
	`remove_snp_host_data {"host_data":"bb"}`:                             "bb",
	`remove_tdx_measurement {"measurement":"cc"}`:                         "cc",
	`remove_tdx_host_data {"host_data":"dd"}`:                             "dd",
	`remove_azure_cvm_measurement {"measurement":"ee"}`:                   "ee",
	`remove_azure_cvm_host_data {"host_data":"ff"}`:                       "ff",
	`remove_snp_uvm_endorsement {"did":"d","feed":"f"}`:                   "d:f",
	`add_snp_uvm_endorsement {"did":"d","feed":"f","svn":"10"}`:           "d:f:10",
	`remove_snp_minimum_tcb_version {"cpuid":"00a00f11"}`:                 "00a00f11",
	tcb("db19000000000004"):                                               "00a00f11:db19000000000004",
	chips(chipA):                                                          "other-chips",
	`set_snp_platform_flags {"flags":{"smt_enabled":false}}`:              "smt_enabled:false",
	`set_tdx_minimum_tcb_evaluation {"number":18}`:                        "tdx_evaluation:18",
	`remove_tdx_grace_period null`:                                        "tdx_grace_period:2026-01-01",
	`set_tdx_grace_period {"tcb_date":"2026-02-01","until":"2027-01-01"}`: "tdx_grace_period:2026-01-01",
}

func begun(p *attest.Policy) *Baseline {
	b := &Baseline{}
	b.See(p, "first")
	b.Begin(founding.Digests{JoinPolicy: "first"})
	return b
}

func wantBans(t *testing.T, when string, got []Ban, want ...string) {
	t.Helper()
	if !slices.Equal(Names(got), want) {
		t.Errorf("%s: got the bans %q, want %q", when, Names(got), want)
	}
}

func TestEachNarrowingIsABanUntilItIsLifted(t *testing.T) {
	for line, name := range narrowings {
		voted, seen := begun(wide()), begun(wide())
		voted.Vote(voteOf("p", line))
		seen.See(changed(wide(), line), "second")
		wantBans(t, line+", carried out", seen.Contradicted(nil))
		wantBans(t, line+", while the proposal is open", voted.Contradicted([]string{"p"}))
		for _, b := range []*Baseline{voted, seen} {
			b.See(wide(), "first")
			b.Accept(founding.Digests{JoinPolicy: "first"}, wide())
			wantBans(t, line+", undone", b.Contradicted(nil), name)
			repeated, _ := enforce(b.InForce(), wide())
			wantBans(t, line+", repeated", admittedBy(b.InForce(), repeated))

			older := *b
			testkit.NoError(t, Lift(name, b))
			b.AddBans(older)
			wantBans(t, line+", lifted", b.InForce())
			b.Vote(voteOf("q", line))
			wantBans(t, line+", renewed", b.InForce(), name)
		}
	}
}

func TestWiderJoinPolicyBansAndAllowsNothing(t *testing.T) {
	for line := range narrowings {
		b := begun(changed(wide(), line))
		b.See(wide(), "second")
		b.Vote(voteOf("p", `add_snp_measurement {"measurement":"11"}`))
		b.Begin(founding.Digests{JoinPolicy: "second"})
		if len(bansBetween(wide(), b.Allowed)) == 0 || b.Rules.JoinPolicy != "first" || len(b.Bans) > 0 {
			t.Errorf("%s: got %+v, want no change", line, b)
		}
	}
}

func TestChipsAreLiftedOneByOne(t *testing.T) {
	b := begun(wide())
	b.See(changed(wide(), chips(chipA)), "a")
	vote := voteOf("p", chips(chipA, chipB, chipC))
	wantBans(t, "the vote", b.Readmits(vote), chipB, chipC)
	testkit.NoError(t, Lift(strings.ToUpper(chipB), b))
	wantBans(t, "after one lift", b.Readmits(vote), chipC)

	b.See(changed(wide(), chips(chipA, chipB)), "ab")
	wantBans(t, "with the lifted chip", b.Contradicted(nil))
	b.See(changed(wide(), chips(chipA)), "a")
	wantBans(t, "after its removal", b.Readmits(voteOf("q", chips(chipA, chipB))), chipB)
}

func TestLiftInACopyLeavesTheOriginalsBan(t *testing.T) {
	original := begun(wide())
	original.Vote(voteOf("p", `remove_snp_measurement {"measurement":"aa"}`))
	var rehearsal Baseline
	rehearsal.Inherit("original", *original)
	testkit.NoError(t, Lift("aa", &rehearsal))
	known := Known{Key: "original", Seen: map[string]*Seen{"original": {Baseline: *original}, "copy": {Baseline: rehearsal}}}
	b := known.baseline()
	wantBans(t, "with the copy as an invented ancestor", b.InForce(), "aa")
	if Lift("ab", original) == nil {
		t.Error("a mistyped name is lifted")
	}
}

// A host that poses as the open service shows any join policies, in any number.
func TestNoSequenceOfJoinPoliciesEndsABan(t *testing.T) {
	var all []majority.Action
	for line := range narrowings {
		all = append(all, voteOf("p", line).Changes...)
	}
	slices.SortFunc(all, func(a, b majority.Action) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	for seed := range uint64(20) {
		dice := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // a seed must repeat
		b := begun(wide())
		for step := range 40 {
			before := b.InForce()
			b.See(policyAfter(wide(), slices.DeleteFunc(slices.Clone(all), func(majority.Action) bool { return dice.IntN(8) > 0 })), fmt.Sprint(step))
			if dice.IntN(4) == 0 {
				next := &Baseline{}
				next.Inherit(fmt.Sprint(step), *b)
				next.Rewind()
				b = next
			}
			isGone := func(ban Ban) bool { return !slices.ContainsFunc(b.InForce(), ban.isSame) }
			if slices.ContainsFunc(before, isGone) {
				t.Fatalf("seed %d, step %d: got %q after %q", seed, step, Names(b.InForce()), Names(before))
			}
		}
	}
}

func TestStoredPoliciesBecomeBans(t *testing.T) {
	stored := Stored{
		FormerPolicies: []*attest.Policy{wide(), changed(wide(), `remove_snp_host_data {"host_data":"bb"}`)},
		JoinPolicy:     changed(wide(), `remove_snp_measurement {"measurement":"aa"}`), JoinPolicyDigest: "j",
	}
	anchor := &founding.Anchor{Hardware: true, Tables: founding.Digests{Members: "m", JoinPolicy: "j"}}
	b := stored.Baseline(anchor, []Vote{voteOf("p", `remove_tdx_host_data {"host_data":"dd"}`)})
	wantBans(t, "the migration", b.InForce(), "aa", "dd")
	if b.Allowed != stored.JoinPolicy || b.Lags(anchor.Tables) || b.Rules.Members != "m" {
		t.Errorf("got %+v, want the stored join policy and the anchor's rules", b)
	}
}
