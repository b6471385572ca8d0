package constitutions_test

import (
	"encoding/json"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/constitutions"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// consortium is the tables that the managed constitution reads: three voters, one of
// whom has a recovery key, an operator with another, and one who is not active yet.
type consortium struct {
	t      *testing.T
	source string // the constitution
	engine *js.Engine
	store  *kv.Store
	at     synod.TxID
}

const moreFunctions = "\nexport function names() { return [...actions.keys()]; }\n" +
	"export function takesPlace(what, code) { return wasReplaced(what, code); }\n"

func newConsortium(t *testing.T, status tables.ServiceStatus) *consortium {
	t.Helper()
	engine, err := js.NewEngine(js.Config{Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(engine.Close)
	c := &consortium{t: t, engine: engine, store: kv.New(), at: synod.TxID{View: 2}}
	c.source = constitutions.Managed(constitutions.LedgerActions(), "actions.set('install_sample_application', { check() {}, run() {} });")
	c.write(func(tx *kv.Tx) {
		c.put(tx, tables.Service, tables.UnitKey(), tables.ServiceInfo{Status: status})
		for _, id := range []string{"voter0", "voter1", "voter2"} {
			c.put(tx, tables.Members, []byte(id), tables.MemberInfo{Status: tables.MemberActive})
		}
		c.put(tx, tables.Members, []byte("operator"), tables.MemberInfo{Status: tables.MemberActive, MemberData: json.RawMessage(`{"is_operator":true}`)})
		tx.Put(tables.MemberEncryptionKeys, []byte("operator"), []byte("key"))
		tx.Put(tables.MemberEncryptionKeys, []byte("voter0"), []byte("key"))
		c.put(tx, tables.Members, []byte("accepted"), tables.MemberInfo{Status: tables.MemberAccepted, MemberData: json.RawMessage(`{"is_operator":true}`)})
		c.put(tx, tables.Members, []byte("unmarked"), tables.MemberInfo{Status: tables.MemberActive, MemberData: json.RawMessage(`{"is_operator":false}`)})
	})
	return c
}

func (c *consortium) put(tx *kv.Tx, table string, key []byte, v any) {
	c.t.Helper()
	if err := tables.PutJSON(tx, table, key, v); err != nil {
		c.t.Fatal(err)
	}
}

func (c *consortium) write(f func(*kv.Tx)) {
	c.t.Helper()
	tx := c.store.Begin()
	defer tx.Release()
	f(tx)
	c.at.SeqNo++
	if err := c.store.Commit(tx.WriteSet(), c.at); err != nil {
		c.t.Fatal(err)
	}
}

// call calls a function of the constitution and decodes what it returns.
func (c *consortium) call(tx *kv.Tx, access js.Access, out any, function string, args ...any) {
	c.t.Helper()
	value, err := c.engine.CallGov(c.t.Context(), js.GovCall{
		Module: "constitution", Source: c.source + moreFunctions,
		Function: function, Args: args, Access: access, Tx: tx,
	})
	if err == nil && out != nil {
		err = json.Unmarshal(value, out)
	}
	if err != nil {
		c.t.Fatalf("%s: %v", function, err)
	}
}

type vote struct {
	Member string `json:"member_id"`
	Vote   bool   `json:"vote"`
}

func proposalOf(t *testing.T, actions ...map[string]any) string {
	t.Helper()
	text, err := json.Marshal(map[string]any{"actions": append([]map[string]any{}, actions...)})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (c *consortium) resolve(proposer string, votes []vote, actions ...map[string]any) string {
	c.t.Helper()
	tx := c.store.Begin()
	defer tx.Release()
	var state string
	c.call(tx, js.GovReadOnly, &state, "resolve", proposalOf(c.t, actions...), proposer, append([]vote{}, votes...), "id")
	return state
}

// TestManagedOperatorPassesOnlyListedActionsAlone tries every action that there is as the operator,
// alone: it passes those of this list and no other, in every state of a service.
func TestManagedOperatorPassesOnlyListedActionsAlone(t *testing.T) {
	always := []string{
		"transition_node_to_trusted", "remove_node", "set_node_data", "set_node_certificate_validity",
		"set_all_nodes_certificate_validity", "set_service_certificate_validity", "trigger_ledger_chunk", "trigger_snapshot",
	}
	opening := []string{"transition_service_to_open", "install_sample_application"}
	for _, status := range []tables.ServiceStatus{tables.ServiceOpening, tables.ServiceOpen, tables.ServiceRecovering, tables.ServiceWaitingForRecoveryShares} {
		t.Run(string(status), func(t *testing.T) {
			c := newConsortium(t, status)
			tx := c.store.Begin()
			var names []string
			c.call(tx, js.GovReadOnly, &names, "names")
			tx.Release()
			if len(names) < 48 {
				t.Fatalf("%d actions", len(names))
			}
			for _, name := range names {
				may := slices.Contains(always, name) || status == tables.ServiceOpening && slices.Contains(opening, name)
				action := map[string]any{"name": name, "args": map[string]any{"host_data": "x", "measurement": "x"}}
				want := map[bool]string{true: "Accepted", false: "Open"}[may]
				if got := c.resolve("operator", nil, action); got != want {
					t.Errorf("%s: %s, want %s", name, got, want)
				}
				if got := c.resolve("operator", []vote{{"operator", true}}, action); got != want {
					t.Errorf("%s with its own vote: %s, want %s", name, got, want)
				}
				snapshot := map[string]any{"name": "trigger_snapshot"}
				for _, both := range [][]map[string]any{{action, snapshot}, {snapshot, action}} {
					if got := c.resolve("operator", nil, both...); got != want {
						t.Errorf("%s beside trigger_snapshot: %s, want %s", name, got, want)
					}
				}
				for _, who := range []string{"voter0", "accepted", "unmarked", "nobody"} {
					if got := c.resolve(who, []vote{{"operator", true}, {"accepted", true}, {"voter0", true}}, action); got != "Open" {
						t.Errorf("%s by %s: %s", name, who, got)
					}
				}
				if got := c.resolve("voter0", []vote{{"voter0", true}, {"voter1", true}, {"unmarked", true}}, action); got != "Accepted" {
					t.Errorf("%s by three of four: %s", name, got)
				}
			}
			if got := c.resolve("operator", nil); got != "Open" {
				t.Errorf("nothing at all: %s", got)
			}
		})
	}
}

// TestManagedOnlyHolder has the operator hold the only recovery share: then it opens a
// service that was recovered, and no other kind of proposal is easier.
func TestManagedOnlyHolder(t *testing.T) {
	open := map[string]any{"name": "transition_service_to_open"}
	for status, want := range map[tables.ServiceStatus]string{
		tables.ServiceOpening: "Accepted", tables.ServiceRecovering: "Accepted", tables.ServiceOpen: "Open", tables.ServiceWaitingForRecoveryShares: "Open",
	} {
		c := newConsortium(t, status)
		c.write(func(tx *kv.Tx) { tx.Delete(tables.MemberEncryptionKeys, []byte("voter0")) })
		if got := c.resolve("operator", nil, open); got != want {
			t.Errorf("%s: %s, want %s", status, got, want)
		}
		if got := c.resolve("operator", nil, open, map[string]any{"name": "set_user"}); got != "Open" {
			t.Errorf("%s, and something else: %s", status, got)
		}
		c.write(func(tx *kv.Tx) {
			tx.Delete(tables.MemberEncryptionKeys, []byte("operator"))
			tx.Put(tables.MemberEncryptionKeys, []byte("voter1"), []byte("key"))
		})
		if got := c.resolve("voter1", nil, open); got != "Open" {
			t.Errorf("%s, by a voter who holds the only share: %s", status, got)
		}
	}
}

// TestManagedOperatorRemovesOnlyReplacedReleases approves one release after the other: the operator
// removes what was replaced, and only that.
func TestManagedOperatorRemovesOnlyReplacedReleases(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	host := func(list ...string) map[string]any { return map[string]any{"virtual_host_data": list} }
	remove := func(code string) map[string]any {
		return map[string]any{"name": "remove_virtual_host_data", "args": map[string]any{"host_data": code}}
	}
	apply := func(action map[string]any) {
		t.Helper()
		c.write(func(tx *kv.Tx) { c.call(tx, js.GovReadWrite, nil, "apply", proposalOf(t, action), "id") })
	}
	approve := func(release string, allow, disallow map[string]any) {
		t.Helper()
		apply(map[string]any{"name": "approve_release", "args": map[string]any{"release": release, "allow": allow, "disallow": disallow}})
	}
	state := func(want map[string]string) {
		t.Helper()
		for code, w := range want {
			if got := c.resolve("operator", nil, remove(code)); got != w {
				t.Errorf("remove %s: %s, want %s", code, got, w)
			}
		}
	}
	joins := func(code string) bool {
		tx := c.store.Begin()
		defer tx.Release()
		return tx.Has(tables.VirtualHostData, []byte(code))
	}
	c.write(func(tx *kv.Tx) { tx.Put(tables.VirtualHostData, []byte("a"), tables.UnitKey()) })
	state(map[string]string{"a": "Open", "b": "Open"})

	approve("B", host("b"), host("a"))
	state(map[string]string{"a": "Accepted", "b": "Open"})
	if !joins("a") || !joins("b") {
		t.Error("both may join during an upgrade")
	}
	apply(remove("a"))
	if joins("a") {
		t.Error("a may still join")
	}
	approve("A", host("a"), host("b")) // back again
	state(map[string]string{"a": "Open", "b": "Accepted"})
	if !joins("a") {
		t.Error("a may not join")
	}
	apply(map[string]any{"name": "withdraw_release", "args": map[string]any{"release": "A"}})
	state(map[string]string{"a": "Open", "b": "Open"})
	if joins("a") || !joins("b") {
		t.Error("withdrawing A concerns what it allowed and nothing else")
	}
}

// TestManagedHardwareReleases: a release for SEV-SNP brings code of several types, and takes the
// place of virtual code. The operator removes that, and never a minimum version of firmware.
func TestManagedHardwareReleases(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	id, other := strings.Repeat("ab", 32), strings.Repeat("cd", 32)
	allow := map[string]any{
		"snp_host_data": []any{id}, "snp_measurement": []any{"m"}, "snp_uvm_endorsement": []any{"did:x feed 100"}, "snp_minimum_tcb": []any{"00a00f11 db18000000000004"},
	}
	c.write(func(tx *kv.Tx) {
		tx.Put(tables.VirtualHostData, []byte("a"), tables.UnitKey())
		c.call(tx, js.GovReadWrite, nil, "apply", proposalOf(t, map[string]any{"name": "approve_release", "args": map[string]any{
			"release": "snp", "allow": allow, "disallow": map[string]any{"virtual_host_data": []any{"a"}, "snp_uvm_endorsement": []any{"did:y feed"}, "snp_host_data": []any{other}},
		}}), "id")
	})
	tx := c.store.Begin()
	defer tx.Release()
	for table, key := range map[string]string{tables.SNPHostData: id, tables.SNPMeasurements: "m", tables.SNPUVMEndorsements: "did:x", tables.SNPTCBVersions: "00a00f11", tables.VirtualHostData: "a"} {
		if !tx.Has(table, []byte(key)) {
			t.Errorf("%s has no %s", table, key)
		}
	}
	for _, x := range []struct {
		name string
		args map[string]any
		want string
	}{
		{"remove_virtual_host_data", map[string]any{"host_data": "a"}, "Accepted"},
		{"remove_snp_host_data", map[string]any{"host_data": other}, "Accepted"},
		{"remove_snp_uvm_endorsement", map[string]any{"did": "did:y", "feed": "feed"}, "Accepted"},
		{"remove_snp_uvm_endorsement", map[string]any{"did": "did:x", "feed": "feed"}, "Open"},
		{"remove_snp_host_data", map[string]any{"host_data": id}, "Open"},
		{"remove_snp_minimum_tcb_version", map[string]any{"cpuid": "00a00f11"}, "Open"},
		{"set_snp_minimum_tcb_version_hex", map[string]any{"cpuid": "00a00f11", "tcb_version": "0000000000000000"}, "Open"},
	} {
		if got := c.resolve("operator", nil, map[string]any{"name": x.name, "args": x.args}); got != x.want {
			t.Errorf("%s %v: %s, want %s", x.name, x.args, got, x.want)
		}
	}
	for what, code := range map[string]string{"snp_host_data": "short", "snp_uvm_endorsement": "did:x feed", "snp_minimum_tcb": "00a00f11", "snp_chip": "x"} {
		var got struct{ Valid bool }
		c.call(tx, js.GovReadOnly, &got, "validate", proposalOf(t, map[string]any{"name": "approve_release", "args": map[string]any{"release": "r", "allow": map[string]any{what: []any{code}}}}))
		if got.Valid {
			t.Errorf("%s %q is accepted", what, code)
		}
	}
}

// TestManagedReleasesOnOtherPlatforms: as on SEV-SNP, the operator allows no code, and removes only what is replaced.
func TestManagedReleasesOnOtherPlatforms(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	type args = map[string]any
	lists := []struct {
		what, arg, table string
		bytes            int
	}{
		{"tdx_measurement", "measurement", tables.TDXMeasurements, 48},
		{"tdx_host_data", "host_data", tables.TDXHostData, 32},
		{"azure_cvm_measurement", "measurement", tables.AzureCVMMeasurements, 48},
		{"azure_cvm_host_data", "host_data", tables.AzureCVMHostData, 32},
	}
	allow, disallow := args{"tdx_minimum_tcb_evaluation": []any{"17"}}, args{}
	for _, l := range lists {
		allow[l.what], disallow[l.what] = []any{strings.Repeat("ab", l.bytes)}, []any{strings.Repeat("cd", l.bytes)}
	}
	c.write(func(tx *kv.Tx) {
		c.call(tx, js.GovReadWrite, nil, "apply", proposalOf(t, args{"name": "approve_release", "args": args{"release": "r", "allow": allow, "disallow": disallow}}), "id")
	})
	tx := c.store.Begin()
	defer tx.Release()
	alone := func(name string, a args, want string) {
		t.Helper()
		if got := c.resolve("operator", nil, args{"name": name, "args": a}); got != want {
			t.Errorf("%s %v: got %s, want %s", name, a, got, want)
		}
	}
	for _, l := range lists {
		now, replaced := strings.Repeat("ab", l.bytes), strings.Repeat("cd", l.bytes)
		if !tx.Has(l.table, []byte(now)) {
			t.Errorf("%s lacks the release", l.table)
		}
		alone("add_"+l.what, args{l.arg: replaced}, "Open")
		alone("remove_"+l.what, args{l.arg: now}, "Open")
		alone("remove_"+l.what, args{l.arg: replaced}, "Accepted")
	}
	if got, _ := tx.Get(tables.TDXMinimumTCB, tables.UnitKey()); string(got) != "17" {
		t.Errorf("got the minimum %q, want 17", got)
	}
	alone("set_tdx_minimum_tcb_evaluation", args{"number": 1}, "Open")
}

// TestWithdrawnReleaseSharesCode withdraws a release. The code that another approved release needs stays.
// Without it, the nodes of the other release could not join.
func TestWithdrawnReleaseSharesCode(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	first, second := strings.Repeat("ab", 32), strings.Repeat("cd", 32)
	apply := func(name string, args map[string]any) {
		t.Helper()
		c.write(func(tx *kv.Tx) {
			c.call(tx, js.GovReadWrite, nil, "apply", proposalOf(t, map[string]any{"name": name, "args": args}), "id")
		})
	}
	for release, id := range map[string]string{"first": first, "second": second} {
		apply("approve_release", map[string]any{"release": release, "allow": map[string]any{"snp_host_data": []any{id}, "snp_uvm_endorsement": []any{"did:x feed 100"}}})
	}
	for i, x := range []struct {
		withdrawn               string
		first, second, endorser bool
	}{{"second", true, false, true}, {"first", false, false, false}} {
		apply("withdraw_release", map[string]any{"release": x.withdrawn})
		tx := c.store.Begin()
		got := []bool{tx.Has(tables.SNPHostData, []byte(first)), tx.Has(tables.SNPHostData, []byte(second)), tx.Has(tables.SNPUVMEndorsements, []byte("did:x"))}
		tx.Release()
		if !slices.Equal(got, []bool{x.first, x.second, x.endorser}) {
			t.Errorf("%d, after %s was withdrawn: %v", i, x.withdrawn, got)
		}
	}
}
