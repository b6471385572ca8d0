// Package recovery decides whether a member may vote for a recovering service, send it a share, and sign
// its succession. The command line, keepers, browsers and the operator member all ask here, through signing.Judge.
//
// On hardware, a recovery is approved without a question only if its machine is one that the member already allows,
// and its tables are those that the member already knows.
//
// Invariants:
//
//   - Review does no I/O, and does not know who calls it. Callers differ only in their Consent.
//   - All of an Offer is the host's choice. Nothing in Known or in a Consent may come from the host.
//   - The word of a recovering node can add a doubt or a refusal, and never answers one.
//   - Only Lift ends a ban or a removal.
//   - Only Verdict.Accept makes an Approval, and only that encrypts a share for a founding statement.
//
// Reading order: baseline.go, ban.go, policy.go, seen.go, offer.go, verdict.go, consent.go, share.go, review.go, machine.go, history.go,
// changes.go, removals.go, notice.go, vote.go, next.go.
package recovery
