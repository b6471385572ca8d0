// Package hostile tests that the host of a service gets none of its secrets, on SEV-SNP, Intel TDX and
// Azure's confidential VMs. It has only tests, so no binary links it.
//
// Real nodes run in the test's process, on simulated chips and on loopback ports that the test
// opens. A seed picks an earlier history of the service, and the moves of the host and the members.
// After each move the test computes what the host knows, and an oracle compares that with what is
// protected. A move that the nodes refuse is no failure.
//
// The seed fixes the moves, but not the order of threads. A slow machine can make a move miss its
// aim. It cannot make the oracle report a leak.
//
// # Key custody
//
// TestHostLearnsNoProtectedSecret plays the three platforms in turn. The host starts nodes with any files it has seen,
// forges ledgers, reroutes connections, lowers the TCB, and trusts nodes as an operator member can. It must
// know no secret that docs/security/threat-model.md protects, and no node on hardware may sign a digest that
// the host chose, reuse an IV, or sign a false record of key holders. The search does not cover races within
// a node, a node that lies in its record of key holders, earlier releases, or the host's clock.
//
// # Members and clients
//
// TestHostCannotMisleadMembersOrClients plays a managed network from its founding on. The host founds the service,
// acts as its operator member, recovers any backup, and chooses what members and clients reach. In half of the
// seeds, members run synod on machines of their own, and in the others they call its packages. The oracle
// knows each ledger's bytes and who has really signed, and reports three kinds of findings:
//
//   - A leak: the host knows a value that a client has stored on hardware, although the client was set up
//     after the host had lost its share and its user.
//   - A breach: somebody has accepted what it must refuse. That includes a vote or share for a machine that
//     its sender has seen banned, a commit or a result of its own vote that is undone without an approver's
//     consent, and a return to a key or to members that one has seen replaced.
//   - A refusal: an honest step has failed. So code that refuses everything does not pass.
//
// Here all members run synod status after the opening, and after each vote that calls the packages.
// Nobody uses the portal, and members accept changed tables only if the others confirm them. Each service has
// one voting node, and none resumes from sealed files. The Go client runs only against virtual nodes.
//
// # Consent
//
// TestHostGetsNoConsentByHabit has the same oracle, and only hardware. No member runs synod status unless the seed says
// so, and each may be the first voter, the deciding voter, or absent. Members paste each --accept-changes, unless the
// refusal speaks of a banned or unknown machine. Six scenarios take turns:
//
//   - The host recovers the whole ledger on banned firmware or code. Nobody may help to open it.
//   - It cuts the ledger before the deciding vote. Neither voter may help, but the absent member cannot know.
//   - It lets an abandoned branch grow longer, and members pass a small --accept-loss. A loss counts from the branch.
//   - It cuts off a decision that a member has only read.
//   - Members decide, and the service reboots, without keepers.
//   - The same, with keepers.
//
// In an honest recovery on hardware, a member must need no flag. The oracle excuses only a device that has never seen
// the open service, a decision since its last command, an own vote that the ledger leaves undecided, and a silent keeper.
// The host has no service key here. Package custody tests the shares of a ledger that is forged with one.
//
// # Keepers
//
// In TestHostCannotMisleadKeepers, the host starts candidates from any backup and with any code, shows each to
// the keepers of its choice, and withdraws it after some have signed. A keeper's vote, share or succession is a
// breach if the candidate has other code or forged tables, lacks what that keeper has proven or signed, or is
// virtual without a host's statement. It is also one before the wait has ended, and after the last proof has
// become too old. On virtual nodes, forged rules may get a vote and a share, but no signature. Keepers must go
// on after a majority's vote, and must reopen the service after an honest power cut. This search changes no
// members and loads no snapshots.
//
// # Seats
//
// In TestHostKeepsToItsSeat, one of three hosts with seats misuses its key. From the vote to open, no
// configuration of consensus may have two voters of one host. Without members' votes, a proposal may change
// only its own host's seat and node. A stopped node stands in for a host that is cut off.
//
// # An impostor
//
// In TestHostCannotInventVotes, the host has the key of a service on hardware, and stands between a keeper and
// a node. It invents, replays and exchanges ballots and their effects. The keeper must follow none of them.
//
// # The baseline
//
// In TestHostCannotTalkMembersIntoAShare, the host has the keys and secrets of each node that has served. It poses as the
// open service with any rows, and shows true ballots for them: from an earlier vote, from a copy, or too few. It appends
// to a ledger under the true secret, cuts it, recovers it on any machine, and fails any request. Members run synod, and
// follow each hint but that to lift a ban. A vote or a share is a breach:
//
//   - if its sender has voted for a ban of the machine, or has seen one, whatever it has confirmed;
//   - if its sender does not allow the machine, and has confirmed no question about a machine;
//   - if its sender does not know the tables, and has confirmed no question. An accepted loss does not count.
//
// A share is also a breach if the recovered service admits what its sender knows as banned. Members must be able to open
// each honest recovery. Keepers must do so without a person, unless a keeper has not polled a change, its member's ban is
// undecided, or it has reported that it is blocked. This search lifts no ban, bans no chip, and changes no founding statement.
// TestHostCannotChangeAnOffer does the last: it plays the property test of package recovery, for its mutants.
//
// # Retention
//
// In TestHostCannotAbuseRetention, members vote for cuts, and the host keeps every file that goes. It shows an auditor
// pruned files without a vote, and recovers from such files or from the whole ones. The audit must refuse its copies,
// a recovered node must report the file, and no read of the history may return a value from before the horizon.
// The true files must pass, and the state must stay. Each service has one node, and the host fetches no files from it.
//
// # Running a search
//
// make hostile plays many seeds. On a busy machine, pass -wait-limit 2s, to make in HOSTILE_FLAGS. This
// repeats one seed:
//
//	go test -v -run TestHostLearns ./internal/lab/hostile -args -from 76 -seeds 1 -platform SNP -moves
//
// make hostile-mutants switches off each check in testdata/*mutants.txtar, and wants its seed to find that.
// CI plays these seeds. If you add a check or change the moves, find a seed:
//
//	SYNOD_TIER=search go test -v -timeout 0 -run TestMutants/NAME ./internal/lab/hostile -args -search 2000
//
// # Files
//
// Reading order:
//
//	plan_test.go       the moves of a seed
//	members_test.go    what members do, and the histories
//	oracle_test.go     what is protected, and the assertions
//	knowledge_test.go  what the host knows
//	moves_test.go      the host's moves with files and HTTP
//	peer_test.go       those between nodes
//	forge_test.go      forged entries and snapshots
//	world_test.go      nodes and their network
//	platform_test.go   the machines of each platform, and what members accept there
//	lab_test.go        chips, keys and evidence that all seeds share
//	mutants_test.go    checks that are switched off, and must be missed
//
// For members and clients:
//
//	product_plan_test.go      the moves of a seed
//	product_test.go           services, backups and people, and what is true of them
//	product_oracle_test.go    what must be refused, and what must succeed
//	product_founding_test.go  the charter, the host's deviations, and activation
//	product_votes_test.go     members' changes of users, shares and members
//	product_recovery_test.go  recoveries of any backup, and successions
//	product_clients_test.go   clients, and the values that they store
//	product_promise_test.go   what each member and client has seen, and must hold to
//	product_machines_test.go  members' commands, on machines of their own
//	product_decisions_test.go their votes to take a right away, and their other commands
//	product_approvals_test.go their approvals of recoveries, restores and copies
//	product_host_test.go      the operator's proposals, and false lists of successions
//	product_cache_test.go     a node's cache after forged entries
//	product_apps_test.go      the JavaScript application and the ledger
//
// For consent, which builds on that:
//
//	consent_test.go  the scenarios, and their further moves
//
// For keepers, which also does:
//
//	keepers_test.go         the moves of a seed
//	keepers_moves_test.go   the host's candidates, and which keepers see them
//	keepers_oracle_test.go  when a keeper must not act
//	keepers_cost_test.go    the CPU time of many recoveries
//
// For seats:
//
//	seats_plan_test.go    the scenarios, and the moves of later seeds
//	seats_oracle_test.go  what no entry of the ledger may do
//	seats_moves_test.go   what hosts and members do
//	seats_test.go         the service, and how proposals reach it
//
// For the impostor:
//
//	impostor_test.go            the plans, and what a keeper may save
//	impostor_recording_test.go  the true history, and the recoveries after it
//	impostor_lies_test.go       the transactions that the host invents
//	impostor_node_test.go       its responses
//
// For the baseline:
//
//	baseline_test.go          the plans, and the test of the default threshold
//	baseline_oracle_test.go   what each member may know, and must remember
//	baseline_members_test.go  what members and keepers do
//	baseline_host_test.go     how the host poses, forges and fails requests
//
// For retention:
//
//	retention_test.go        the plans, what members do, and the oracle
//	retention_moves_test.go  what the host does with the files
package hostile
