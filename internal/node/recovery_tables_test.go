package node_test

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strconv"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A former primary can have written any row. afterRecovery says for each built-in table why such a row
// gives nobody a secret of a service that is recovered on hardware: one of these two, or another reason.
const (
	inDigest           = "a digest in the founding statement covers it"
	replacedByRecovery = "the recovery replaces or ends its rows"
)

var afterRecovery = map[string]string{
	tables.MemberCerts:          inDigest,
	tables.MemberEncryptionKeys: inDigest,
	tables.Members:              inDigest,
	tables.UserCerts:            inDigest,
	tables.Users:                inDigest,
	tables.NodeCodeIDs:          inDigest,
	tables.VirtualMeasurements:  inDigest,
	tables.VirtualHostData:      inDigest,
	tables.SNPMeasurements:      inDigest,
	tables.SNPHostData:          inDigest,
	tables.SNPUVMEndorsements:   inDigest,
	tables.SNPTCBVersions:       inDigest,
	tables.NewShareHolders:      inDigest,
	tables.SNPChips:             inDigest,
	tables.SNPPlatformFlags:     inDigest,
	tables.TDXMeasurements:      inDigest,
	tables.TDXHostData:          inDigest,
	tables.TDXGracePeriod:       inDigest,
	tables.TDXMinimumTCB:        inDigest,
	tables.AzureCVMMeasurements: inDigest,
	tables.AzureCVMHostData:     inDigest,
	tables.NodeJoinPolicy:       inDigest,
	tables.ServiceConfiguration: inDigest,
	tables.Constitution:         inDigest,
	tables.Modules:              inDigest,
	tables.JSRuntime:            inDigest,
	tables.Endpoints:            inDigest,
	tables.CACertBundles:        inDigest,
	tables.JWTIssuers:           inDigest,
	tables.JWTSigningKeys:       inDigest, // and the recovery removes fetched keys
	tables.JWTSigningCerts:      inDigest, // the same
	tables.JWTSigningKeyV1:      inDigest,
	tables.JWTSigningKeyIssuer:  inDigest,
	tables.Shares:               inDigest,
	tables.SealedResume:         inDigest,
	tables.LedgerSignatures:     inDigest,
	tables.BoundShares:          inDigest,
	tables.LastingRoot:          inDigest,
	tables.UserIDs:              inDigest,
	tables.EndedKeys:            inDigest,
	tables.Seats:                inDigest,
	tables.Retention:            inDigest,
	tables.CCFSealedKeys:        inDigest,

	tables.Nodes:                   replacedByRecovery,
	tables.NodeStarts:              replacedByRecovery,
	tables.NodeStatements:          replacedByRecovery,
	tables.Raft:                    replacedByRecovery,
	tables.Service:                 replacedByRecovery,
	tables.PreviousServiceIdentity: replacedByRecovery,
	tables.PreviousServiceRoot:     replacedByRecovery,
	tables.CCFSigningIdentities:    replacedByRecovery,
	tables.ProposalsInfo:           replacedByRecovery,
	tables.Suspensions:             replacedByRecovery,
	tables.Signatures:              replacedByRecovery,
	tables.COSESignatures:          replacedByRecovery,
	tables.Tree:                    replacedByRecovery,
	tables.EncryptedLedgerSecrets:  replacedByRecovery,
	tables.SubmittedShares:         replacedByRecovery,
	tables.LastRecoveryType:        replacedByRecovery,
	tables.Recovery:                replacedByRecovery,

	tables.MemberAcks:               "only a member's own signature activates it",
	tables.NodeEndorsedCertificates: "the new service key has signed none of them",
	tables.Keepers:                  "a node verifies the member's signature of a delegation at each use, and a keeper checks a recovery itself",
	tables.Successions:              "a statement counts only for the key that it names, which a former primary cannot foresee, and verifiers check members' signatures",
	tables.SignedRecoveries:         "a row keeps only permits in force, which a digest covers",
	tables.SeatNodes:                "a recovery retires the nodes that it names, and a node needs a seat before the service opens",
	tables.NodeReaders:              "a row only takes a node's vote away",
	tables.Proposals:                "only an open proposal is carried out",
	tables.GovHistory:               "it is a record for auditors",
	tables.COSEHistory:              "it is a record for auditors",
	tables.COSERecentProposals:      "a replayed proposal has a new ID, and no ballots; the threat model names the limit",
	tables.ModulesBytecode:          "nodes compile the source, and run no stored bytecode",
	tables.ModulesVersion:           "it is only reported",
	tables.InterpreterFlush:         "a write only discards interpreters",
	tables.Snapshots:                "no node begins from an older snapshot but the recovered one, which the statement names",
	tables.HistoricalLedgerSecret:   "it yields only secrets for entries before the recovery",
	tables.ServiceEndorsement:       "it names keys for receipts before the recovery, which a former primary can sign anyway",
	tables.RekeyDue:                 "a row only causes a rekey",
	tables.Foundings:                "the recovery writes the only row that can name the new key",
	tables.Idempotency:              "it is private, and a row only replays a response to its own caller",
	tables.LastingRootKeys:          "it is private, and a former primary knows the root's key anyway; the threat model names the limit",
	tables.IndexSegments:            "it is private, and decides only what searches and feeds find; the threat model names the limit",
	tables.IndexBlocks:              "nodes read its blocks only from the ledger, by their digests",
	tables.ListSegments:             "a forged row only hides a vote, which members' checks take for a doubt, and which an audit finds",
	tables.ListBlocks:               "nodes read its blocks only from the ledger, by their digests",
	tables.Horizon:                  "a forged row only deletes old transactions, behind a snapshot, and an audit finds it",
	tables.KeptCounts:               "a forged row only hides a vote in a pruned file; the threat model names the limit",
	tables.RetentionClock:           "a forged row only shortens the period, as a host's clocks can",
	tables.Notes:                    "no node acts on it, and readers check members' signatures",
	tables.CIKeys:                   "such a key signs only notes, and the member's signature is checked at each use",
	tables.CCFSnapshotStatus:        "only CCF's nodes use it",
	tables.CCFSnapshotCreate:        "only CCF's nodes use it",
	tables.CCFSealedShares:          "only CCF's nodes use it",
	tables.CCFSealingNames:          "only CCF's nodes use it",
}

