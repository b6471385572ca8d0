package propdiff

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"synod/internal/crypto/identity"
	"synod/internal/script/appsource"
	"synod/internal/store/tables"
)

// Fact is a change in words. Old is "" for something new, and New is "" for something removed.
type Fact struct {
	What string `json:"what"`
	Old  string `json:"old"`
	New  string `json:"new"`
	// Text reports that the values are texts of several lines, such as code.
	Text bool `json:"text,omitempty"`
	// Action names the action whose arguments have the whole new value, for readers that compare it themselves.
	Action string `json:"action,omitempty"`
}

var wholeIn = map[string]string{tables.Modules: "set_js_app", tables.Endpoints: "set_js_app", tables.Constitution: "set_constitution"}

// subjects name the rows of tables. {key} stands for the key of a row.
var subjects = map[string]string{
	tables.MemberCerts:                  "Certificate of member {key}",
	tables.MemberEncryptionKeys:         "Encryption key of member {key}, for a recovery share",
	tables.Members:                      "Member {key}",
	tables.MemberAcks:                   "",
	tables.UserCerts:                    "Certificate of user {key}",
	tables.UserIDs:                      "",
	tables.EndedKeys:                    "End of all access with the key {key}",
	tables.Users:                        "User {key}",
	tables.Nodes:                        "Node {key}",
	tables.NodeEndorsedCertificates:     "",
	tables.NodeCodeIDs:                  "Nodes with code {key}",
	tables.VirtualMeasurements:          "Virtual nodes with measurement {key}",
	tables.VirtualHostData:              "Virtual nodes with host data {key}",
	tables.SNPMeasurements:              "Nodes with measurement {key}",
	tables.SNPHostData:                  "Nodes with host data {key}",
	tables.SNPUVMEndorsements:           "Machine images endorsed by {key}",
	tables.SNPTCBVersions:               "Oldest firmware of CPU {key}",
	tables.SNPChips:                     "Chip {key} in the list of allowed chips",
	tables.SNPPlatformFlags:             "Required value of platform flag {key}",
	tables.TDXMeasurements:              "Nodes on Intel TDX with measurement {key}",
	tables.TDXHostData:                  "Nodes on Intel TDX with host data {key}",
	tables.TDXMinimumTCB:                "Oldest TCB evaluation of Intel TDX",
	tables.TDXGracePeriod:               "Grace period for outdated firmware on Intel TDX",
	tables.AzureCVMMeasurements:         "Nodes on Azure's confidential VMs with measurement {key}",
	tables.AzureCVMHostData:             "Nodes on Azure's confidential VMs with host data {key}",
	tables.NodeJoinPolicy:               "Node join policy",
	tables.Service:                      "Service",
	tables.ServiceConfiguration:         "Service",
	tables.Constitution:                 "Constitution",
	tables.Modules:                      "{key}",
	tables.JSRuntime:                    "Application",
	tables.Endpoints:                    "{key}",
	tables.CACertBundles:                "CA bundle {key}",
	tables.JWTIssuers:                   "Tokens from {key}",
	tables.JWTSigningKeys:               "Key {key} of a token issuer",
	tables.SealedResume:                 "Resume without recovery shares",
	tables.BoundShares:                  "Recovery shares",
	tables.LastingRoot:                  "Lasting root",
	tables.LedgerSignatures:             "Ledger signatures",
	tables.Retention:                    "Retention",
	tables.Seats:                        "Seat {key}",
	tables.SeatNodes:                    "Node in the seat {key}",
	tables.GovPrefix + "synod.permits":  "Permit {key}",
	tables.GovPrefix + "synod.releases": "Release {key}",

	tables.GovPrefix + "synod.ledger_type":    "Type of the ledger",
	tables.GovPrefix + "synod.ledger_users":   "User {key} of the ledger",
	tables.GovPrefix + "synod.ledger_issuers": "Audiences of tokens from {key}",

	tables.GovPrefix + "synod.added_members": "",
	tables.GovPrefix + "synod.setup":         "",
	tables.NewShareHolders:                   "", // the margins show the threshold that follows

	tables.ModulesBytecode: "", tables.ModulesVersion: "", tables.InterpreterFlush: "",
	tables.Proposals: "", tables.ProposalsInfo: "", tables.COSEHistory: "", tables.COSERecentProposals: "", tables.Suspensions: "",
}

