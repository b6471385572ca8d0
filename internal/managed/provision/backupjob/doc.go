// Package backupjob makes the backups of managed networks: on request, by a schedule, continuously, or at a deletion. It
// also lists them, tests them in a rehearsal, and fetches them for a restore.
//
// Package backup has the format, and backupstore the stores. This package adds what needs a running network: ending its
// ledger file, reading from its nodes, and reporting in its status.
//
// Invariants:
//   - The name of a backup depends only on its operation, so an interrupted backup leaves no second one.
//   - A backup shares only files that this server has verified and recorded on its own disk.
//   - A restore gets only a backup that was copied and verified completely.
//   - BackupRecent is true only by a recent survey of the store.
//   - Retention deletes only backups of the network's own services, and only beside one that was just checked.
//
// Goroutines: [Runner.Run] has one for each continuous backup, renewal, survey and search, and one for expiry. Several goroutines may use a Runner.
//
// Reading order: runner.go, state.go, schedule.go; files.go, managed.go, attached.go (where files and commits come from);
// backup.go, rotate.go, base.go, made.go (whole backups); continuous.go, chain.go
// (continuous ones); final.go, expire.go (that of a deletion); pruned.go, erasure.go, family.go (after a vote for retention);
// owner.go, order.go, retention.go; survey.go, damage.go, report.go (their health); stores.go, stage.go, rehearse.go.
package backupjob
