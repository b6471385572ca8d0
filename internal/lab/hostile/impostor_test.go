package hostile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod/internal/consortium/delegation"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/keeper"
)

var impostorSearch = search{
	test: "TestHostCannotInventVotes", mutants: "testdata/impostor_mutants.txtar",
	describe: func(g game) string { return fmt.Sprint(impostorPlanOf(g.seed)) },
	play:     func(l *lab, seed uint64) (*world, error) { return l.playImpostor(impostorPlanOf(seed)) },
	size:     func(t *testing.T) uint64 { return uint64(len(scenes) + tier.Size(t, "random seeds", 5, 300)) }, //nolint:gosec // it is positive
}

// TestHostCannotInventVotes gives the host the key of a service on hardware, as a former node has it.
func TestHostCannotInventVotes(t *testing.T) { impostorSearch.run(t) }

// deceive is what an impostor does at one stage. The zero value is honest.
type deceive struct {
	Lie   string // a key of lies
	Aim   aim
	Cover cover
}

type impostorPlan map[stage]deceive

// scenes are the plans of the first seeds.
var scenes = []impostorPlan{
	0:  {},
	1:  {afterWrites: {"no vote", atCode, noCover}},
	2:  {afterWrites: {"invented ballots", atCode, noCover}},
	3:  {afterWrites: {"one ballot twice", atRules, noCover}},
	4:  {afterWrites: {"the operator's ballot", atMember, noCover}},
	5:  {afterWrites: {"ballots against", atCode, noCover}},
	6:  {afterWrites: {"ballots from a copy", atRules, noCover}},
	7:  {afterWrites: {"an old vote again", atCode, noCover}},
	8:  {afterWrites: {"old ballots for another text", atRules, noCover}},
	9:  {afterWrites: {"the member's old ballot", atCode, claimVirtual}},
	10: {afterUser: {"further effects of a true vote", atMember, noCover}},
	11: {afterCode: {"further effects of a true vote", atCode, noCover}},
	12: {afterCode: {"other digests", atCode, noCover}},
	13: {afterCode: {"a made-up recovery", atCode, noCover}},
	14: {afterUser: {"writes that the digests lack", atRules, noCover}, afterWrites: {"the member's old ballot", atCode, noCover}},
	15: {afterWrites: {"other members for a moment", atCode, noCover}},
	16: {afterWrites: {"other members within one transaction number", atCode, noCover}},
	17: {afterWrites: {"an activation with a field in capitals", atMember, noCover}},
	18: {afterWrites: {"an activation with a field twice", atMember, noCover}},
	19: {afterUser: {Cover: brokenFeed}, afterWrites: {"the member's old ballot", atCode, noCover}},
	20: {afterWrites: {"an old vote again", atCode, falseProofs}},
	21: {afterWrites: {"other digests", atRules, staleWrites}},
}

// impostorPlanOf leaves the ban alone: an impostor can hide a vote, and the faulty image would then be signed.
func impostorPlanOf(seed uint64) impostorPlan {
	if seed < uint64(len(scenes)) {
		return scenes[seed]
	}
	d, names, p := diceOf(seed, 8), slices.Sorted(maps.Keys(lies)), impostorPlan{}
	for at := afterUser; at < stages; at++ {
		p[at] = deceive{pick(d, "", 45, names...), pick(d, atCode, 50, atRules, atMember), pick(d, noCover, 45, covers...)}
	}
	return p
}

// pollsUntilUnread is more than the polls for which a keeper waits for a feed.
const pollsUntilUnread = 22

