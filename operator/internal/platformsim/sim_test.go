package platformsim

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	planner "synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
	"synod/operator/api/v1alpha1"
)

var (
	fromFlag    = flag.Uint64("from", 0, "the first seed")
	seedsFlag   = flag.Uint64("seeds", 0, "the number of seeds; by default, that of the tier")
	planFlag    = flag.String("plan", "", "run this plan instead of seeds")
	shortenFlag = flag.Bool("shorten", false, "leave out the moves that a failing plan does not need")
	traceFlag   = flag.Bool("trace", false, "print the events, and the operator's log")
)

const (
	namespace, networkName = "money", "bank"
	certificateDays        = 90

	// tick is the time between two moments of the models. No timer of the operator has a multiple of it.
	tick = 250*time.Millisecond + time.Microsecond
	// patience is how long a network may need to become healthy, or to ask for a person.
	patience = planner.RecoverGrace + 2*time.Minute
	// stallMax is how long a step may keep failing after the faults. The timeout of its operation would hide it.
	stallMax = 2 * time.Minute
	// steadyFor is how long that must then last.
	steadyFor = 5 * time.Second
	// remediesMax is how often a person acts.
	remediesMax = 5
)

// script is the plan of one run. Its text is such as "3 local 20:back-up:0 5:restore:7".
type script struct {
	nodes int32
	local bool // volumes are bound to their machines
	moves []move
}

type move struct {
	wait  int // seconds after the move before
	fault string
	n     int
}

func (s script) String() string {
	text := fmt.Sprint(s.nodes, " ", map[bool]string{true: "local", false: "remote"}[s.local])
	for _, m := range s.moves {
		text += fmt.Sprintf(" %d:%s:%d", m.wait, m.fault, m.n)
	}
	return text
}

func parseScript(t *testing.T, text string) (s script) {
	t.Helper()
	words := strings.Fields(text)
	testkit.Must(fmt.Sscan(words[0], &s.nodes))
	s.local = words[1] == "local"
	for _, word := range words[2:] {
		var m move
		_, err := fmt.Sscan(strings.ReplaceAll(word, ":", " "), &m.wait, &m.fault, &m.n)
		if err != nil || faults[m.fault] == nil {
			t.Fatalf("the move %q: want SECONDS:FAULT:NUMBER", word)
		}
		s.moves = append(s.moves, m)
	}
	return s
}

// scriptOf mixes single faults with the sequences that chance would rarely make.
func scriptOf(seed uint64) script {
	r := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // seeded
	sequences := [][]string{
		{"back-up", "lose-cluster", "restore"},
		{"back-up", "delete-namespace", "restore"},
		{"back-up", "drop-network", "restore"},
		{"back-up", "replace", "restore"},
		{"drop-network", "apply"},
		{"prune-network", "apply"},
		{"replace", "delete-pod"},
		{"restart", "delete-pod"},
		{"restart", "delete-pods"},
		{"recover", "back-up", "lose-cluster", "restore"},
	}
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		sequences = append(sequences, []string{name})
	}
	s := script{nodes: []int32{1, 3, 3, 3}[r.IntN(4)], local: r.IntN(2) == 0}
	for range 2 + r.IntN(5) {
		from := 0
		for _, name := range sequences[r.IntN(len(sequences))] {
			m := move{wait: r.IntN([]int{3, 12, 30}[r.IntN(3)]), fault: name, n: r.IntN(60)}
			at := from + r.IntN(len(s.moves)-from+1)
			s.moves = slices.Insert(s.moves, at, m)
			from = at + 1
		}
	}
	return s
}

// world is the cluster, the nodes and the people of one run.
type world struct {
	plan       script
	dirs       directories
	log        *slog.Logger
	began      time.Time
	operatorID synod.MemberID
	operator   *operator
	diedAt     time.Time // of the operator; zero while it runs
	wrote      time.Time // when the client wrote last

	mu       sync.Mutex // guards the rest against the operator's goroutines
	api      api
	machines []*machine
	volumes  map[types.UID]*volume // by claim
	nodes    []*node
	services []*service
	made     int // for names

	timers        []timer // the ends of faults, and the later parts of restores
	quotas        map[string]int
	outages       int
	namespaceEnds bool
	backup        backup
	upgrades      bool // the next operator finds the objects of release 0.5.0
	wasRestored   bool

	commits        []*entry // the client's
	discarded      map[*volume]bool
	hasServed      map[types.UID]bool // by Network
	askedToRecover map[types.UID]bool // the same
	hasFound       map[types.UID]bool // the same: it has reported DisksFound
	events         []string
	lastTold       string
	finding        string
}

