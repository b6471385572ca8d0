package hostile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"synod/internal/crypto/attest"
	"synod/internal/lab/mutate"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/secrets"
	"synod/internal/store/sharekey"
)

var (
	seeds     = flag.Uint64("seeds", 0, "number of seeds; 0 is those of the mutants")
	from      = flag.Uint64("from", 0, "first seed")
	only      = flag.String("platform", "", "SNP, TDX or AzureCVM; without it, -seeds take turns")
	like      = flag.String("like", "", "regular expression: leave out the seeds whose moves do not match it")
	beside    = flag.Int("beside", 6, "number of seeds that run at the same time")
	waitLimit = flag.Duration("wait-limit", 500*time.Millisecond, "how long the host waits for what may never happen")
	traced    = flag.Bool("moves", false, "log the moves of every seed, and their results")
)

// search is one of the searches.
type search struct {
	test, mutants string // the names of its test, and of its file with mutants
	describe      func(game) string
	play          func(l *lab, seed uint64) (*world, error)
	size          func(*testing.T) uint64 // the number of seeds that it plays besides those of the mutants; may be nil
}

var custodySearch = search{
	test: "TestHostLearnsNoProtectedSecret", mutants: "testdata/mutants.txtar",
	describe: func(g game) string { return planOn(g.platform, g.seed).String() },
	play:     func(l *lab, seed uint64) (*world, error) { return l.play(planOn(l.platform, seed)) },
}

func TestHostLearnsNoProtectedSecret(t *testing.T) { custodySearch.run(t) }

// play runs a plan until the oracle finds a leak.
func (l *lab) play(p plan) (*world, error) {
	w := l.histories[p.history]().fork(*waitLimit)
	w.logf("history: %s", p.history)
	for _, m := range p.moves {
		if w.oracle.judge(w.host) != nil {
			break
		}
		w.logf("%s", describe(m))
		m.play(w)
		w.observe()
	}
	w.end()
	w.closeRelays()
	return w, w.oracle.judge(w.host)
}

// mutant is a file in the archive of a search.
type mutant struct {
	what string
	game
	changes string
	search  search
	finding string // the kind of finding that it must cause
}

// game is a seed on a platform.
type game struct {
	seed     uint64
	platform attest.Platform
}

func mutants(t *testing.T) []mutant {
	return slices.Concat(custodySearch.readMutants(t), productSearch.readMutants(t), consentSearch.readMutants(t),
		keeperSearch.readMutants(t), seatSearch.readMutants(t), impostorSearch.readMutants(t), retentionSearch.readMutants(t),
		baselineSearch.readMutants(t), offerSearch.readMutants(t))
}

func (s search) readMutants(t *testing.T) (list []mutant) {
	for _, f := range testkit.Must(txtar.ParseFile(s.mutants)).Files {
		what, seed, _ := strings.Cut(f.Name, " @ ")
		seed, finding, _ := strings.Cut(seed, " finds a ")
		seed, platform, _ := strings.Cut(seed, " on ")
		g := game{testkit.Must(strconv.ParseUint(seed, 10, 64)), cmp.Or(attest.Platform(platform), attest.PlatformSNP)}
		list = append(list, mutant{what, g, string(f.Data), s, cmp.Or(finding, errLeak.Error())})
	}
	if len(list) == 0 {
		t.Fatal("got no mutants, want some")
	}
	return list
}

const switchVariable = "SYNOD_CHECK_OFF"

// withSwitches returns the sources with the mutants in them. The variable checkOff selects one.
func withSwitches(t *testing.T, list []mutant) *mutate.Sources {
	sources := testkit.Must(mutate.Read(testkit.Repo(),
		"internal/node", "internal/store/founding", "internal/store/kv", "internal/ledgerapp", "internal/verify", "internal/trust", "internal/consortium", "internal/member", "internal/cli/command", "constitutions/seats"))
	for i, m := range list {
		isRepeated := slices.ContainsFunc(list[:i], func(earlier mutant) bool { return earlier.what == m.what })
		if isRepeated && m.changes == "" { // a second search has to find it too
			continue
		}
		off := func(string) string { return fmt.Sprintf("(checkOff == %q)", m.what) }
		if err := sources.Plant(m.changes, off); err != nil {
			t.Errorf("%s: fit %s to the code: %v", m.what, m.search.mutants, err)
		}
	}
	return sources
}

