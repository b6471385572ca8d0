// Package keeper takes a member's part in a recovery, so that no person has to. A keeper is a monitor (see
// package monitor) with a delegated key, and a copy of its member's encryption key.
//
// Invariants:
//
//   - A vote, a share and a signature that helps a key to its majority each follow a review by
//     package recovery, in the same round. No approval is remembered, so a restart changes nothing.
//   - With seats, it votes only for a ledger that is as long as those of a majority; see offers.go.
//   - The keeper acts only while all that it has seen is on disk.
//   - A succession is in the keeper's record before it is signed; see package records. Each later candidate
//     must continue that history, unless a majority has signed another without the keeper; see fork.go.
//   - Reports are public. They name no file or address of the keeper's machine.
//
// The package prints nothing. Its only goroutines ask all addresses at once, and end within the round.
// Package keepercmd has the commands.
//
// Reading order: round.go, survey.go, recover.go, check.go, bans.go, offers.go, clock.go, records.go, upkeep.go, fork.go, restore.go,
// directory.go, setup.go, accept.go, status.go.
package keeper
