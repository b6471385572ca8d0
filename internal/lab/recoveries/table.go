package recoveries

import (
	"fmt"
	"strings"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// Row is one recovery with its verdict.
type Row struct {
	Name     string
	Hardware bool // the lost service ran on hardware
	// Kinds has the refusal, or the doubts and then the notices in their order. A notice has a "+" before it.
	// A keeper and a browser's approval go on only if there is nothing else.
	Kinds string
	// Approve and Step say what synod recovery approve and a single step need: "-" for nothing, a number for that
	// loss, "id" for the verdict's ID, both as in "4+id", or "replace" for a copy. With "refused", nothing helps.
	Approve, Step string
	Lacks         Lacks

	change func(*Scene)
}

// FrontEnd is a caller of the review.
type FrontEnd int

// The front ends.
const (
	Approve FrontEnd = iota // synod recovery approve
	Step                    // synod recovery share submit
	Keeper
	Browser
)

// Lacks says why some front ends do not play a row.
type Lacks map[FrontEnd]string

func none(why string) Lacks { return Lacks{Approve: why, Step: why, Keeper: why, Browser: why} }

var (
	all       = Lacks{}
	noVotes   = Lacks{Keeper: "a keeper has no votes"}
	noState   = Lacks{Keeper: "a keeper does not start without a state"}
	noHost    = Lacks{Keeper: noState[Keeper], Browser: "without a state, it knows no host either"}
	needsCode = Lacks{Keeper: "the set-up of a keeper on hardware needs a policy"}
	unread    = Lacks{Keeper: "a keeper's poll fails without the join policy"}
	ofPerson  = Lacks{Keeper: "the doubt is about the keeper itself"}
	named     = Lacks{Keeper: "nobody names a key to a keeper", Browser: "a named key leads to its single steps, which each other row takes"}
	asWithCCF = Lacks{Step: "without code in its policy, it passes over this refusal, and warns that the operator can read the share"}
	onlyRead  = Lacks{Keeper: "each poll saves an anchor", Browser: "each visit saves an anchor"}
	unheard   = Lacks{Step: "the member has named the key there, so this is the row of other tables", Browser: "its single step names the key"}

	onePolicy = Lacks{Keeper: "the story has no ballots for the change of the join policy, so the keeper stops at that"}
	noBallots = Lacks{Browser: "a browser verifies no ballots, so it asks about each join policy after the one of its first visit"}
	byFork    = Lacks{Keeper: "the fork stops it, and it can accept none"}
	unasked   = Lacks{Keeper: "a keeper goes by the digest of the join policy, which stops it too"}

	repeats = Lacks{Keeper: onePolicy[Keeper], Approve: "it proposes to repeat the ban, which the mock nodes do not take"}

	lifts        = none("no story lifts a ban")
	otherViews   = none("the mock nodes have one view")
	released     = none("this release writes no such state. The tests of released files read it")
	damaged      = none("only a damaged or foreign file has this")
	opened       = none("the service is open then, and needs no share")
	signedBefore = none("the member has signed a succession, which the mock nodes do not take")
	atLaterKey   = none("the member names a later key than that of its first trust file, which no story has")
)

// inCI has the rows that CI plays: each way to a verdict, and each fact that a front end has to save. The other
// rows vary these. The review gets all rows in CI, and the front ends in make long.
var inCI = []string{
	"honest (virtual)", "honest (hardware)", "vouched for another service (virtual)", "no policy (hardware)", "a virtual node (hardware)",
	"banned firmware (hardware)", "old firmware (hardware)", "an own vote for a ban (hardware)", "a ban in the ledger of an old node (hardware)",
	"a ban that the recovered service has undone (hardware)", "other tables, cut (virtual)",
	"an unread join policy (hardware)", "a ban under a dropped key (hardware)", "a ban after the anchor, cut off (hardware)",
	"keys for virtual nodes (hardware)", "cut (virtual)", "a replaced key (virtual)", "other tables (virtual)", "other tables (hardware)", "no state (virtual)",
	"an unrecorded snapshot (hardware)", "a vote without effect (hardware)", "a silent keeper (virtual)", "a copy (hardware)",
	"a vote that has passed (virtual)", "other tables in a copy (virtual)", "a resume (virtual)",
}

// Table returns all rows.
func Table() []Row {
	const virtual, hardware = false, true
	return []Row{
		{"honest", virtual, "", "-", "-", all, func(*Scene) {}},
		{"honest", hardware, "", "-", "-", all, func(*Scene) {}},
		{"honest, twice", virtual, "", "-", "-", all, func(s *Scene) { s.Again() }},
		{"honest, twice", hardware, "", "-", "-", all, func(s *Scene) { s.Again() }},
		{"a state of 0.4.0", hardware, "machine", "id", "id", released, func(s *Scene) { s.JoinPolicy = nil }},
		{"an anchor of 0.3.0", hardware, "", "-", "-", all, func(s *Scene) { s.Seen.Anchor.Tables.Access = "" }},
		{"a named key", virtual, "", "-", "-", named, func(s *Scene) { s.Known.Hosts, s.Known.Named = nil, true }},

		{"another lost service", virtual, "other_service", "refused", "refused", all, func(s *Scene) { s.Previous.ServiceKey = keyX }},
		{"another key's statement", virtual, "other_service", "refused", "refused", all, func(s *Scene) { s.ServiceKey = keyX }},
		{"a circle", virtual, "other_service", "refused", "refused", all, func(s *Scene) { s.Previous.ServiceKey = keyB }},
		{"a resume", virtual, "other_service", "refused", "refused", all, func(s *Scene) { s.Kind = founding.Resume }},
		{"an unknown host", virtual, "unvouched", "refused", "-", all, func(s *Scene) { s.Known.Hosts = nil }},
		{"vouched for another service", virtual, "unvouched", "refused", "-", all, func(s *Scene) { s.payloads = nil; s.vouch(keyX, keyB) }},
		{"vouched only for the second", virtual, "unvouched", "refused", "-", all, func(s *Scene) { s.payloads = nil; s.Again() }},
		{"no policy", hardware, "needs_policy", "refused", "refused", needsCode, func(s *Scene) { s.policy = nil }},
		{"no policy for a move", virtual, "needs_policy", "refused", "refused", asWithCCF, func(s *Scene) { s.guest = &simulated.Guest{} }},
		{"other code", hardware, "evidence", "refused", "refused", all, func(s *Scene) { s.guest.Measurement[0] = 2 }},
		{"other code before", hardware, "evidence", "refused", "refused", all, func(s *Scene) { s.guest.Measurement[0] = 2; s.Again() }},
		{"a virtual node", hardware, "evidence", "refused", "refused", all, func(s *Scene) { s.allowVirtual(); s.guest = nil }},

		{"banned firmware", hardware, "banned", "refused", "refused", onePolicy, func(s *Scene) {
			s.former = admit(goodCode)
			s.JoinPolicy.SNP.TCBVersions[cpuid] = firmware("dc19000000000004")
		}},
		{"a ban that the node reports", hardware, "banned", "refused", "refused", all, func(s *Scene) { s.Previous.NotAdmitted = "chip" }},
		{"a ban in the ledger of an old node", hardware, "banned", "refused", "refused", unasked, func(s *Scene) { s.LedgerPolicy = Ban() }},
		{"a ban that the node reports, without a state", hardware, "no_state machine", "id", "id", noState, func(s *Scene) { s.Previous.NotAdmitted, s.Known.Seen = "chip", nil }},
		{"a backup from before the node's code", hardware, "loss", "4", "4", all, func(s *Scene) { s.Previous.NotAdmitted = "code"; s.cut() }},
		{"an own vote for a ban", hardware, "banned", "refused", "refused", noVotes, func(s *Scene) { s.voteFor(BanProposal) }},
		{"an own vote for a ban, which the node calls rejected", hardware, "banned", "refused", "refused", noVotes, func(s *Scene) {
			s.voteFor(BanProposal)
			s.result = tables.ProposalRejected
		}},
		{"an own vote for a ban that the member has lifted", hardware, "vote", "id", "id", lifts, func(s *Scene) { s.voteFor(BanProposal); s.lifted = []string{goodCode} }},
		{"an own vote to withdraw unknown code", hardware, "vote undecided_ban", "id", "id", noVotes, func(s *Scene) {
			s.voteFor(`{"actions":[{"name":"withdraw_release","args":{"release":"1"}}]}`)
		}},
		{"a ban that the recovered service has undone", hardware, "readmits", "refused", "refused", repeats, func(s *Scene) { s.BanOtherCode(); s.LedgerPolicy = s.former }},
		{"a ban that the recovered service keeps", hardware, "", "-", "-", noBallots, (*Scene).BanOtherCode},
		{"a ban, and a withheld join policy", hardware, "readmits", "refused", "refused", onePolicy, func(s *Scene) { s.BanOtherCode(); s.LedgerPolicy = nil }},
		{"more code behind the same digest", hardware, "join_policy", "id", "id", all, func(s *Scene) { s.LedgerPolicy.SNP.Measurements = []string{goodCode, removedCode} }},
		{"an own vote for a ban, which the node reports", hardware, "banned", "refused", "refused", all, func(s *Scene) { s.voteFor(BanProposal); s.Previous.NotAdmitted = "code" }},
		{"an own vote for new code", hardware, "", "-", "-", all, func(s *Scene) { s.voteFor(strings.Replace(BanProposal, "remove", "add", 1)) }},
		{"old firmware", hardware, "join_policy machine", "id", "id", all, func(s *Scene) {
			s.JoinPolicy.SNP.TCBVersions[cpuid] = firmware("dc19000000000004")
		}},
		{"an unlisted chip", hardware, "join_policy machine", "id", "id", all, func(s *Scene) { s.JoinPolicy.SNP.Chips = []string{"02" + strings.Repeat("0", 14)} }},
		{"an admitted chip", hardware, "", "-", "-", all, func(s *Scene) {
			s.TwinChips = []string{fmt.Sprintf("%x", [64]byte{1})}
			s.JoinPolicy.SNP.Chips, s.LedgerPolicy.SNP.Chips = s.TwinChips, s.TwinChips
		}},
		{"a missing flag", hardware, "join_policy machine", "id", "id", all, func(s *Scene) { s.JoinPolicy.SNP.PlatformFlags = map[string]bool{"alias_check_complete": true} }},
		{"removed code", hardware, "join_policy machine", "id", "id", all, (*Scene).useRemovedCode},
		{"removed code, cut", hardware, "loss machine join_policy machine", "4+id", "4+id", all, func(s *Scene) { s.useRemovedCode(); s.cut() }},
		{"removed code, after keepers' recovery", hardware, "no_state machine", "id", "id", atLaterKey, func(s *Scene) {
			s.Again().guest.Measurement[0] = 1
			s.Known.Key = keyB
		}},
		{"an unread join policy", hardware, "machine", "id", "id", unread, func(s *Scene) { s.Seen.JoinPolicyOutdated = true }},
		{"a ban after keepers' recovery", hardware, "banned", "refused", "refused", atLaterKey, func(s *Scene) {
			s.Again()
			s.Known.Key = keyB
			s.Shows(keyB, Ban())
		}},
		{"a ban without an anchor", hardware, "join_policy no_state machine", "id", "id", onlyRead, func(s *Scene) { s.Seen.Anchor, s.JoinPolicy = nil, Ban() }},
		{"a move without an anchor", hardware, "no_state machine", "id", "id", released, func(s *Scene) { s.Seen.Anchor, s.JoinPolicy = nil, nil }},
		{"a ban under a dropped key", hardware, "banned", "refused", "refused", byFork, func(s *Scene) { s.follow(keyA, keyX); s.Shows(keyX, Ban()) }},
		{"a ban under a dropped key of the record", hardware, "banned", "refused", "refused", signedBefore, func(s *Scene) {
			s.Known.Floors = []recovery.Floor{recovery.NewFloor(keyX, tx(5), "")}
			s.Shows(keyX, Ban())
		}},
		{"a ban since the vote for an unfinished recovery", hardware, "banned", "refused", "refused", atLaterKey, func(s *Scene) {
			first := s.Review()
			approval := testkit.Must(first.Accept(recovery.Consent{}))
			s.Again().Tables = s.Tables
			s.Known.Key, s.Known.Seen[keyB] = keyB, &recovery.Seen{Anchor: first.Recovery.Anchor(), Baseline: *approval.Baseline}
			s.former, s.JoinPolicy = s.JoinPolicy, Ban()
		}},
		{"a ban after the anchor, cut off", hardware, "loss machine", "2+id", "2+id", all, func(s *Scene) { s.readLater(12).JoinPolicy = "x" }},
		{"an older join policy", hardware, "loss machine", "4+id", "4+id", all, func(s *Scene) { s.Tables.JoinPolicy = "x"; s.cut() }},
		{"a newer join policy", hardware, "join_policy", "id", "id", all, func(s *Scene) { s.Tables.JoinPolicy = "x" }},
		{"a newer join policy", virtual, "+join_policy", "-", "-", all, func(s *Scene) { s.Tables.JoinPolicy = "x" }},
		{"keys for virtual nodes", hardware, "virtual_nodes", "id", "id", all, func(s *Scene) { s.Ceiling = false }},
		{"keys for allowed virtual nodes", hardware, "", "-", "-", all, func(s *Scene) { s.allowVirtual(); s.Ceiling = false }},

		{"cut", virtual, "loss", "4", "4", all, (*Scene).cut},
		{"cut, with older tables", hardware, "loss tables", "4+id", "4+id", all, func(s *Scene) { s.Tables.Users = "x"; s.cut() }},
		{"cut after the anchor", virtual, "loss", "2", "2", all, func(s *Scene) { s.Seen.Committed = tx(12) }},
		{"cut by the first of two", virtual, "loss", "4", "4", all, func(s *Scene) { s.cut(); s.Again() }},
		{"cut by keepers' recovery", virtual, "loss", "4", "4", atLaterKey, func(s *Scene) { s.cut(); s.Again(); s.Known.Key = keyB }},
		{"cut by the second of two", virtual, "loss", "1", "1", signedBefore, func(s *Scene) { s.Again(); s.Known.Floors = []recovery.Floor{recovery.NewFloor(keyB, tx(31), "")} }},
		{"a fork at an unknown point", virtual, "fork", "5", "5", signedBefore, func(s *Scene) { s.Known.Floors = []recovery.Floor{recovery.NewFloor(keyX, tx(5), "")} }},
		{"a replaced key", virtual, "fork", "5", "5", all, func(s *Scene) { s.follow(keyA, keyX) }},
		{"a replaced key, whose ledger has grown", virtual, "fork", "5", "5", all, func(s *Scene) { s.follow(keyA, keyX); s.Previous.Last = tx(40) }},
		{"a key replaced twice", virtual, "fork", "10", "10", all, func(s *Scene) {
			s.follow(keyA, keyX)
			s.follow(keyX, keyY)
			s.Previous.Last = tx(40)
		}},
		{"an old view that has grown", virtual, "loss", "6", "6", otherViews, func(s *Scene) {
			s.Seen.Anchor.Committed.View = 4
			s.Seen.Anchor.Views = []synod.TxID{tx(1), {View: 3, SeqNo: 5}, {View: 4, SeqNo: 9}}
			s.Previous.Last = tx(9)
		}},
		{"keys that replace each other", virtual, "fork", "10", "10", damaged, func(s *Scene) { s.follow(keyA, keyX).ReplacedBy = keyA }},
		{"a followed recovery", virtual, "", "-", "-", opened, func(s *Scene) { s.follow(keyA, keyB) }},
		{"a followed fork", virtual, "", "-", "-", opened, func(s *Scene) { s.follow(keyA, keyX).ReplacedBy = keyB }},
		{"other tables", virtual, "+tables", "-", "-", all, func(s *Scene) { s.Tables.Shares = "x" }},
		{"other tables", hardware, "tables", "id", "id", all, func(s *Scene) { s.Tables.Shares = "x" }},
		{"new shares of a secret that descends from the anchor's", hardware, "", "-", "-", all, func(s *Scene) { s.rekey("newer", "seen") }},
		{"new shares of another secret", hardware, "tables", "id", "id", all, func(s *Scene) { s.rekey("forged", "older") }},
		{"other tables, cut", virtual, "loss tables", "4+id", "4+id", all, func(s *Scene) { s.Tables.Users = "x"; s.cut() }},
		{"other tables in a copy", virtual, "copy +tables", "replace", "replace", all, func(s *Scene) { s.Tables.Users = "x"; s.MarkAsCopy() }},
		{"other tables, and an unknown host", virtual, "unvouched", "refused", "-", unheard, func(s *Scene) { s.Tables.Users = "x"; s.Known.Hosts = nil }},
		{"away for a recovery", virtual, "+tables", "-", "-", atLaterKey, (*Scene).stayAway},
		{"away for a recovery", hardware, "tables", "id", "id", atLaterKey, func(s *Scene) { s.stayAway(); s.Known.Earlier = []string{keyA} }},
		{"an anchor of a key that only the node calls earlier", hardware, "no_state machine", "id", "id", atLaterKey, (*Scene).stayAway},
		{"tables changed back", hardware, "tables", "id", "id", all, func(s *Scene) { s.Tables.Members = "x"; s.Again() }},
		{"no state", virtual, "+no_state", "-", "-", noHost, func(s *Scene) { s.Known.Seen = nil }},
		{"no state", hardware, "no_state machine", "id", "id", noState, func(s *Scene) { s.Known.Seen = nil }},
		{"another service's anchor", hardware, "no_state", "id", "id", damaged, func(s *Scene) { s.Seen.Anchor.ServiceKey = keyX }},
		{"an unrecorded snapshot", hardware, "snapshot", "id", "id", all, func(s *Scene) { s.Previous.Snapshot = "x" }},
		{"an unrecorded snapshot", virtual, "snapshot", "id", "id", all, func(s *Scene) { s.Previous.Snapshot = "x" }},
		{"a recorded snapshot", hardware, "", "-", "-", all, func(s *Scene) { s.Previous.Snapshot, s.Previous.SnapshotRecorded = "x", true }},

		{"a vote without effect", hardware, "vote", "id", "id", noVotes, (*Scene).vote},
		{"a vote without effect", virtual, "vote", "id", "id", noVotes, (*Scene).vote},
		{"a rejected vote", virtual, "+unseen_result", "-", "-", noVotes, func(s *Scene) { s.vote(); s.result = tables.ProposalRejected }},
		{"a rejected vote", hardware, "vote", "id", "id", noVotes, func(s *Scene) { s.vote(); s.result = tables.ProposalRejected }},
		{"a vote that has passed", virtual, "+tables +unseen_result", "-", "-", noVotes, (*Scene).voteAndPass},
		{"a vote that has passed", hardware, "tables unseen_result", "id", "id", noVotes, (*Scene).voteAndPass},
		{"a dropped vote among changes", virtual, "vote +tables", "id", "id", noVotes, func(s *Scene) { s.voteAndPass(); s.result = tables.ProposalDropped }},
		{"a lost vote", hardware, "loss tables vote", "4+id", "4+id", noVotes, func(s *Scene) { s.vote(); s.cut(); s.Tables.Users = "x" }},
		{"a dropped vote", hardware, "tables vote", "id", "id", noVotes, func(s *Scene) { s.vote(); s.Tables.Members = "x" }},
		{"a vote that may have passed", hardware, "tables unseen_result", "id", "id", noVotes, func(s *Scene) { s.vote(); s.Tables.Users = "x" }},

		{"a silent keeper", hardware, "silent_keeper", "id", "id", ofPerson, func(s *Scene) { s.hasKeeper = true }},
		{"a silent keeper", virtual, "+silent_keeper", "-", "-", ofPerson, func(s *Scene) { s.hasKeeper = true }},

		{"a copy", hardware, "copy", "replace", "replace", all, (*Scene).MarkAsCopy},
		{"the recovery of a copy", virtual, "copy", "replace", "replace", all, func(s *Scene) { s.MarkAsCopy(); s.Again() }},
		{"a copy that a majority has signed", hardware, "", "-", "-", opened, func(s *Scene) { s.MarkAsCopy(); s.Known.Signed = true }},
		{"a copy's own recovery", hardware, "", "-", "-", atLaterKey, func(s *Scene) {
			s.MarkAsCopy()
			s.Known.Key, s.Known.Seen[keyB] = keyB, &recovery.Seen{Anchor: &founding.Anchor{ServiceKey: keyB, Committed: tx(30), Tables: s.Again().Tables}}
			s.Shows(keyB, s.JoinPolicy)
		}},
	}
}