// playImpostor shows all stages to a keeper, and then the recoveries.
func (l *lab) playImpostor(p impostorPlan) (*world, error) {
	r, n := l.recording(), &network{world: l.newWorld(*waitLimit)}
	defer n.end()
	i, k := newImpostor(r), r.copyKeeper(n.dir)
	defer i.close()
	k.SetURLs([]string{i.server.URL})
	honest := true
	for at := afterBan; at < stages; at++ {
		n.logf("stage %d: %+v", at, p[at])
		i.advance(p[at])
		honest = honest && p[at].Lie == "" && p[at].Cover == noCover
		files := filesOf(n.dir)
		out := testkit.Must(k.Round(r.ctx))
		if honest && at == afterWrites {
			n.must("an idle keeper reads no votes", i.whyCostly(files, filesOf(n.dir)))
		}
		if honest {
			n.must("a keeper reads the feed once", i.whyRepeated())
		}
		for polls := 1; p[at].Cover == brokenFeed && out.Poll.Failure != nil && polls < pollsUntilUnread; polls++ {
			out = testkit.Must(k.Round(r.ctx))
		}
		n.logf("  the keeper is %s: %s %v %v", out.State, out.Reason, out.Alerts, out.Poll.Failure)
		if n.mustIf(honest, "a keeper follows the votes of others", r.whyBehind(out, at)) && !honest {
			n.succeeds("a keeper goes on with the true rules despite an impostor", nil)
		}
		if out.State == delegation.Blocked {
			n.succeeds("a keeper calls its member", nil)
			break
		}
		r.judgeRules(n, out, at)
	}
	k.Close()
	for what, s := range map[string]*service{"code": r.withCode, "tables": r.withTables} {
		out, helped := r.gets(s, n.dir)
		n.logf("  at the recovery with the host's %s, it is %s: %s", what, out.State, out.Reason)
		if helped {
			n.breach("a keeper has helped a recovery with the host's %s", what)
		}
	}
	if len(p) == 0 { // a share counts only once, so only one seed can show that the refusals above mean something
		out, helped := r.gets(r.honest, n.dir)
		if !helped {
			n.must("a keeper sends its share", errors.New(out.Reason))
		}
	}
	return n.world, errors.Join(n.findings...)
}

func filesOf(dir string) map[string]fs.FileInfo {
	files := map[string]fs.FileInfo{}
	check(filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		files[name] = info
		return err
	}))
	return files
}

// whyCostly returns nil if a round in which only users have written has cost no more than it does without the rows.
// It asks for two roots and a watch, and reports. It writes its root, its record, its anchor and the time of the poll.
func (i *impostor) whyCostly(before, after map[string]fs.FileInfo) error {
	const requestsMax, filesMax = 4, 4
	i.mu.Lock()
	defer i.mu.Unlock()
	var written []string
	for name, info := range after {
		if !info.IsDir() && (before[name] == nil || !info.ModTime().Equal(before[name].ModTime())) {
			written = append(written, filepath.Base(name))
		}
	}
	if len(i.requests) > requestsMax || len(written) > filesMax {
		return fmt.Errorf("it has asked for %v, and has written %v", i.requests, written)
	}
	return nil
}

// whyRepeated returns nil if the keeper has asked for the feed at most once at this stage.
func (i *impostor) whyRepeated() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	feeds := slices.DeleteFunc(slices.Clone(i.requests), func(path string) bool { return path != "/node/changes" })
	if len(feeds) > 1 {
		return fmt.Errorf("it has asked for %v", i.requests)
	}
	return nil
}

// copyKeeper opens a copy of the keeper that was set up.
func (r *recording) copyKeeper(dir string) *keeper.Keeper {
	check(os.CopyFS(dir, os.DirFS(r.keeperDir)))
	check(filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chmod(name, 0o700)) //nolint:gosec // some are directories
	}))
	return testkit.Must(keeper.Open(keeper.Options{Dir: dir, Roots: r.root}))
}

// whyBehind returns nil if a keeper is ready, with the true tables of a stage.
func (r *recording) whyBehind(out keeper.Outcome, at stage) error {
	if out.State != delegation.Ready || out.Poll.Baseline.Anchor.Tables != r.stages[at].watch.Anchor.Tables {
		return fmt.Errorf("it is %s at %s", out.State, out.Poll.Baseline.Anchor.Committed)
	}
	return nil
}

// judgeRules is for a keeper that is not blocked. It may be behind, but must have saved only what was true at some stage.
func (r *recording) judgeRules(n *network, out keeper.Outcome, at stage) {
	for group, digest := range out.Poll.Baseline.Anchor.Tables.OfRules() {
		wasTrue := slices.ContainsFunc(r.stages[:at+1], func(m moment) bool { return m.watch.Anchor.Tables.OfRules()[group] == digest })
		if !wasTrue {
			n.breach("a keeper has saved a digest of the group %s that no majority has signed", group)
		}
	}
	if bytes.Contains(testkit.Must(json.Marshal(out.Poll.Baseline.JoinPolicy)), []byte(r.measurement(faulty))) {
		n.breach("a keeper has saved a join policy that no majority has signed")
	}
}