type timer struct {
	at time.Time
	do func()
}

type directories struct{ keys, scratch string }

func newDirectories(t *testing.T) directories {
	t.Helper()
	d := directories{keys: t.TempDir(), scratch: t.TempDir()}
	private, public, err := preparedkeys.Of(t).NextPEM()
	testkit.NoError(t, err)
	testkit.NoError(t, os.WriteFile(filepath.Join(d.keys, "enc_key.pem"), []byte(private), 0o600))
	testkit.NoError(t, os.WriteFile(filepath.Join(d.keys, "enc_pubk.pem"), []byte(public), 0o600))
	testkit.Must(member.Load(member.Options{Dir: d.keys}, time.Now))
	return d
}

// run carries out a plan.
func run(t *testing.T, dirs directories, plan script) (w *world) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w = &world{
			plan: plan, dirs: dirs, log: slog.New(slog.DiscardHandler), began: time.Now(),
			volumes: map[types.UID]*volume{}, quotas: map[string]int{}, discarded: map[*volume]bool{},
			hasServed: map[types.UID]bool{}, askedToRecover: map[types.UID]bool{}, hasFound: map[types.UID]bool{},
		}
		if *traceFlag {
			w.log = slog.New(slog.NewTextHandler(os.Stdout, nil))
		}
		for range 4 {
			w.addMachine()
		}
		check(w.api.create(&v1alpha1.Release{ObjectMeta: metav1.ObjectMeta{Name: "r1"}, Spec: v1alpha1.ReleaseSpec{Image: "synod-node", Current: true}}))
		w.apply()
		ctx := t.Context()
		w.operator = w.startOperator(ctx)
		for _, m := range plan.moves {
			w.pass(ctx, time.Duration(m.wait)*time.Second, func() bool { return false })
			w.locked(func() {
				w.note("fault: %s %d", m.fault, m.n)
				faults[m.fault](w, m.n)
			})
		}
		w.settle(ctx)
		w.locked(w.operator.kill)
		<-w.operator.done
	})
	return w
}

// locked lets the operator come to rest before and after a change, so that a plan always has the same effect.
func (w *world) locked(do func()) {
	synctest.Wait()
	defer synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *world) note(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.events = append(w.events, fmt.Sprint(time.Since(w.began), " ", text))
	w.log.Info("== " + text)
}

func (w *world) after(d time.Duration, do func()) {
	w.timers = append(w.timers, timer{time.Now().Add(d), do})
}

func (w *world) network() *v1alpha1.Network { return named[*v1alpha1.Network](&w.api, networkName) }

// pass lets time pass, until reached is true or there is a finding. It reports whether that came before the limit.
func (w *world) pass(ctx context.Context, limit time.Duration, reached func() bool) (early bool) {
	for end := time.Now().Add(limit); !early && time.Now().Before(end); {
		time.Sleep(tick) // on the simulated clock
		var changes []change
		dead := false
		w.locked(func() {
			w.runTimers()
			w.runCluster()
			w.runServices()
			w.runPeople()
			changes, w.api.changes = w.api.changes, nil
			dead = w.operator.dead
			early = w.finding != "" || reached()
		})
		if dead {
			w.replaceOperator(ctx)
		} else {
			w.operator.tell(ctx, changes)
		}
	}
	return early
}

func (w *world) runTimers() {
	timers := w.timers
	w.timers = nil
	for _, t := range timers {
		if time.Now().Before(t.at) {
			w.timers = append(w.timers, t)
		} else {
			t.do()
		}
	}
}

// runPeople lets the client write, and the members open a recovered service if the status asks for that.
func (w *world) runPeople() {
	open := w.openServices()
	if len(open) > 1 {
		w.find("second service: two take writes at once")
	}
	if len(open) > 0 && time.Since(w.wrote) >= time.Second {
		w.wrote = time.Now()
		open[0].add(func(e *entry) { e.isWrite = true })
	}
	w.watchNetwork()
	for _, s := range w.services {
		waits := s.tip() != nil && s.tip().status == tables.ServiceRecovering && s.tip().opened != nil
		if waits && w.condition(model.ConditionWaitingForMembers).Status == metav1.ConditionTrue && w.network().Status.Primary == s.primary.name {
			w.note("members open the recovered service")
			s.add(openService)
		}
	}
	if c := w.condition(model.ConditionAvailable); c.Reason != w.lastTold {
		w.lastTold = c.Reason
		w.note("status: %s", c.Reason)
	}
}