// Whoever moves a check learns here, without compiling them, that the mutants need a change.
func TestMutantsFitTheCode(t *testing.T) { withSwitches(t, mutants(t)) }

// games returns what the flags ask for.
func (s search) games(t *testing.T) (list []game) {
	if *only != "" && !slices.Contains(platforms, attest.Platform(*only)) {
		t.Fatalf("got -platform %s, want one of %v", *only, platforms)
	}
	for seed := *from; seed < *from+*seeds; seed++ {
		list = append(list, game{seed, cmp.Or(attest.Platform(*only), platforms[seed%uint64(len(platforms))])})
	}
	if *seeds == 0 && s.size != nil {
		for seed := range s.size(t) {
			list = append(list, game{seed, cmp.Or(attest.Platform(*only), attest.PlatformSNP)})
		}
	}
	if *seeds == 0 { // each of these is stopped by a check
		for _, m := range s.readMutants(t) {
			g := game{m.seed, cmp.Or(attest.Platform(*only), m.platform)}
			if !slices.Contains(list, g) {
				list = append(list, g)
			}
		}
	}
	return list
}

// run plays the seeds that the flags ask for.
func (s search) run(t *testing.T) {
	tier.Check(t)
	list, labs, next, wanted := s.games(t), map[attest.Platform]*lab{}, make(chan game), regexp.MustCompile(*like)
	for _, g := range list {
		if labs[g.platform] == nil {
			labs[g.platform] = newLab(t, g.platform)
		}
	}
	var workers sync.WaitGroup
	var mu sync.Mutex
	reached := map[string]int{} // guarded by mu
	for range *beside {
		workers.Go(func() {
			for g := range next {
				w, err := s.play(labs[g.platform], g.seed)
				if trace := strings.Join(w.trace, "\n"); err != nil {
					t.Errorf("seed %d on %s: %v\n%s", g.seed, g.platform, err, trace)
				} else if *traced {
					t.Logf("seed %d on %s\n%s", g.seed, g.platform, trace)
				}
				mu.Lock()
				for what := range w.reached {
					reached[fmt.Sprintf("%-8s  %s", g.platform, what)]++
				}
				mu.Unlock()
			}
		})
	}
	played := 0
	for _, g := range list {
		if !t.Failed() && wanted.MatchString(s.describe(g)) {
			next <- g
			played++
		}
	}
	close(next)
	workers.Wait()
	summary := fmt.Sprintf("%d seeds. In so many, a step has succeeded:", played)
	for _, what := range slices.Sorted(maps.Keys(reached)) {
		summary += fmt.Sprintf("\n%6d  %s", reached[what], what)
	}
	t.Log(summary)
}

// Each ciphertext here needs the result of the one after it.
func TestKnowledgeIsClosedUnderDecryption(t *testing.T) {
	host := newPerson("host")
	l := &lab{operator: host, holders: [2]*person{host, host}}
	k, value := newKnowledge(l), []byte("a private value")
	older, newer, forShares := testkit.Must(secrets.NewSecret()), testkit.Must(secrets.NewSecret()), testkit.Must(secrets.NewSecret())
	wrapping := testkit.Must(secrets.NewWrappingKeyOn(false, "", 2, 2))

	entry := gcmText{cipher: append(make([]byte, 0, 64), value...)}
	entry.tag = older.SealInPlace(entry.iv, entry.cipher, nil)
	k.readSealed(entry.cipher, entry)
	for _, b := range [][]byte{
		testkit.Must(newer.Wrap(older)),
		wrapping.Wrap(newer),
		testkit.Must(forShares.Encrypt(wrapping.Shares[0].Bytes())),
		testkit.Must(sharekey.Seal(testkit.Must(sharekey.Key(forShares.Bytes())).PublicKey().Bytes(), host.signer.ID(), wrapping.Shares[1].Bytes())),
		testkit.Must(secrets.EncryptLabelled([]byte(host.encryption), bytesOf(forShares), []byte("an unknown label"))),
	} {
		if k.deduce(); slices.ContainsFunc(k.texts, func(text []byte) bool { return bytes.Equal(text, value) }) {
			t.Fatal("got the value before the last ciphertext, want it after that")
		}
		k.read(testkit.Must(json.Marshal(object{"row": b})))
	}
	k.deduce()
	o := &oracle{}
	if o.protect("the value", value); !errors.Is(o.judge(k), errLeak) {
		t.Error("got no leak, want the value")
	}
}