func TestEveryTableIsClassifiedForARecovery(t *testing.T) {
	t.Parallel()
	found := 0
	for _, name := range []string{"names.go", "ccf7.go"} {
		file, err := parser.ParseFile(token.NewFileSet(), "../store/tables/"+name, nil, 0)
		testkit.NoError(t, err)
		for n := range ast.Preorder(file) {
			literal, ok := n.(*ast.BasicLit)
			if !ok {
				continue
			}
			table, err := strconv.Unquote(literal.Value)
			if err != nil || table == tables.PublicPrefix || strings.HasSuffix(table, ".") {
				continue // a prefix
			}
			if found++; afterRecovery[table] == "" {
				t.Errorf("%s: got no entry in afterRecovery, want the reason why a forged row gives nobody a secret", table)
			}
		}
	}
	if found != len(afterRecovery) {
		t.Errorf("got %d tables, want the %d of afterRecovery", found, len(afterRecovery))
	}
}

// The other tables change without a vote. In a digest, they would teach members to ignore its warning.
func TestDigestsCoverExactlyTheClassifiedTables(t *testing.T) {
	t.Parallel()
	digests := func(maps ...kv.MapWrites) founding.Digests {
		store := kv.New()
		testkit.NoError(t, store.Commit(&kv.WriteSet{Maps: maps}, synod.TxID{View: 2, SeqNo: 1}))
		tx := store.Begin()
		defer tx.Release()
		d, err := founding.DigestsOf(tx, founding.JoinPolicyTables)
		testkit.NoError(t, err)
		return d
	}
	for table, why := range afterRecovery {
		row := kv.MapWrites{Name: table, Writes: []kv.Write{{Key: tables.UnitKey(), Value: []byte(`"x"`)}}}
		if got, want := digests(row) != digests(), why == inDigest; got != want {
			t.Errorf("a write to %s changes a digest: got %v, want %v, because %s", table, got, want, why)
		}
	}
}

// The host can name a directory for local unsealing, also an empty one. Members then submit shares as usual.
func TestRecoveryReplacesTheClassifiedTablesWhateverTheHostConfigures(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, unsealing := range []bool{false, true} {
		t.Run(fmt.Sprint("unsealing=", unsealing), func(t *testing.T) {
			t.Parallel()
			old := openOn(t, allowedGuest(t))
			own := hostDataOf(securityPolicy)
			testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
				id := []byte(old.ID().Node)
				tx.Put(tables.NodeStarts, id, []byte("1"))
				tx.Put(tables.SubmittedShares, id, []byte(`"AA=="`))
				tx.Put(tables.ProposalsInfo, id, []byte(`{"state":"Open"}`))
				return tables.PutJSON(tx, tables.NodeStatements, id, tables.NodeStatement{HostData: own, Policy: fmt.Sprintf("%x", sha256.Sum256(nil))})
			}))
			old.allCommitted()
			testkit.NoError(t, old.stop())

			s := &service{t: t, app: old.app, dir: t.TempDir(), members: old.members, shares: old.shares, user: old.user, machine: old.machine}
			testkit.NoError(t, os.CopyFS(s.path("ledger"), os.DirFS(old.path("ledger"))))
			testkit.NoError(t, os.WriteFile(s.path("previous.pem"), []byte(old.ServiceCertificate()), 0o600))
			command := s.recoverCommand()
			if unsealing {
				set(command, t.TempDir(), "recover", "previous_sealed_ledger_secret_location")
			}
			s.launch(command, s.directories())
			s.reopen()
			opened := s.Store().Begin()
			opened.EachMap(func(table string, written synod.SeqNo, rows int) bool {
				if afterRecovery[table] == replacedByRecovery && rows > 0 && uint64(written) < s.Origin().Load() {
					t.Errorf("%s: got %d rows of the lost service, want them replaced", table, rows)
				}
				return true
			})
			opened.Release()

			s.pass(client.Action{Name: "remove_snp_host_data", Args: object{"host_data": own}})
			tx := s.Store().Begin()
			defer tx.Release()
			if s.Platform().CheckOwnEvidence(tx) == nil {
				t.Error("a node with removed host data may seal and resume, want an error")
			}
		})
	}
}

// Members can allow host data without the text of its security policy, as approve_release does.
func TestRecoveryWithAllowedCodeKeepsTheDigests(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	old.pass(client.Action{Name: "add_snp_host_data", Args: object{"host_data": hostDataOf(securityPolicy), "security_policy": ""}})
	old.allCommitted()
	response, _ := old.founded()
	if _, statement := old.recover(false).founded(); statement.Tables != response.Anchor.Tables {
		t.Errorf("digests: got %+v, want the anchor's, %+v", statement.Tables, response.Anchor.Tables)
	}
}