// replaceOperator starts the next process once the lease has ended.
func (w *world) replaceOperator(ctx context.Context) {
	const lease = 5 * time.Second
	if w.diedAt.IsZero() {
		w.diedAt = time.Now()
		w.locked(func() { w.note("the operator has ended") })
	}
	if time.Since(w.diedAt) < lease {
		return
	}
	<-w.operator.done
	if w.upgrades && !w.wasRestored {
		w.storeAsOldRelease()
	}
	w.diedAt, w.upgrades = time.Time{}, false
	w.operator = w.startOperator(ctx)
}

// settle waits for the end of the faults, and then does what the status says, until the network is healthy.
func (w *world) settle(ctx context.Context) {
	w.pass(ctx, time.Hour, func() bool { return len(w.timers) == 0 })
	for range remediesMax {
		remedy, healthy, since := -1, false, time.Now()
		unstalled := since
		decided := w.pass(ctx, patience, func() bool {
			w.apply() // as a GitOps tool does
			if w.condition(model.ConditionStalled).Type == "" {
				unstalled = time.Now()
			}
			if time.Since(unstalled) > stallMax {
				w.find("stalled: a step keeps failing. The status:\n%s", w.told())
			}
			isHealthy, says := w.illness() == "", w.remedy()
			if isHealthy != healthy || says != remedy {
				healthy, remedy, since = isHealthy, says, time.Now()
			}
			return healthy && time.Since(since) > steadyFor || remedy >= 0 && time.Since(since) > 3*steadyFor
		})
		if w.finding != "" || healthy && decided {
			return
		}
		if !decided {
			break
		}
		w.locked(func() {
			w.note("a person reads: %s", remedies[remedy].says)
			remedies[remedy].do(w)
		})
	}
	w.locked(func() { w.find("not healthy: %s. The status:\n%s", w.illness(), w.told()) })
}

// try fails the test if a plan has a finding.
func try(t *testing.T, dirs directories, plan script) {
	t.Helper()
	finding := run(t, dirs, plan).finding
	if finding == "" {
		return
	}
	kind, _, _ := strings.Cut(finding, ":")
	for i := len(plan.moves) - 1; *shortenFlag && i >= 0; i-- {
		shorter := plan
		shorter.moves = slices.Delete(slices.Clone(plan.moves), i, i+1)
		if i < len(shorter.moves) {
			shorter.moves[i].wait += plan.moves[i].wait
		}
		if again := run(t, dirs, shorter).finding; strings.HasPrefix(again, kind) {
			plan, finding = shorter, again
		}
	}
	t.Errorf("-plan '%s'\n%s", plan, finding)
}

func TestSeeds(t *testing.T) {
	tier.Check(t)
	dirs := newDirectories(t)
	if *planFlag != "" {
		try(t, dirs, parseScript(t, *planFlag))
		return
	}
	seeds := *seedsFlag
	if seeds == 0 {
		seeds = tier.Size[uint64](t, "seeds", 12, 2000)
	}
	for i := range seeds {
		seed := *fromFlag + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) { try(t, dirs, scriptOf(seed)) })
	}
}

func TestPlansOfMendedFaults(t *testing.T) {
	tier.Check(t)
	dirs := newDirectories(t)
	for line := range strings.Lines(string(testkit.Must(os.ReadFile(filepath.Join("testdata", "plans.txt"))))) {
		what, plan, isPlan := strings.Cut(line, " | ")
		if isPlan {
			t.Run(what, func(t *testing.T) { try(t, dirs, parseScript(t, plan)) })
		}
	}
}

func TestSeedReplays(t *testing.T) {
	tier.Check(t)
	dirs := newDirectories(t)
	for seed := range tier.Size[uint64](t, "seeds", 1, 100) {
		first, second := run(t, dirs, scriptOf(seed)).events, run(t, dirs, scriptOf(seed)).events
		if !slices.Equal(first, second) {
			t.Errorf("seed %d has two results:\n%s\n\n%s", seed, strings.Join(first, "\n"), strings.Join(second, "\n"))
		}
	}
}
