package constitutions_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// withFile is the default constitution with a file after its actions.
func withFile(file string) string {
	return strings.Replace(constitutions.Default(), "// validate says", file+"\n// validate says", 1)
}

// ask evaluates an expression in a constitution; a throw is a text.
func (c *consortium) ask(source, expression string) string {
	c.t.Helper()
	tx := c.store.Begin()
	defer tx.Release()
	out, err := c.engine.CallGov(c.t.Context(), js.GovCall{
		Module: "constitution", Source: source + "\nexport function ask() { return " + expression + "; }", Function: "ask", Tx: tx,
	})
	if thrown, ok := errors.AsType[*js.Exception](err); ok {
		return thrown.Reason
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return string(out)
}

// shopHours is an action as files have it that were written for CCF's sample.
const shopHours = `
actions.set(
  "set_shop_hours",
  new Action(
    function (args) { checkType(args.hours, "object", "hours"); },
    function (args) { ccf.kv["public:ccf.gov.shop.hours"].set(getSingletonKvKey(), ccf.jsonCompatibleToBuf(args.hours)); },
  ),
);`

// TestActionsMadeForCCF: a file written for CCF's sample constitution works after the
// default actions, with the helpers as they are or with its own.
func TestActionsMadeForCCF(t *testing.T) {
	own := `
class Action { constructor(validate, apply) { this.validate = validate; this.apply = apply; } }
function checkType(value, type, field) { if (typeof value !== type) throw new Error(field + " must be of type " + type); }
const getSingletonKvKey = () => new ArrayBuffer(8);`
	for name, file := range map[string]string{"helpers": shopHours, "its own helpers": own + shopHours} {
		t.Run(name, func(t *testing.T) {
			c := newConsortium(t, tables.ServiceOpen)
			source := withFile(file)
			good := proposalOf(t, map[string]any{"name": "set_shop_hours", "args": map[string]any{"hours": map[string]any{"mon": 8}}})
			bad := proposalOf(t, map[string]any{"name": "set_shop_hours", "args": map[string]any{"hours": 8}})
			if got := c.ask(source, "validate("+quoted(t, good)+").valid"); got != "true" {
				t.Errorf("validate: %s", got)
			}
			if got := c.ask(source, "validate("+quoted(t, bad)+").description"); !strings.Contains(got, "hours must be of type object") {
				t.Errorf("validate refuses: %s", got)
			}
			tx := c.store.Begin()
			defer tx.Release()
			_, err := c.engine.CallGov(t.Context(), js.GovCall{
				Module: "constitution", Source: source, Function: "apply", Args: []any{good, "id"}, Access: js.GovReadWrite, Tx: tx,
			})
			if got, _ := tx.Get("public:ccf.gov.shop.hours", tables.UnitKey()); err != nil || string(got) != `{"mon":8}` {
				t.Errorf("apply: %s %v", got, err)
			}
		})
	}
}

// TestEveryNameIsFree declares each global again, as a file after the actions may do.
func TestEveryNameIsFree(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	var names []string
	if err := json.Unmarshal([]byte(c.ask(constitutions.Default(), "Object.keys(globalThis)")), &names); err != nil {
		t.Fatal(err)
	}
	file, n := "", 0
	for _, name := range names {
		if name != "ccf" && name != "console" && name != "snp_attestation" {
			file += "const " + name + " = undefined;\n"
			n++
		}
	}
	if n < 50 {
		t.Fatalf("%d names: %v", n, names)
	}
	proposal := proposalOf(t, map[string]any{"name": "set_recovery_threshold", "args": map[string]any{"recovery_threshold": 1}})
	if got := c.ask(withFile(file), "validate("+quoted(t, proposal)+")"); got != `{"valid":true,"description":""}` {
		t.Errorf("got %v, want %s", got, `{"valid":true,"description":""}`)
	}
}

// TestHelpersOfCCF: the helpers mean what they mean in CCF's sample constitution
// (CCF: samples/constitutions/default/actions.js).
func TestHelpersOfCCF(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	c.write(func(tx *kv.Tx) {
		c.put(tx, tables.ServiceConfiguration, tables.UnitKey(), tables.ServiceConfig{RecoveryThreshold: 1})
	})
	for _, x := range [][2]string{
		{`checkType(null, "string?", "x")`, ""},
		{`checkType(undefined, "array?", "x")`, ""},
		{`checkType(null, "object", "x")`, ""},
		{`checkType(1, "string", "x")`, "Error: x must be of type string but is number"},
		{`checkType({}, "array", "x")`, "Error: x must be an array"},
		{`checkType(1.5, "integer?", "x")`, "Error: x must be an integer"},
		{`checkEnum("a", ["a", "b"], "x")`, ""},
		{`checkEnum("c", ["a", "b"], "x")`, "Error: x must be one of"},
		{`checkBounds(undefined, 1, 2, "x")`, ""},
		{`checkBounds(0, 1, null, "x")`, "Error: x must be greater than 1"},
		{`checkBounds(3, null, 2, "x")`, "Error: x must be lower than 2"},
		{`checkArrayLength([], 1, null, "x")`, "Error: x must be an array of minimum 1 elements"},
		{`checkArrayLength("ab", 1, null, "x")`, "Error: x must be an array"},
		{`checkArrayBufferLength("abc", null, 2, "x")`, "Error: x must be an array of maximum 2 elements"},
		{`checkLength([1], 1, 1, "x")`, ""},
		{`checkNone(null)`, ""},
		{`checkNone({})`, "Error: "},
		{`checkEntityId("ab", "x")`, "Error: x must contain exactly 64 characters"},
		{`checkValidCpuid("00a00f11", "x")`, ""},
		{`checkValidCpuid("00A00F11", "x")`, "Error: x must be"},
		{`checkValidTcbVersionHex("d315000000000004", "x")`, ""},
		{`cpuid_length_bytes * tcb_version_length_bytes`, "32"},
		{`checkX509CertBundle("no", "x")`, "Error: x must be a valid X509 certificate"},
		{`checkJwks({ keys: [] }, "x")`, ""},
		{`checkJwks({ keys: [{ kid: "a", kty: "RSA" }] }, "x")`, "Error: "},
		{`parseUrl("https://a.b:1/c?d=e#f")`, `{"scheme":"https","authority":"a.b:1","path":"/c","query":"d=e","fragment":"f"}`},
		{`parseUrl("c")`, `{"path":"c"}`},
		{`[...new Uint8Array(hexStrToBuf("00fF"))]`, `[0,255]`},
		{`hexStrToBuf("0")`, "Error: Hex string invalid: length must be multiple of 2"},
		{`hexStrToBuf("0g")`, "Error: Hex string invalid: Non-hex character"},
		{`getSingletonKvKey().byteLength`, "8"},
		{`getActiveRecoveryMembersCount()`, "2"},
		{`checkRecoveryThreshold({ recovery_threshold: 1 }, {})`, ""},
		{`checkRecoveryThreshold({ recovery_threshold: 1 }, { recovery_threshold: 9 })`, "Error: Cannot set recovery threshold to 9"},
		{`checkReconfigurationType({}, { reconfiguration_type: "x" })`, "Error: Cannot change reconfiguration type from"},
		{`[invalidateOtherOpenProposals, setServiceCertificateValidityPeriod, setNodeCertificateValidityPeriod, updateServiceConfig].every((f) => typeof f === "function")`, "true"},
	} {
		expression, want := x[0], x[1]
		if got := c.ask(constitutions.Default(), expression); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: %s, want %s", expression, got, want)
		}
	}
}

func quoted(t *testing.T, text string) string {
	t.Helper()
	b, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
