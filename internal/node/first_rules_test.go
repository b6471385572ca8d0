package node_test

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// The host chooses the first constitution of a service. These tests let it leave something behind
// for the members who take the service over.

// writesAll is the end of a constitution with an action that writes rows, and can remove its own traces.
const writesAll = `
export function validate(input) { return input.includes('"rows"') ? { valid: true } : validateActions(input); }
export function apply(input, id) {
  const { actions: [{ name, args }] } = JSON.parse(input);
  if (name !== "rows") return applyActions(input, id);
  for (const [table, key, value] of args.rows) ccf.kv[table].set(ccf.strToBuf(key), ccf.strToBuf(value));
  if (args.hide) ccf.kv["public:ccf.gov.proposals_info"].delete(ccf.strToBuf(id));
}
`

func jsonRow(t *testing.T, table, key string, value any) []string {
	t.Helper()
	text, err := tables.Marshal(value)
	succeeds(t, err)
	return []string{table, key, string(text)}
}

func writeRows(rows ...[]string) client.Action {
	return client.Action{Name: "rows", Args: object{"rows": rows}}
}

func (s *service) proposalFails(why string, action client.Action) {
	s.t.Helper()
	if _, err := s.propose(action); err == nil || !strings.Contains(err.Error(), why) {
		s.t.Errorf("got %v, want a refusal with %q", err, why)
	}
}

// Evidence is public, and does not cover the key for which a node's ledger secrets are encrypted.
func TestProposalPairsNoEvidenceWithTheHostsKey(t *testing.T) {
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(writesAll)
	hostsKey, public, err := identity.NewNodeEncryptionKey()
	succeeds(t, err)
	attested := newApplicant(t)
	attested.proving(t, allowedGuest(t))
	id := identity.NodeIDOf(&attested.key.PublicKey)
	evidence, err := json.Marshal(attested.body["quote_info"])
	succeeds(t, err)
	row := tables.NodeInfo{Status: tables.NodeTrusted, EncryptionPubKey: public}
	row.PublicKey, err = identity.PublicKeyPEM(&attested.key.PublicKey)
	succeeds(t, err)
	row.QuoteInfo.Format = "Insecure_Virtual"
	virtual := row
	succeeds(t, json.Unmarshal(evidence, &row.QuoteInfo))
	pending, gone := row, row
	pending.Status, virtual.Status = tables.NodePending, tables.NodePending
	gone.Status, gone.RetiredCommitted = tables.NodeRetired, true
	write := func(info tables.NodeInfo) client.Action { return writeRows(jsonRow(t, tables.Nodes, string(id), info)) }

	const why = "only by its own request"
	s.proposalFails(why, write(pending))
	s.proposalFails(why, client.Action{Name: "rows", Args: object{"rows": [][]string{jsonRow(t, tables.Nodes, string(id), pending)}, "hide": true}})
	s.pass(write(virtual))
	s.proposalFails(why, write(pending))
	s.pass(write(gone)) // as in a ledger that the host has written and recovered
	s.proposalFails(why, write(row))

	s.pass(client.Action{Name: "trigger_ledger_rekey"})
	s.allCommitted()
	var sent tables.LedgerSecretsForNodes
	succeeds(t, json.Unmarshal(s.PublicRow(tables.EncryptedLedgerSecrets, tables.UnitKey()), &sent))
	for _, secret := range sent[id] {
		if raw, err := secrets.DecryptLabelled(hostsKey, secret.EncryptedSecret, nil); err == nil && bytes.Equal(raw, newestSecret(s.Node)) {
			t.Error("the host's key opens the newest ledger secret, want no secret for it")
		}
	}
}

// Ballots in the table have no signature, and any further ballot has them counted.
func TestNoForgedBallotOutlastsItsConstitution(t *testing.T) {
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	honest, err := os.ReadFile(s.path("constitution.js"))
	succeeds(t, err)
	s.governWith(writesAll)
	id := strings.Repeat("ab", 32)
	body, err := client.ProposalBody(client.Action{Name: "trigger_ledger_chunk"})
	succeeds(t, err)
	ballots := object{}
	s.allCommitted()
	tx := s.Store.Begin()
	tx.ForEach(tables.Members, func(member, _ []byte) bool {
		ballots[string(member)] = client.BallotFor
		return true
	})
	tx.Release()
	s.pass(writeRows([]string{tables.Proposals, id, string(body)},
		jsonRow(t, tables.ProposalsInfo, id, object{"proposer_id": id, "state": "Open", "ballots": ballots})))

	s.pass(writeRows(jsonRow(t, tables.Constitution, string(tables.UnitKey()), string(honest)))) // drops nothing itself
	s.allCommitted()
	var info tables.ProposalInfo
	succeeds(t, json.Unmarshal(s.PublicRow(tables.ProposalsInfo, []byte(id)), &info))
	if info.State != tables.ProposalDropped {
		t.Errorf("the proposal with forged ballots is %s, want %s", info.State, tables.ProposalDropped)
	}
	s.auditPasses(s.nodes[0])
}

// certifies is the end of a constitution that shows the certificate for a node, and leaves no row.
const certifies = `
export function validate(input) { return input.includes('"certify"') ? { valid: true } : validateActions(input); }
export function apply(input, id) {
  const { actions: [{ name, args }] } = JSON.parse(input);
  if (name !== "certify") return applyActions(input, id);
  ccf.kv["public:ccf.gov.nodes.info"].set(ccf.strToBuf(args.id), ccf.jsonCompatibleToBuf(args.row));
  throw new Error(ccf.network.generateEndorsedCertificate(args.csr, args.from, 1));
}
`

// Whoever has a certificate from the service can take the requests of its clients.
func TestRecordHasCodeThatGotOnlyACertificate(t *testing.T) {
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(certifies)
	hosts := newApplicant(t)
	hosts.proving(t, guest(t, build('b'), securityPolicy, presentTCB))
	s.proposalFails("BEGIN CERTIFICATE", client.Action{Name: "certify", Args: object{
		"id": identity.NodeIDOf(&hosts.key.PublicKey), "row": object{"quote_info": hosts.body["quote_info"]},
		"csr": hosts.body["certificate_signing_request"], "from": time.Now().UTC().Format(time.RFC3339),
	}})
	wantUnprovenOrigin(t, verdictOn(t, s.outsideAnswers(s.nodes[0]), nil), "a node with measurement 6262")
}