// Facts describes changes in words. names has the names of members and users by ID.
func Facts(changes []Change, names map[string]string) []Fact {
	facts := []Fact{}
	keys := keyNames(changes, names)
	for at, c := range changes {
		subject, known := subjects[c.Table]
		if !known {
			subject = "Table " + c.Table + ", {key}"
		}
		if subject == "" {
			continue // it follows from another change, or changes with each proposal
		}
		what := strings.TrimSuffix(strings.ReplaceAll(subject, "{key}", keys[at]), ", ")
		first := len(facts)
		switch c.Table {
		case tables.Modules:
			facts = append(facts, moduleFacts(what, c)...)
		case tables.Constitution, tables.NodeJoinPolicy:
			facts = append(facts, Fact{What: what, Old: textOf(c.Old), New: textOf(c.New), Text: true})
		case tables.MemberCerts, tables.UserCerts:
			facts = append(facts, Fact{What: what, Old: certificate(c.Old), New: certificate(c.New)})
		case tables.MemberEncryptionKeys, tables.CACertBundles, tables.JWTSigningKeys:
			facts = append(facts, presence(what, c))
		default:
			if pem := []byte("-----BEGIN "); !known && (bytes.HasPrefix(c.Old, pem) || bytes.HasPrefix(c.New, pem)) {
				facts = append(facts, Fact{What: what, Old: textOf(c.Old), New: textOf(c.New), Text: true})
				break
			}
			facts = append(facts, fieldsOf(what, c)...)
		}
		for i := first; i < len(facts); i++ {
			facts[i].Action = wholeIn[c.Table]
		}
	}
	return facts
}

// StatesSource reports whether the row has no code before and after, but the source that an application states.
func (c Change) StatesSource() bool {
	states := func(value []byte) bool { return value == nil || appsource.Parse(string(value)) != nil }
	return c.Table == tables.Modules && c.Key == "/"+appsource.Module && states(c.Old) && states(c.New)
}

// moduleFacts describes a module by its text, and a stated source by its files.
func moduleFacts(what string, c Change) []Fact {
	if !c.StatesSource() {
		return []Fact{{What: what, Old: textOf(c.Old), New: textOf(c.New), Text: true}}
	}
	describe := func(s *appsource.Source) string {
		if s == nil {
			return ""
		}
		return Visible(fmt.Sprintf("%s; digest %.16s", s.Describe(), s.Digest))
	}
	before, after := appsource.Parse(string(c.Old)), appsource.Parse(string(c.New))
	facts := []Fact{{What: "Stated source", Old: describe(before), New: describe(after)}}
	if before == nil || after == nil || len(before.Files) == 0 || len(after.Files) == 0 {
		return facts
	}
	all := maps.Clone(before.Files)
	maps.Copy(all, after.Files)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if before.Files[name] != after.Files[name] {
			facts = append(facts, Fact{What: "Stated source " + Visible(name), Old: before.Files[name], New: after.Files[name], Text: true})
		}
	}
	return facts
}

func textOf(value []byte) string {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	return strings.ToValidUTF8(string(value), "\ufffd")
}

func certificate(value []byte) string {
	if value == nil {
		return ""
	}
	c, err := identity.ParseCertPEM(bytes.TrimRight(value, "\x00"))
	if err != nil {
		return "not a readable certificate"
	}
	return Visible(fmt.Sprintf("%s, valid until %s", c.Subject.CommonName, c.NotAfter.UTC().Format("2 Jan 2006")))
}

// presence is for values that say nothing to people.
func presence(what string, c Change) Fact {
	f := Fact{What: what}
	if c.Old != nil {
		f.Old = "present"
	}
	if c.New != nil {
		f.New = "present"
		if c.Old != nil {
			f.New = "replaced"
		}
	}
	return f
}

// fieldsOf compares two JSON values field by field.
func fieldsOf(what string, c Change) []Fact {
	before, after := Fields(c.Table, c.Old), Fields(c.Table, c.New)
	var facts []Fact
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if before[name] == after[name] {
			continue
		}
		one := what
		if name != "" {
			one += ": " + name
		}
		facts = append(facts, Fact{What: one, Old: before[name], New: after[name]})
	}
	if len(facts) == 0 && (c.Old == nil) != (c.New == nil) { // a row without fields
		return []Fact{presence(what, c)}
	}
	return facts
}

// hidden are fields that repeat others, or that only code uses. They are in the rows of nodes and of the service.
var hidden = []string{"cert", "attestation", "certificate signing request", "encryption pub key", "quote info, endorsements", "current service create txid"}

