// Package recovery decides whether a member may vote for a recovering service, send it a share, and sign
// its succession. The command line, keepers and browsers all ask here.
//
// Invariants:
//
//   - Review does no I/O, and does not know who calls it. Callers differ only in their Consent.
//   - All of an Offer is the host's choice. Nothing in Known or in a Consent may come from the host.
//   - Only Verdict.Accept makes an Approval, and only that encrypts a share for a founding statement.
//
// Reading order: seen.go, offer.go, verdict.go, review.go, history.go, changes.go, notice.go, consent.go, next.go, vote.go.
package recovery
