// Package year lets the events of a year happen to a managed network within minutes, on the real binaries.
//
//	make year YEAR_SEEDS=21-40 YEAR_EVENTS=50
//	make year YEAR_SEEDS=1 YEAR_PLAN='rekey power-cut join:full-disk'
//
// It needs root and loop devices on linux/amd64. YEAR_PARALLEL seeds run at a time: allow at most three for each
// free CPU. A failure prints a directory with all logs, and the command that repeats the plan, but not its timing.
// make year-mutants puts the faults of testdata/mutants.txtar into the product, and runs a plan with and without each.
//
// Each seed founds a managed ledger: three nodes, three to five members with keepers, and a continuous backup in a
// bucket. Two proxies with the first day's trust file keep writing. Certificates last minutes, keepers wait two
// seconds, and alerts have no delay. The server's other times are the real ones. Every fourth seed is founded by
// the last release, which make builds unless YEAR_OLD names a directory with its binaries. In seeds 2, 6, 10 and
// so on, members first vote for a retention of one minute. In seeds 3, 7, 11 and so on, they vote for cuts, and the
// bucket has no Object Lock.
//
// The server with its nodes has one disk, and the other parties have another. Each is ext4 in an image, and loses
// all unsynced data in a power cut. The binaries are linked with package wallclock, so that the server's clock can
// be wrong. Events happen to a node, the machine, its clock, the store, members, the service or its history. About a third begin
// during the repair of the last one: at once (now:), when a node joins (join:), or after a few seconds (soon:).
// With unseen:power-cut, keepers are paused from before a deciding ballot until the power has failed.
//
// After each repair, an observer that imports only the standard library looks for three findings:
//
//   - A lost write: each committed write must be in the ledger once, in its transaction. A restore may lose only
//     those since a minute before BackupRecent was last True. The bucket must have a sound backup. With retention,
//     no entry may go before its period has passed, whatever the server's clock says.
//     Each transaction that retention has not taken must be in a file that the nodes use, and after the deletion of
//     the network in a backup.
//   - A false claim: conditions and figures must agree with the observer's own writes and with the bucket, within
//     40 seconds. A lasting fault must reach the webhook, and its alert must end again. An entry whose period has
//     passed must come to get 410, while its status, the state and later receipts stay. While HistoryErased is True,
//     no file of a node, the server or a store may have an erased write. The observer decrypts what it finds at any
//     position of any file, with the ledger secrets that the members' shares open.
//   - No return: within four minutes, and the time of people's commands, all clients must write, the network must
//     be healthy, and all keepers ready.
//
// Each command of a person is judged too. Votes and the set-up of a new key are free. A lost directory, a recovery
// without a majority of keepers, and the upgrade have their known steps. All else is a needless action.
//
// The search has these limits:
//
//   - A power cut tears no sector. It can miss a forgotten sync of a directory, because any other sync commits the
//     shared journal.
//   - A hung disk is a frozen file system, which still serves reads. Members' clocks, and the times of files, are
//     always right.
//   - The server of the last release is replaced before the first event. Its nodes meet no power cut before their
//     upgrade has begun.
//   - No clock advances while a member is away, and only keepers see the deployed JavaScript.
//   - With retention, a write that is lost during a repair of more than a minute can pass as gone.
//   - The gap of a pair of power cuts is made by hand. Files are not judged until a restore has ended. After a wrong
//     clock, the date of an erasure is not judged, but the members' cut is.
//   - A full disk has room again before the next event, and no restore goes back behind a change of members or a removal.
//
// Reading order: plan_test.go (a seed becomes a list of events), year_test.go (the run, and the checks after each
// event), events_test.go, changes_test.go and history_test.go (the events), members_test.go and votes_test.go (how members live),
// people_test.go (what else they may have to do), and actions_test.go (which counts that). world_test.go founds the network,
// and machine_test.go, disk_test.go, clock_test.go and store_test.go are what the events break.
// The judge is package observer.
package year
