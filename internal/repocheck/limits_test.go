package repocheck

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// limitConstants names the constant behind each row of docs/reference/limits.md.
var limitConstants = map[string]string{
	"Request body (default)":                                           "node/config.DefaultBodySizeMax",
	"Name or value of a header (default)":                              "node/config.DefaultHeaderSizeMax",
	"Headers in a request (default)":                                   "node/config.DefaultHeadersCountMax",
	"Request line and headers together":                                "node/httpd.headMax",
	"Connections of an interface (default)":                            "node/httpd.SessionsMax",
	"Concurrent HTTP/2 streams of a connection (default)":              "node/config.DefaultStreamsMax",
	"Memory for all clients (default, on a large node)":                "node/memory.clientsMax",
	"Wait for commit, with `x-synod-wait`":                             "node/frontend.waitMax",
	"Proposal, unless the limit of a body is changed":                  "node/config.DefaultProposalSizeMax",
	"Requests that wait for their handler on a node":                   "node/frontend.waitingMax",
	"Wait in that queue":                                               "node/frontend.queueWaitMax",
	"Age of an idempotency key":                                        "node/idempotency.AgeMax",
	"Idempotency keys with their responses, each at least 256 bytes":   "node/memory.recordsMax",
	"Response that is kept for a repeat":                               "node/idempotency.ResponseMax",
	"Executions of a request that conflicts with others":               "node/frontend.attemptsMax",
	"Wait for a turn after a conflict":                                 "node/frontend.turnWaitMax",
	"Time for which one turn holds other writes":                       "node/frontend.turnMax",
	"Run time in turns after which a request gets no more":             "node/frontend.turnsTimeMax",
	"Ledger entry of one transaction":                                  "consensus/apply.EntryMax",
	"Name of a map":                                                    "store/kv.NameMax",
	"Uncommitted transactions (default)":                               "node/config.DefaultUncommittedTxMax",
	"Size of all uncommitted entries, on a large node":                 "consensus.uncommittedBytesMax",
	"Change feeds on a node":                                           "node/historical.feedsMax",
	"Change feeds of one caller":                                       "node/historical.callerFeedsMax",
	"Maps in one change feed":                                          "node/nodeapi.changedMapsMax",
	"Indexes on a node":                                                "node/host.indexesMax",
	"Contents of an entry":                                             "ledgerapp/wire.ContentsMax",
	"Collections, besides the default one":                             "ledgerapp/wire.CollectionsMax",
	"Name of a collection":                                             "ledgerapp/wire.CollectionIDMax",
	"Tags of an entry":                                                 "ledgerapp/wire.EntryTagsMax",
	"Bytes of a tag":                                                   "ledgerapp/wire.TagMax",
	"Tags, counted in each collection":                                 "ledgerapp/wire.TagsMax",
	"Sources":                                                          "ledgerapp/wire.SourcesMax",
	"Bytes of a source's name":                                         "ledgerapp/wire.SourceIDMax",
	"Entries or names on a page":                                       "ledgerapp/wire.PageMax",
	"Users that administrators add":                                    "ledgerapp.usersMax",
	"Roles of a user":                                                  "ledgerapp.userRolesMax",
	"Custom roles":                                                     "ledgerapp.rolesMax",
	"Actions of a role":                                                "ledgerapp.roleActionsMax",
	"Bytes of a user's ID, a role or an action":                        "ledgerapp.nameMax",
	"Line of an import or export":                                      "ledgerapp/entries/logfile.RecordMax",
	"Text of a gzipped export before its next proof":                   "ledgerapp/entries.unprovedMax",
	"Lines of a gzipped export before its next proof":                  "ledgerapp/entries.unprovedLinesMax",
	"Columns of an imported CSV file":                                  "ledgerapp/entries/logfile.columnsMax",
	"Entries of a batch":                                               "ledgerapp.batchLinesMax",
	"Bytes of a batch, also after gzip is undone":                      "ledgerapp.batchBytesMax",
	"Unpacked batches in one large node":                               "node/memory.unpackedMax",
	"Entries of one manifest":                                          "ledgerapp/wire/manifest.EntriesMax",
	"JSON values in a field of a receipt or an export's line":          "ledgerapp/wire.fieldValuesMax",
	"All actions of a role together":                                   "ledgerapp.roleBytesMax",
	"Body of a request about users or roles":                           "ledgerapp.manageBodyMax",
	"First users of a managed ledger, in each list":                    "managed/api.firstUsersMax",
	"Largest heap that members can allow":                              "script/js.heapMax",
	"Largest stack of the engine, which gets 5/8 of `max_stack_bytes`": "script/js.stackMax",
	"Data that one call writes":                                        "script/js.writtenMax",
	"Headers of a response":                                            "script/js.propertyEnumMax",
	"Iterations of PBKDF2. The time limit usually ends it earlier":     "script/js.iterationsMax",
	"Hashes in a result of HKDF":                                       "script/js.hkdfBlocksMax",
	"Key that AES-KW wraps":                                            "crypto/keywrap.TargetMax",
	"Open proposals of one member":                                     "node/gov.openMax",
	"Size of these proposals together":                                 "node/gov.openBytesMax",
	"Characters in the title of a proposal's reason":                   "base/reason.titleMax",
	"Characters in its description":                                    "base/reason.descriptionMax",
	"Links of a reason":                                                "base/reason.linksMax",
	"Characters in a link":                                             "base/reason.linkMax",
	"Characters in a ballot's comment":                                 "base/reason.commentMax",
	"Size of a ballot":                                                 "node/gov.ballotMax",
	"Longest run time of a ballot":                                     "node/gov.ballotLimitMax",
	"Time by which a proposal may be ahead of the node's clock":        "node/gov.aheadMax",
	"Descriptions of actions in a constitution":                        "script/actiondesc.countMax",
	"Size of one description":                                          "script/actiondesc.sizeMax",
	"Levels of its JSON":                                               "script/actiondesc.depthMax",
	"Pending nodes":                                                    "node/join.pendingMax",
	"Join request":                                                     "node/join.joinRequestMax",
	"Snapshot that a joining node fetches (default)":                   "node/config.DefaultFetchSnapshotSizeMax",
	"Launch document":                                                  "image/launch.DocumentSizeMax",
	"Values of a node":                                                 "image/launch.ValuesSizeMax",
	"Files that the values name":                                       "image/launch.FilesMax",
	"Size of these files together":                                     "image/launch.FilesSizeMax",
	"Wait for the disk or network device":                              "image/guest.deviceWait",
	"Time servers":                                                     "image/launch.TimeServersMax",
	"Wait for the time at boot":                                        "image/guest.timeWait",
	"Wait for DHCP":                                                    "image/guest.dhcpWait",
	"Boot of a managed machine":                                        "managed/provision/qemu.bootTimeout",
	"Request body of the management API":                               "managed/azure.BodyMax",
	"Elements on a page of a list":                                     "managed/azure.pageSizeMax",
	"Networks in a subscription (default)":                             "managed/azure.DefaultNetworksMax",
	"Burst of writes by one caller (default)":                          "managed/azure.DefaultWritesMax",
	"Members of a new network":                                         "managed/azure.membersMax",
	"Constitution of a new network":                                    "managed/azure.constitutionMax",
	"Read replicas of a network":                                       "managed/azure.readersMax",
	"Zones of a network":                                               "managed/azure.zonesMax",
	"Tags of a resource":                                               "managed/azure.tagsMax",
	"Shortest interval of scheduled backups":                           "managed/azure.backupEveryMin",
	"Finished operations that are kept for a network":                  "managed/model.operationsOfNetworkMax",
	"Networks whose public tables the portal keeps indexed":            "managed/browse.indexesMax",
	"History of tables in the portal, without governance":              "managed/browse.historyBytesMax",
	"Open invitations of a network":                                    "managed/model.invitationsMax",
	"Bytes of the purpose in an invitation":                            "managed/model.purposeMax",
	"Validity of an invitation":                                        "managed/model.InvitationLifeMax",
	"Access tokens of one user":                                        "managed/model.tokensMax",
	"Validity of an access token, in days":                             "managed/model.TokenDaysMax",
}

