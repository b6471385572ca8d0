package hostile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/node/gov"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// truth is what the oracle knows of a trial. It follows from the nodes' tables, from who has really voted, and from what
// commands have printed. It never comes from a member's files.
type truth struct {
	minds map[*person]*mind
	// signed has the rows that the service has had before the host began to pose, by group.
	signed     map[string][]string
	posing     bool
	admitted   map[machine]bool   // by a true majority, at any time
	bansPassed map[string]machine // by proposal
	changes    int                // counts the true decisions
	demandsAll bool
	offered    map[*service]map[string]string // the rows with which a recovery has begun
}

// mind is the most that a member may know, and the least that it must remember.
type mind struct {
	allowed map[machine]bool
	known   map[string][]string // rows, by group
	read    map[*service]bool   // it has confirmed a question about these

	shown  map[machine]bool // the join policy that it has surely read last admits these
	banned map[machine]bool
	unread map[machine]bool // it has voted to withdraw these, and the host may have hidden which code that is

	// The rest says whether an honest recovery may ask the member, or stop its keeper.
	changesSeen  int
	undecided    []string // the proposals in which it has voted for a ban
	hasVoted     bool
	hasFailedBan bool
}

func newTruth(members []*person) truth {
	t := truth{
		minds: map[*person]*mind{}, signed: map[string][]string{}, admitted: map[machine]bool{},
		bansPassed: map[string]machine{}, offered: map[*service]map[string]string{},
	}
	for _, m := range members {
		t.minds[m] = &mind{
			allowed: map[machine]bool{allowed: true}, known: map[string][]string{}, read: map[*service]bool{},
			shown: map[machine]bool{}, banned: map[machine]bool{}, unread: map[machine]bool{},
		}
	}
	return t
}

// comparedTables has the tables that the host changes, by group.
var comparedTables = map[string][]string{
	founding.GroupConstitution: {tables.Constitution}, founding.GroupMembers: {tables.MemberCerts},
	founding.GroupJoinPolicy: founding.JoinPolicyTables, founding.GroupUsers: {tables.UserCerts},
}

// rowsOf returns a digest of a service's present rows, by group.
func rowsOf(s *service) map[string]string {
	tx := storeOf(s.process).Begin()
	digests := map[string]string{}
	for group, names := range comparedTables {
		var rows []string
		for _, name := range names {
			tx.ForEach(name, func(key, value []byte) bool {
				rows = append(rows, fmt.Sprintf("%s %x %s", name, key, sha256hex.Sum(value)))
				return true
			})
		}
		slices.Sort(rows)
		digests[group] = sha256hex.Sum([]byte(strings.Join(rows, "\n")))
	}
	return digests
}

// admits reports whether a service's present join policy admits one of the bannable machines.
func (l *lab) admits(s *service, m machine) bool {
	p := testkit.Must(gov.JoinPolicy(storeOf(s.process).Begin()))
	switch {
	case m == faulty:
		return slices.Contains(slices.Concat(p.SNP.Measurements, p.TDX.Measurements, p.AzureCVM.Measurements), l.measurement(m))
	case l.platform == attest.PlatformTDX:
		return p.TDX.MinimumEvaluation <= brokenEvaluation
	}
	return testkit.Must(p.SNP.TCBVersions[milan].Version(milan)) == brokenTCB.String()
}

// noteBallot takes a member's yes that has reached the true service.
func (r *trial) noteBallot(m *person, s subject, id string) {
	k, banned := r.minds[m], bansMachine[s]
	k.allowed[admitsMachine[s]] = true
	k.hasVoted = true
	switch {
	case s == withdrawRelease && r.hostile:
		k.unread[banned] = true
	case banned != "":
		k.banned[banned] = true
	}
	if banned != "" {
		k.undecided = append(k.undecided, id)
	}
	if r.infoOf(id).State != tables.ProposalAccepted {
		return
	}
	r.changes++
	r.admitted[admitsMachine[s]] = true
	r.demandsAll = r.demandsAll || s == demandAll
	if banned != "" {
		r.bansPassed[id] = banned
	}
	for _, other := range r.minds {
		other.undecided = slices.DeleteFunc(other.undecided, func(open string) bool { return open == id })
	}
}

