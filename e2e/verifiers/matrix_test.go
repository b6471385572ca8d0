//go:build e2e

package verifiers

import (
	"cmp"
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit/tier"
)

var seedFlag = flag.Uint64("seed", 0, "selects the parts that are altered, instead of the test's own seed")

const seedInCI = 1

// column is a class of alterations.
type column string

const (
	anotherService    column = "another service"
	unsignedEnd       column = "unsigned end"
	changed           column = "changed"
	omitted           column = "omitted"
	repeated          column = "repeated"
	reordered         column = "reordered"
	renamed           column = "renamed"
	secondCertificate column = "second certificate"
	emptyOption       column = "empty option"
	noKey             column = "no key"
	trustFile         column = "trust file"
	honest            column = "honest"
)

// The honest input comes last. It shows that no refusal before it came from a broken server or browser.
var columns = []column{anotherService, unsignedEnd, changed, omitted, repeated, reordered, renamed, secondCertificate, emptyOption, noKey, trustFile, honest}

// kind is a kind of input, with its alterations. All verifiers of that kind get the same ones.
type kind struct {
	// inputs returns an honest input first. In each column, the first is the one that costly rows get in CI.
	inputs func(*world, *rand.Rand) []input
	// without gives the reason for each column that cannot apply.
	without map[column]string
}

// input is what a verifier gets, and what the oracle knows about it.
type input struct {
	column column
	name   string
	// generated marks one of the many alterations of a JSON document, from which the seed selects.
	generated bool

	data   []byte   // a document; for a node, the state file of its client
	files  files    // a directory
	url    string   // a node or a server
	key    *key     // what the user trusts; nil is the present key of the honest input's owner
	option []string // one more option, and its value

	owner   *service // nil is the owner of the honest input
	damaged bool     // it is false to call this input whole
	gap     string   // a pattern for the range of missing entries
	want    verdict  // if only one verdict is right
}

// row is a verifier.
type row struct {
	name string
	kind *kind
	// run runs the verifier, and records in the cell what it shows.
	run func(*cell)
	// options has the options that ask for a further check, each with a value for which that check fails, or "".
	options map[string]string
	// keyless is the reason why the user passes no key, if so.
	keyless string
	// audit is set if the verifier reports each of several checks by itself.
	audit bool
	// costly is set if CI has no time for all cells: see rowInCI.
	costly bool
}

func allRows() []row {
	return slices.Concat(ledgerRows(), serverRows(), receiptRows(), nodeRows(), clientRows(), portalRows())
}

func TestEveryVerifierAgainstEveryAlteration(t *testing.T) {
	w := newWorld(t, build{binary: harness.Bin("synod"), inProcess: true}, seedInCI)
	w.runMatrix(t, w.rowInCI)
}

// TestWholeMatrixWithANewSeed also starts the real binary for each command.
func TestWholeMatrixWithANewSeed(t *testing.T) {
	tier.Search(t, "make long")
	w := newWorld(t, build{binary: harness.Bin("synod")}, rand.Uint64N(1e9)+1) //nolint:gosec // no secret
	w.runMatrix(t, w.wholeRow)
}

func (w *world) runMatrix(t *testing.T, inputs func(*testing.T, row) []input) {
	var all, failed atomic.Int64
	t.Cleanup(func() { t.Logf("%d of %d cells failed with -seed %d", failed.Load(), all.Load(), w.seed) })
	for _, r := range allRows() {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			for _, in := range inputs(t, r) {
				t.Run(string(in.column)+"/"+in.name, func(t *testing.T) {
					all.Add(1)
					c := w.try(t, r, in)
					if faults := c.faults(); len(faults) > 0 {
						failed.Add(1)
						t.Errorf("%s\nThe verifier said:\n%.1500s", strings.Join(faults[:min(len(faults), 4)], "\n"), c.output)
					} else {
						t.Logf("%s: %.200q", c.verdict, c.output)
					}
				})
			}
		})
	}
}

// inputsOf returns the inputs of a row, by column. A column without any needs a reason.
func (w *world) inputsOf(t *testing.T, r row) (list []input) {
	// Each row starts from the seed, so that it gets the same inputs when it runs alone.
	all := r.kind.inputs(w, rand.New(rand.NewPCG(w.seed, 0))) //nolint:gosec // must be repeatable
	base := all[0]
	if r.keyless == "" {
		all = append(all, w.keyAlterations(base)...)
	}
	if r.withoutTrustFile() == "" {
		all = append(all, w.trustFileAlterations(r, base)...)
	}
	all = append(all, optionAlterations(base, r.options)...)
	for _, col := range columns {
		before := len(list)
		for _, in := range all {
			if in.column == col {
				in.owner = cmp.Or(in.owner, base.owner)
				in.key = cmp.Or(in.key, trusting(base.owner.identity))
				list = append(list, in)
			}
		}
		reason := r.kind.without[col]
		if col == noKey || col == emptyOption || col == secondCertificate {
			reason = cmp.Or(reason, r.keyless)
		}
		if col == trustFile {
			reason = r.withoutTrustFile()
		}
		if len(list) == before && reason == "" {
			t.Errorf("%s has no input in the column %q: add one, or the reason why it cannot apply", r.name, col)
		}
	}
	return list
}

// try runs one verifier on one input.
func (w *world) try(t *testing.T, r row, in input) *cell {
	c := &cell{world: w, t: t, row: r, input: in, dir: t.TempDir(), signed: math.MaxInt}
	r.run(c)
	return c
}

// because gives several columns the same reason.
func because(reason string, list ...column) map[column]string {
	reasons := map[column]string{}
	for _, col := range list {
		reasons[col] = reason
	}
	return reasons
}
