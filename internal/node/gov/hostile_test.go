package gov_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// hostile is JavaScript that does not do what a ballot or a constitution
// should. Each piece is the body of a function.
var hostile = map[string]string{
	"loops":                   `for (;;) { try { for (;;); } catch (e) {} }`,
	"loops in finally":        `try { for (;;); } finally { for (;;); }`,
	"loops in a getter":       `throw { get message() { for (;;); }, toString() { for (;;); } };`,
	"loops in a promise":      `Promise.resolve().then(function f() { return Promise.resolve().then(f); }); return new Promise(() => {});`,
	"loops in JSON":           `return { toJSON() { for (;;); } };`,
	"loops in a pattern":      `return /^(a+)+$/.test("a".repeat(64) + "b");`,
	"recurses":                `return (function f() { return f() + 1; })();`,
	"recurses in handlers":    `(function f() { try { f(); } finally { f(); } })();`,
	"nests":                   `let a = []; for (;;) a = [a];`,
	"returns a deep nest":     `let a = []; for (let i = 0; i < 2e4; i++) a = [a]; return a;`,
	"allocates":               `const a = []; for (;;) a.push(new Uint8Array(1 << 20).fill(1));`,
	"allocates text":          `let s = "x"; for (;;) s += s;`,
	"allocates at once":       `return new Array(2 ** 32 - 1).fill(0);`,
	"throws nothing":          `throw undefined;`,
	"throws null":             `throw null;`,
	"throws a number":         `throw 7;`,
	"throws a symbol":         `throw Symbol("s");`,
	"throws a big number":     `throw 7n;`,
	"throws a function":       `throw () => 1;`,
	"throws a trap":           `throw new Proxy({}, { get() { throw new Error("trap"); } });`,
	"throws what cannot show": `throw { toString() { throw new Error("no"); }, toJSON() { throw new Error("no"); } };`,
	"throws a circle":         `const a = {}; a.a = a; throw a;`,
	"throws much":             `throw new Error("x".repeat(10 << 20));`,
	"throws without a stack":  `const e = new Error("e"); e.stack = 7; throw e;`,
	"returns a symbol":        `return Symbol("s");`,
	"returns a big number":    `return 7n;`,
	"returns a circle":        `const a = {}; a.a = a; return a;`,
	"returns a function":      `return () => true;`,
	"returns a trap":          `return new Proxy({}, { get() { throw new Error("trap"); }, ownKeys() { throw new Error("trap"); } });`,
	"returns a promise":       `return Promise.resolve(true);`,
	"returns an object":       `return new Boolean(true);`,
	"returns a text":          `return "true";`,
	"returns not a number":    `return NaN;`,
	"spoils the built-in":     `JSON.stringify = () => "true"; JSON.parse = null; Array.prototype.map = null; globalThis.ccf = null; return 7;`,
	"ends the interpreter":    `ccf.kv = null; globalThis.undefined = 1; Object.prototype.toJSON = () => true; return {};`,
	"reads what is private":   `return ccf.kv["secrets"].get(new ArrayBuffer(1)) === undefined;`,
	"writes":                  `ccf.kv["public:ccf.gov.members.info"].clear(); return 7;`,
	"calls what is not there": `ccf.node.triggerLedgerRekey(); return 7;`,
}

// scriptTimeout is how long a script may run. Some of the hostile ones read the clock rarely.
const scriptTimeout = 5 * time.Second

// async are the pieces that are awaited or unwrapped, as documented in
// docs/ccf/differences.md: the result is true.
var async = []string{"returns a promise", "returns an object"}

// TestHostileBallotNeverCountsInFavour has a member's ballot misbehave: it counts as a failure
// or as a vote against, never as one for, and the proposal goes on.
func TestHostileBallotNeverCountsInFavour(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newServiceAt(t, plain, stepping(scriptTimeout/20))
	m := s.addMembers(2)
	for name, code := range hostile {
		if slices.Contains(async, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			s.t = t
			id, _ := s.propose(m[0], parts(t, nil)).value(t, "proposalId").(string)
			a := s.vote(m[0], id, "export function vote(proposal, proposerId) { "+code+" }")
			if name == "reads what is private" || name == "writes" || name == "calls what is not there" {
				if got, _ := s.read(tables.Members, m[0].id); got == "" {
					t.Fatal("a ballot has written")
				}
			}
			if a.Status != 200 || a.value(t, "proposalState") != "Open" {
				t.Fatalf("got %.300s, want 200 and an open proposal", fmt.Sprint(a))
			}
			a = s.vote(m[1], id, yes)
			if a.Status != 200 || a.value(t, "proposalState") != "Accepted" {
				t.Fatalf("the next ballot: %.300s", fmt.Sprint(a))
			}
			final, _ := a.value(t, "finalVotes").(map[string]any)
			failures, _ := a.value(t, "voteFailures").(map[string]any)
			if _, failed := failures[m[0].id]; failed == (final[m[0].id] == false) {
				t.Errorf("neither failed nor against: %.300s", a.Body)
			}
		})
	}
	t.Run("at the top", func(t *testing.T) {
		s.t = t
		for name, code := range hostile {
			if strings.Contains(code, "return") {
				continue // not allowed outside of functions
			}
			id, _ := s.propose(m[0], parts(t, nil)).value(t, "proposalId").(string)
			a := s.vote(m[0], id, code+"\nexport function vote() { return true; }")
			if a.Status == 200 && a.value(t, "proposalState") != "Open" || a.Status != 200 && a.Status != 400 {
				t.Errorf("%s: got %.300s, want an open proposal or 400", name, fmt.Sprint(a))
			}
		}
	})
}