var limitUnits = map[string]int64{
	"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30,
	"s": int64(time.Second), "min": int64(time.Minute), "h": int64(time.Hour), "days": int64(24 * time.Hour),
}

func TestDocumentedLimitsEqualTheConstants(t *testing.T) {
	constants := constantExpressions(t)
	durations := strings.NewReplacer("time.Second", fmt.Sprint(limitUnits["s"]), "time.Minute", fmt.Sprint(limitUnits["min"]), "time.Hour", fmt.Sprint(limitUnits["h"]))
	rows := regexp.MustCompile(`(?m)^\| (.+) \| (\d[\d,]*) ?(.*) \|$`).FindAllStringSubmatch(readText(t, "docs/reference/limits.md"), -1)
	if len(rows) != len(limitConstants) {
		t.Errorf("docs/reference/limits.md has %d limits, want %d as in limitConstants", len(rows), len(limitConstants))
	}
	for _, row := range rows {
		name := limitConstants[row[1]]
		want, err := types.Eval(token.NewFileSet(), nil, token.NoPos, durations.Replace(constants[name]))
		if err != nil {
			t.Errorf("%s: found no value for the constant %q: correct limitConstants (%v)", row[1], name, err)
			continue
		}
		number, err := strconv.ParseInt(strings.ReplaceAll(row[2], ",", ""), 10, 64)
		if err != nil || fmt.Sprint(number*limitUnits[row[3]]) != want.Value.ExactString() {
			t.Errorf("docs/reference/limits.md: %s: got %s %s, want %s = %s", row[1], row[2], row[3], name, constants[name])
		}
	}
}

// constantExpressions returns the source of each constant's value, by names such as "node/gov.ballotMax".
func constantExpressions(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	parsed(t, func(p pkg, file *ast.File, _ *token.FileSet) {
		dir := strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, "synod/"), "internal/")
		for _, decl := range file.Decls {
			consts, ok := decl.(*ast.GenDecl)
			if !ok || consts.Tok != token.CONST {
				continue
			}
			for _, spec := range consts.Specs {
				if spec, ok := spec.(*ast.ValueSpec); ok {
					for i, value := range spec.Values {
						all[dir+"."+spec.Names[i].Name] = types.ExprString(value)
					}
				}
			}
		}
	})
	return all
}