// Fields returns the values in a row by their names. In the tables of Synod, names and states are in words, and
// values that say nothing, such as null, are left out. All else is as it is written.
func Fields(table string, value []byte) map[string]string {
	out := map[string]string{}
	if len(value) == 0 {
		return out
	}
	var v any
	in := json.NewDecoder(bytes.NewReader(value))
	in.UseNumber()
	if !json.Valid(value) || in.Decode(&v) != nil {
		if out[""] = Visible(string(value)); !utf8.Valid(value) {
			out[""] = fmt.Sprintf("0x%x", value)
		}
		return out
	}
	if _, ours := subjects[table]; !ours {
		ownLeaves(out, "value", v)
		return out
	}
	var walk func(name string, v any)
	walk = func(name string, v any) {
		if (table == tables.Nodes || table == tables.Service) && slices.Contains(hidden, name) {
			return
		}
		switch v := v.(type) {
		case nil:
		case map[string]any:
			for key, field := range v {
				switch {
				case name == "" && key != "" && key == dataFields[table]:
					ownLeaves(out, "data", field)
				case name == "" && key == "openapi":
					if text, _ := json.Marshal(field); field != nil && string(text) != "{}" { // it was JSON before
						out["description"] = fmt.Sprintf("SHA-256 %.8x…", sha256.Sum256(text))
					}
				default:
					walk(strings.TrimPrefix(name+", "+wordsFor(key), ", "), field)
				}
			}
		case []any:
			var items []string
			for _, item := range v {
				text, _ := json.Marshal(item) // it was JSON before
				if s, ok := item.(string); ok && !strings.Contains(s, ",") {
					text = []byte(s)
				}
				items = append(items, inWords(name, string(text)))
			}
			if name == "who may call" && len(items) == 0 {
				items = []string{anybody}
			}
			if len(items) > 0 {
				out[name] = strings.Join(items, ", ")
			}
		case string:
			if v != "" {
				out[name] = inWords(name, v)
			}
		default:
			ownLeaves(out, name, v)
		}
	}
	walk("", v)
	return out
}

// ownLeaves adds the data of a member, user or node. Applications compare its names and values, so they are
// shown as they are written. Quotes tell apart what would look the same, such as false and the text "no".
func ownLeaves(out map[string]string, name string, v any) {
	switch v := v.(type) {
	case nil:
	case map[string]any:
		if len(v) == 0 && name != "data" {
			out[name] = "{}"
		}
		for key, field := range v {
			if strings.ContainsAny(key, `,"⟨`) {
				key = strconv.Quote(key)
			}
			ownLeaves(out, name+", "+Visible(key), field)
		}
	case string:
		if v == "yes" || v == "no" || v == "empty" || v != strings.TrimSpace(v) || json.Valid([]byte(v)) || strings.Contains(v, "⟨") {
			v = strconv.Quote(v)
		}
		out[name] = cmp.Or(Visible(v), "empty")
	case bool:
		out[name] = map[bool]string{true: "yes", false: "no"}[v]
	default:
		text, _ := json.Marshal(v) // it was JSON before
		out[name] = Visible(string(text))
	}
}

const anybody = "anybody"

// known are words for the values of some fields. Other values are shown as they are written: case can matter.
var known = map[string]map[string]string{
	"": {"AllowedToJoin": "may join"},
	"who may call": {
		"no_auth": anybody, "user_cert": "users with a certificate", "member_cert": "members with a certificate", "any_cert": "anybody with a certificate",
		"jwt": "users with a token", "user_cose_sign1": "users with a signed message",
	},
	"mode": {"readonly": "read only", "readwrite": "read and write", "historical": "read earlier states"},
}

func inWords(field, value string) string {
	if text, ok := known[field][value]; ok {
		return text
	}
	if field == "status" && camel.MatchString(value) { // such as WaitingForRecoveryShares
		return strings.ToLower(capital.ReplaceAllString(value, "$1 $2"))
	}
	return Visible(value)
}

// dataFields name the one field of a table's rows that is shown as "data".
var dataFields = map[string]string{tables.Members: "member_data", tables.Users: "user_data", tables.Nodes: "node_data", tables.Service: "service_data"}

// fieldNames are words for fields whose names say too little.
var fieldNames = map[string]string{
	"authn_policies": "who may call", "js_module": "file", "js_function": "function",
	"forwarding_required": "forwarding", "max_heap_bytes": "memory limit in bytes", "max_stack_bytes": "stack limit in bytes", "max_execution_time_ms": "time limit in ms",
	"log_exception_details": "exceptions in the log", "return_exception_details": "exceptions in responses",
	"cose_only":      "COSE only (a smaller ledger that does not show which node signed)",
	"period_seconds": "period in seconds", "up_to": "last transaction to delete",
	"maximum_node_certificate_validity_days": "longest validity of node certificates in days", "maximum_service_certificate_validity_days": "longest validity of the service certificate in days",
}

var camel = regexp.MustCompile(`^([A-Z][a-z]+)+$`)

var capital = regexp.MustCompile(`([a-z0-9])([A-Z])`)

var snake = regexp.MustCompile(`^[a-z0-9_]+$`)

// wordsFor returns the name of a field in words. A field that is added to a row must not get the name of another.
func wordsFor(name string) string {
	if text, ok := fieldNames[name]; ok {
		return text
	}
	text := strings.ReplaceAll(name, "_", " ")
	if !snake.MatchString(name) || slices.Contains(slices.Collect(maps.Values(fieldNames)), text) || text == "description" || text == "data" {
		return Visible(strconv.Quote(name))
	}
	return text
}