// TestHostileConstitutionWritesNothing has one of the constitution's functions misbehave:
// the response is an error that a member can read, nothing is written, and the
// next proposal is served.
func TestHostileConstitutionWritesNothing(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, function := range []string{"validate", "resolve", "apply"} {
		t.Run(function, func(t *testing.T) {
			s := newServiceAt(t, plain, stepping(scriptTimeout/20))
			m := s.addMembers(1)
			for _, name := range slices.Sorted(maps.Keys(hostile)) {
				code := hostile[name]
				if function == "apply" && name == "writes" {
					continue // it may, and no member would be left
				}
				p := map[string]string{"resolve": `"Accepted"`, "apply": ""}
				switch function {
				case "validate":
					p["valid"] = "(() => {" + code + "})()"
				default:
					p[function] = "(() => {" + code + "})()"
				}
				before := s.store.Tip()
				a := s.propose(m[0], parts(t, p))
				throws := !strings.Contains(code, "return") || strings.HasPrefix(name, "loops") || strings.HasPrefix(name, "recurses")
				if function == "apply" && (name == "loops in a promise" || name == "loops in JSON") {
					throws = false // nobody looks at what it returns
				}
				switch {
				case function == "apply" && a.Status == 200:
					if throws {
						t.Errorf("%s: got %.300s, want a failure, since it throws", name, fmt.Sprint(a))
					}
				case function == "validate" && a.code() == "ProposalFailedToValidate" && !throws:
				case a.Status == 500 && a.code() == "InternalError" && s.store.Tip() == before:
				default:
					t.Errorf("%s: got %.300s, want a refusal, or 500 with nothing written", name, fmt.Sprint(a))
				}
				if a := s.propose(m[0], parts(t, nil)); a.Status != 200 {
					t.Fatalf("after %q: %.300s", name, fmt.Sprint(a))
				}
			}
		})
	}
}

// TestTooLargeProposals: what is too much for a transaction or for the constitution's
// memory is the member's to mend, and the refusal has size and limit.
func TestTooLargeProposals(t *testing.T) {
	tier.Check(t)
	s := newService(t, plain)
	m := s.addMembers(1)
	for _, x := range []struct{ body, code, want string }{
		{
			parts(t, map[string]string{"valid": "const a = []; for (;;) a.push(new Uint8Array(1 << 20))", "text": strings.Repeat("x", 16<<20)}),
			"InvalidInput", "The proposal has 16777302 bytes: too many for scripts that may use 104857600 bytes of memory",
		},
		{ // as the shipped constitutions return if they cannot parse it
			parts(t, map[string]string{
				"valid": "(() => { try { new Uint8Array(1 << 30) } catch (e) { return {valid: false, description: `it is not JSON: ${e}`} } })()",
				"text":  strings.Repeat("x", 13<<20),
			}),
			"InvalidInput", "too many for scripts that may use 104857600 bytes of memory",
		},
		{strings.Repeat("x", 28<<20), "InvalidInput", "The proposal has 29360128 bytes: too many for one transaction. The maximum size is 28760941 bytes"},
		{
			parts(t, map[string]string{"resolve": `"Accepted"`, "apply": `ccf.kv["public:ccf.gov.modules"].set(new ArrayBuffer(8), new ArrayBuffer(67108857))`}),
			"TransactionTooLarge", "Nothing was written: the script writes 67108865 bytes; the maximum for one transaction is 67108864.",
		},
	} {
		if a := s.propose(m[0], x.body); a.Status != 413 || a.code() != x.code || !strings.Contains(a.message(), x.want) {
			t.Errorf("%d bytes: %v", len(x.body), a)
		}
	}
	// A constitution that fills its memory by itself is its own fault.
	if a := s.propose(m[0], parts(t, map[string]string{"valid": "const a = []; for (;;) a.push(new Uint8Array(1 << 20))"})); a.Status != 500 {
		t.Errorf("got %v, want status 500", a)
	}
}
