package gov_test

import (
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// lost are texts under which no proposal can be made, and what is said of each.
var lost = map[string]struct{ text, reason string }{
	"throws":            {constitutions.Default() + `actions.set("x", new Nothing());`, "ReferenceError: Nothing is not defined"},
	"throws in apply":   {constitutions.Default() + `if (ccf.node) throw new Error("only here");`, "Error: only here"},
	"declares twice":    {constitutions.Default() + "\nconst actions = 1;", "Failed to compile"},
	"lacks a function":  {strings.ReplaceAll(constitutions.Default(), "export function resolve", "function resolve"), "'resolve'"},
	"loops":             {constitutions.Default() + "\nfor (;;);", ""},
	"waits for nothing": {constitutions.Default() + "\nawait new Promise(() => {});", "never ends"},
}

// steady is a clock that moves whenever it is read. What loops reads it again and again,
// so that its time limit comes soon, and nothing else comes near one.
func steady() func() time.Time { return stepping(10 * time.Millisecond) }

func stepping(step time.Duration) func() time.Time {
	var reads atomic.Int64
	return func() time.Time {
		return time.Unix(1_750_000_000, 0).Add(time.Duration(reads.Add(1)) * step)
	}
}

// TestLostConstitutionIsRefused: members cannot vote a text in under which nothing
// could be proposed again.
func TestLostConstitutionIsRefused(t *testing.T) {
	tier.Check(t)
	s := newServiceAt(t, constitutions.Default(), steady())
	m := s.addMembers(1)
	for name, c := range lost {
		a := s.accept(m, action(t, "set_constitution", map[string]any{"constitution": c.text}))
		if a.Status != 400 || a.code() != "ProposalFailedToValidate" || !strings.Contains(a.message(), c.reason) {
			t.Errorf("%s: got %v, want 400 ProposalFailedToValidate with %q", name, a, c.reason)
		}
	}
}

// TestConstitutionCannotBeLost: whatever a constitution's own apply does, there is one
// that can be evaluated after it.
func TestConstitutionCannotBeLost(t *testing.T) {
	tier.Check(t)
	const write = `ccf.kv["public:ccf.gov.constitution"].set(new ArrayBuffer(8), ccf.jsonCompatibleToBuf(%));`
	options := func(heap string) string {
		return `ccf.kv["public:ccf.gov.js_runtime_options"].set(new ArrayBuffer(8), ccf.jsonCompatibleToBuf(
			{ max_heap_bytes: ` + heap + `, max_stack_bytes: 1048576, max_execution_time_ms: 5000 }));`
	}
	large := plain + "\nconst held = new Uint8Array(150 << 20);\n"
	s := newService(t, plain)
	m := s.addMembers(1)
	for name, apply := range map[string]string{
		"a text that throws": strings.Replace(write, "%", `"throw new Error('x');" + `+quoted(t, plain), 1),
		"no text":            strings.Replace(write, "%", "7", 1),
		"none":               `ccf.kv["public:ccf.gov.constitution"].clear();`,
		"too large":          strings.Replace(write, "%", quoted(t, large), 1),
	} {
		if a := s.accept(m, parts(t, map[string]string{"apply": apply})); a.Status != 500 || !strings.Contains(a.message(), "no proposal could ever be made again") {
			t.Errorf("%s: got %v, want 500, since no proposal could be made again", name, a)
		}
		if got := s.get("/service/constitution"); got.Body != plain {
			t.Fatalf("%s: the constitution is %v", name, got)
		}
	}
	// With more memory it fits; then the memory cannot be taken away.
	if a := s.accept(m, parts(t, map[string]string{"apply": options("400 << 20") + strings.Replace(write, "%", quoted(t, large), 1)})); a.Status != 200 {
		t.Fatalf("got %v, want status 200", a)
	}
	if a := s.accept(m, parts(t, map[string]string{"apply": options("100 << 20")})); a.Status != 500 || !strings.Contains(a.message(), "out of memory") {
		t.Errorf("less memory: %v", a)
	}
	if a := s.accept(m, parts(t, map[string]string{"apply": options("300 << 20")})); a.Status != 200 {
		t.Errorf("a little less memory: %v", a)
	}
}

// TestBallotsHaveTheirOwnLimit: an application that may run for an hour does not give a
// ballot that loops as long.
func TestBallotsHaveTheirOwnLimit(t *testing.T) {
	s := newServiceAt(t, plain, steady())
	m := s.addMembers(2)
	s.write(func(tx *kv.Tx) {
		put(t, tx, tables.JSRuntime, "", tables.JSRuntimeOptions{MaxHeapBytes: 100 << 20, MaxStackBytes: 1 << 20, MaxExecutionTimeMS: 3_600_000})
	})
	id, _ := s.propose(m[0], parts(t, nil)).value(t, "proposalId").(string)
	if a := s.vote(m[0], id, "export function vote() { for (;;); }"); a.Status != 200 || a.value(t, "proposalState") != "Open" {
		t.Fatalf("got %v, want status 200 and proposalState Open", a)
	}
	if a := s.vote(m[1], id, yes); a.value(t, "proposalState") != "Accepted" {
		t.Errorf("got %v, want proposalState Accepted", a)
	}
}

func TestBallotThatOutgrowsTheNodeBlocksNoOther(t *testing.T) {
	tier.Check(t)
	const share = 8 << 20
	var spare int64
	engine := newEngine(t, js.Config{MemoryBytes: share, SpareBytes: func() int64 { return spare }})
	for name, greedy := range map[string]string{
		"to run":     "export function vote() { return new Uint8Array(30 << 20).length < 0; }",
		"to compile": "export function vote() { return false; } function unused() {" + strings.Repeat("()=>0;", 50000) + "}",
	} {
		spare = 100 << 20
		s := newServiceOn(t, plain, engine, &log{})
		m := s.addMembers(2)
		id, _ := s.propose(m[0], parts(t, nil)).value(t, "proposalId").(string)
		if a := s.vote(m[0], id, greedy); a.Status != 200 {
			t.Fatalf("%s: got %v, want status 200", name, a)
		}
		spare = -2 * share
		if a := s.vote(m[1], id, yes); a.Status != 503 {
			t.Fatalf("%s: without room for any ballot, got %v, want status 503", name, a)
		}
		spare = 0
		if a := s.vote(m[1], id, yes); a.Status != 200 || a.value(t, "proposalState") != "Accepted" {
			t.Errorf("%s: got %v, want proposalState Accepted", name, a)
		}
	}
}

// TestAllMembersReplaceAConstitutionThatDoesNotLoad: a ledger may hold a constitution that does not load. All members
// together replace it; nothing else can be proposed.
func TestAllMembersReplaceAConstitutionThatDoesNotLoad(t *testing.T) {
	tier.Check(t)
	for name, c := range lost {
		t.Run(name, func(t *testing.T) {
			s := newServiceAt(t, c.text, steady())
			m := s.addMembers(3)
			a := s.accept(m, action(t, "trigger_snapshot", nil))
			if a.Status != 500 || !strings.Contains(a.message(), c.reason) || !strings.Contains(a.message(), "propose set_constitution and no other action") {
				t.Errorf("another proposal: %v", a)
			}
			if a := s.propose(m[0], action(t, "set_constitution", map[string]any{"constitution": c.text})); a.Status != 400 {
				t.Errorf("the same text again: %v", a)
			}
			a = s.propose(m[0], action(t, "set_constitution", map[string]any{"constitution": constitutions.Default()}))
			if a.Status != 200 || a.value(t, "proposalState") != "Open" {
				t.Fatalf("got %v, want status 200 and proposalState Open", a)
			}
			id, _ := a.value(t, "proposalId").(string)
			for i, voter := range m {
				a = s.vote(voter, id, yes)
				// A resolve that loads counts as it always did.
				if want := i == 2 || name == "throws in apply" && i == 1; (a.value(t, "proposalState") == "Accepted") != want {
					t.Fatalf("vote %d: %v", i, a)
				}
				if a.value(t, "proposalState") == "Accepted" {
					break
				}
			}
			if a := s.accept(m, action(t, "set_user_data", map[string]any{"user_id": strings.Repeat("a", 64), "user_data": map[string]any{}})); a.Status != 200 {
				t.Errorf("after the rescue: %v", a)
			}
		})
	}
}

// TestNoRescueOnABusyMachine: a constitution that loads late is still the one that
// decides. The rescue would take what it refuses.
func TestNoRescueOnABusyMachine(t *testing.T) {
	const refuses = `export function validate(input) { return { valid: false, description: "never" }; }
export function resolve(proposal, proposerId, votes) { return "Open"; }
export function apply(proposal, proposalId) {}
for (let i = 0; i < 3e6; i++);`
	s := newServiceAt(t, refuses, steady())
	m := s.addMembers(1)
	a := s.propose(m[0], action(t, "set_constitution", map[string]any{"constitution": constitutions.Default()}))
	if a.Status != 400 || !strings.Contains(a.message(), "never") {
		t.Errorf("got %v, want 400 with the word never", a)
	}
}

// quoted is a text as JSON, which is also JavaScript.
func quoted(t *testing.T, text string) string {
	t.Helper()
	b, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
