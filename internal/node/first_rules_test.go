package node_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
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
	testkit.NoError(t, err)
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
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(writesAll)
	_, public, err := preparedkeys.Of(t).Next()
	testkit.NoError(t, err)
	attested := newApplicant(t)
	attested.proving(t, allowedGuest(t))
	id := identity.NodeIDOf(&attested.key.PublicKey)
	evidence, err := json.Marshal(attested.body["quote_info"])
	testkit.NoError(t, err)
	row := tables.NodeInfo{Status: tables.NodeTrusted, EncryptionPubKey: public}
	row.PublicKey, err = identity.PublicKeyPEM(&attested.key.PublicKey)
	testkit.NoError(t, err)
	row.QuoteInfo.Format = "Insecure_Virtual"
	virtual := row
	testkit.NoError(t, json.Unmarshal(evidence, &row.QuoteInfo))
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
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.EncryptedLedgerSecrets, tables.UnitKey()), &sent))
	if len(sent[id]) != 0 {
		t.Error("the rekey has a secret for the host's key, want none")
	}
}

// Ballots in the table have no signature, and any further ballot has them counted.
func TestNoForgedBallotOutlastsItsConstitution(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	honest, err := os.ReadFile(s.path("constitution.js"))
	testkit.NoError(t, err)
	s.governWith(writesAll)
	id := strings.Repeat("ab", 32)
	body, err := client.ProposalBody(client.Action{Name: "trigger_ledger_chunk"})
	testkit.NoError(t, err)
	ballots := object{}
	s.allCommitted()
	tx := s.Store().Begin()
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
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.ProposalsInfo, []byte(id)), &info))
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

func certify(a *applicant) client.Action {
	return client.Action{Name: "certify", Args: object{
		"id": identity.NodeIDOf(&a.key.PublicKey), "row": object{"quote_info": a.body["quote_info"]},
		"csr": a.body["certificate_signing_request"], "from": time.Now().UTC().Format(time.RFC3339),
	}}
}

func (s *service) waits(a *applicant) {
	s.t.Helper()
	if got := s.apply(s.nodes[0], a); got.status != 200 {
		s.t.Fatalf("the join request got %d %s, want 200", got.status, got.body)
	}
}

// Whoever has a certificate from the service can take the requests of its clients.
func TestRecordHasCodeThatGotOnlyACertificate(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(certifies)
	s.pass(allow('b', securityPolicy)...)
	hosts := newApplicant(t)
	hosts.proving(t, guest(t, build('b'), securityPolicy, presentTCB))
	s.waits(hosts)
	s.proposalFails("BEGIN CERTIFICATE", certify(hosts))
	s.pass(client.Action{Name: "remove_snp_measurement", Args: object{"measurement": strings.Repeat("62", 48)}})
	wantUnprovenOrigin(t, verdictOn(t, s.outsideResponses(s.nodes[0]), nil), "a node with measurement 6262")
}

// A node with allowed code can belong to the host's own service. Its evidence and its certificate request
// are public there. With a certificate, it would take this service's requests and sign its receipts.
func TestNodeOfAnotherServiceGetsNoCertificate(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(certifies)
	other := newApplicant(t)
	other.proving(t, allowedGuest(t))
	s.proposalFails("has not asked to join", certify(other))
}

// A node knows the IDs whose evidence it has verified. A later row with such an ID can have any key.
func TestKnownIDGetsNoSecretForTheHostsKey(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(writesAll)
	attested := newApplicant(t)
	attested.proving(t, allowedGuest(t))
	id := identity.NodeIDOf(&attested.key.PublicKey)
	s.waits(attested)
	remove := client.Action{Name: "remove_node", Args: object{"node_id": id}}
	s.allCommitted()
	var row tables.NodeInfo
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.Nodes, []byte(id)), &row))
	tx := s.Store().Begin()
	_, err := s.Gate().Certify(tx, row.CertificateSigningRequest, time.Now(), 1) // as in a proposal that fails
	tx.Release()
	testkit.NoError(t, err)
	s.pass(remove)

	_, row.EncryptionPubKey, err = preparedkeys.Of(t).Next()
	testkit.NoError(t, err)
	row.Status, row.QuoteInfo.Format = tables.NodeTrusted, "Insecure_Virtual"
	s.pass(writeRows(jsonRow(t, tables.Nodes, string(id), row)))
	s.pass(client.Action{Name: "trigger_ledger_rekey"})
	s.allCommitted()
	var sent tables.LedgerSecretsForNodes
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.EncryptedLedgerSecrets, tables.UnitKey()), &sent))
	if len(sent[id]) > 0 {
		t.Error("the newest ledger secret is encrypted for the host's key, want no secret for it")
	}
}

// The application would go on, with the host's data, in a service that members take for unused.
func TestProposalUndoesNoOpening(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.governWith(writesAll)
	s.allCommitted()
	var info tables.ServiceInfo
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.Service, tables.UnitKey()), &info))
	info.Status = tables.ServiceOpening
	s.proposalFails("cannot undo", writeRows(jsonRow(t, tables.Service, string(tables.UnitKey()), info)))
}