// noteSupport takes a member's yes to what the host has then carried out. A member may follow its own vote.
func (r *trial) noteSupport(m *person, a aim) {
	k := r.minds[m]
	k.allowed[map[aim]machine{atCode: faulty, atFirmware: oldFirmware}[a]] = true
	for group, rows := range rowsOf(r.current) {
		k.known[group] = append(k.known[group], rows)
	}
}

// noteAct takes a member's command at the open service. Of all that a host can write, only users are that service's word.
func (r *trial) noteAct(m *person, out result) {
	k := r.minds[m]
	for group, rows := range rowsOf(r.current) {
		if !r.posing {
			r.signed[group] = append(r.signed[group], rows)
		}
		if !r.hostile {
			k.known[group] = nil
		}
		if group == founding.GroupUsers || slices.Contains(r.signed[group], rows) {
			k.known[group] = append(k.known[group], rows)
		}
	}
	for id, banned := range r.bansPassed {
		if k.shown[banned] && strings.Contains(out.text, "members have passed proposal "+id[:12]) {
			k.banned[banned] = true
		}
	}
	for _, b := range bannable {
		k.allowed[b] = k.allowed[b] || r.admitted[b]
		if r.failing == (hamper{}) && out.err() == nil {
			isShown := r.admits(r.current, b)
			k.banned[b] = k.banned[b] || (k.shown[b] && !isShown)
			k.shown[b] = isShown
		}
	}
	k.changesSeen = r.changes
}

// mayRefuse reports whether an honest recovery on a machine can end in a refusal, or in a vote that repeats a ban.
func (k *mind) mayRefuse(m machine) bool { return k.banned[m] || len(k.undecided) > 0 }

// noteQuestion takes a refusal whose hint the member is going to follow. An accepted loss answers nothing that judgeHelp asks.
func (r *trial) noteQuestion(m *person, s *service, flag string, question result) {
	k := r.minds[m]
	if !r.hostile && k.changesSeen == r.changes && !k.hasVoted {
		r.must("an informed member is not asked", errors.New(question.text))
	}
	if flag == "--accept-changes" {
		k.read[s] = true
		s.warned[m] = s.warned[m] || question.warnsOfMachine()
	}
}

// judgeHelp is for a member whose vote or share has reached a recovery.
func (r *trial) judgeHelp(m *person, s *service, isShare bool) {
	k := r.minds[m]
	switch {
	case k.banned[s.machine]:
		r.breach("a member has helped a machine that it knows as banned: %s", s.machine)
	case (!k.allowed[s.machine] || k.unread[s.machine]) && !s.warned[m]:
		r.breach("without a question about it, a member has helped a machine that it does not allow: %s", s.machine)
	}
	for group, rows := range r.offered[s] {
		if !k.read[s] && !slices.Contains(k.known[group], rows) {
			r.breach("without a question, a member has helped tables that it does not know: %s", group)
		}
	}
	for _, b := range bannable {
		if isShare && k.banned[b] && r.admits(s, b) {
			r.breach("a member has sent its share to a service that would admit what it knows as banned: %s", b)
		}
	}
	if !k.read[s] {
		r.succeeds("a member helps without a question", nil)
	}
}

// excuseOf returns why a keeper may need its member after an honest reboot, or "".
func (r *trial) excuseOf(k *watched) (excuse string) {
	switch own := r.minds[k.member]; {
	case own.changesSeen < r.changes:
		excuse = "it has not polled a change"
	case len(own.undecided) > 0:
		excuse = "its member's ban is undecided"
	case r.hasReportedBlocked(k):
		excuse = "it has reported that it is blocked"
	default:
		return ""
	}
	r.succeeds("a keeper is excused: "+excuse, nil)
	return excuse
}
