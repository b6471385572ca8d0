package node_test

import (
	"encoding/json"
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
)

// writesRows is the end of a constitution with an action that writes whatever a proposal says.
const writesRows = `
export function validate(input) {
  return input.includes('"write"') ? { valid: true } : validateActions(input);
}
export function apply(input, id) {
  const { actions: [{ name, args }] } = JSON.parse(input);
  if (name !== "write") return applyActions(input, id);
  const table = ccf.kv[args.table], key = ccf.strToBuf(args.key);
  if (args.value === undefined) table.delete(key);
  else table.set(key, ccf.strToBuf(args.value));
}
`

// governWith adds to the constitution. What is added has its own validate and apply, and
// may call those of the actions.
func (s *service) governWith(more string) {
	s.t.Helper()
	text, err := os.ReadFile(s.path("constitution.js"))
	if err != nil {
		s.t.Fatal(err)
	}
	renamed := strings.NewReplacer("export function validate(", "function validateActions(", "export function apply(", "function applyActions(").Replace(string(text))
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": renamed + more}})
}

// TestProposalCannotMakeTheLedgerUnreadable has members accept a constitution that writes what a proposal says
// to the service's own maps. What would make the ledger unreadable for a recovery, an
// audit or other nodes is refused, and governance goes on.
func TestProposalCannotMakeTheLedgerUnreadable(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := setup{interfaces: object{"self": object{"bind_address": "127.0.0.1:0", "endorsement": object{"authority": "Node"}}}}.start(t)
	s.open()
	text, err := os.ReadFile(s.path("constitution.js"))
	if err != nil {
		t.Fatal(err)
	}
	s.governWith(writesRows)

	const nodes, certificates, info = "public:ccf.gov.nodes.info", "public:ccf.gov.nodes.endorsed_certificates", "public:ccf.gov.service.info"
	unit := strings.Repeat("\x00", 8)
	outsider, err := identity.NewMember("nobody", identity.Secp256r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	deep := `{"status":"Pending","node_data":` + strings.Repeat("[", 2000) + strings.Repeat("]", 2000) + "}"
	type write struct {
		name  string
		table any
		key   string
		value any    // nil removes
		why   string // it is refused
	}
	for _, x := range []write{
		{"a name that is not text", json.RawMessage(`"public:\ud800"`), "k", "v", "its name is not UTF-8"},
		{"a node that is not JSON", nodes, "n", "rubbish", "record of node"},
		{"a node without a status", nodes, "n", "{}", "status"},
		{"a node with another spelling", nodes, "n", `{"STATUS":"Pending"}`, `"status"`},
		{"a node with nested data", nodes, "n", deep, "nested"},
		{"a node of another type", nodes, "n", `{"status":"Pending","rpc_interfaces":7}`, "record of node"},
		{"a node that is not there, removed", nodes, "n", nil, "never added"},
		{"a certificate that is none", certificates, "n", "rubbish", "certificate of node"},
		{"another's certificate", certificates, "n", outsider.CertPEM, "its key belongs to node"},
		{"no service", info, unit, nil, "want one written value"},
		{"a second service", info, "x", "{}", "want one written value"},
		{"a service that is not JSON", info, unit, "rubbish", "service record"},
		{"a service with another key", info, unit, `{"status":"Open","cert":` + strconv.Quote(outsider.CertPEM) + `}`, "without a recovery"},
		{"a service that begins nowhere", info, unit, `{"status":"Open","cert":` + strconv.Quote(s.ServiceCertificate()) + `}`, "current_service_create_txid"},
		{"a node with another encryption key", nodes, string(s.nodeID(s.nodes[0])), `{"status":"Trusted"}`, "its encryption key may not change"},
		{"a member that is not JSON", "public:ccf.gov.members.info", "m", "rubbish", `row "m"`},
		{"a configuration of another type", "public:ccf.gov.service.config", unit, "[]", "row "},
		{"a certificate that is not there, removed", certificates, "n", nil, ""},
		{"a value of the application", "public:a\x00b", "", "v", ""},
	} {
		t.Run(x.name, func(t *testing.T) {
			args := object{"table": x.table, "key": x.key}
			if x.value != nil {
				args["value"] = x.value
			}
			p, err := s.propose(client.Action{Name: "write", Args: args})
			refused, _ := errors.AsType[*synod.Error](err)
			switch {
			case x.why == "" && (err != nil || p.State != client.ProposalAccepted):
				t.Errorf("got %+v, %v, want an accepted proposal", p, err)
			case x.why != "" && (refused == nil || refused.Status != 400 || !strings.Contains(refused.Message, x.why)):
				t.Errorf("%+v, %v, want 400 with %q", p, err, x.why)
			}
		})
	}
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": string(text)}})
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	s.wantLedger()
}
