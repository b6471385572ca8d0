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
// There are five searches. The first is about key custody in the nodes. In the second, in product_*, the
// host also founds the service, acts as its operator member, and chooses what members and clients reach.
// That one also demands that honest steps succeed. In the third, in keepers_*, keepers take the members' part.
// In the fourth, in seats_*, three hosts have a seat each. One of them must gain no second vote, and must
// remove no other's node. In the fifth, in impostor_*, the host has the key of a service on hardware, and
// shows a keeper votes that never were.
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
// And for the second search:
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
// The third builds on the second:
//
//	keepers_test.go         the moves of a seed
//	keepers_moves_test.go   the host's candidates, and which keepers see them
//	keepers_oracle_test.go  when a keeper must not act
//	keepers_cost_test.go    the CPU time of many recoveries
//
// And for the fourth:
//
//	seats_plan_test.go    the scenarios, and the moves of later seeds
//	seats_oracle_test.go  what no entry of the ledger may do
//	seats_moves_test.go   what hosts and members do
//	seats_test.go         the service, and how proposals reach it
//
// And for the fifth:
//
//	impostor_test.go            the plans, and what a keeper may save
//	impostor_recording_test.go  the true history, and the recoveries after it
//	impostor_lies_test.go       the transactions that the host invents
//	impostor_node_test.go       its responses
package hostile
