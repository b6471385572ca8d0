// Package gov implements the governance of a service: members, proposals, ballots and runs
// of the constitution. It is an app.App with the /gov endpoints.
//
// Callers are authenticated by internal/node/auth, and scripts run in internal/script/js. A
// request changes only its own transaction. The effects of apply on the node come from
// [Node.Effects] and happen when the transaction commits.
//
// Invariants:
//
//   - A failed request changes nothing: every error, also one of resolve or apply,
//     drops the transaction.
//   - The proposal, the member's signed request and every effect of an
//     accepted proposal are writes of one transaction, so that an auditor can
//     replay them (CCF: doc/audit).
//   - Each evaluation of the constitution or of a ballot is one fresh run of
//     its module, limited by the service's runtime options or by the defaults
//     if these allow more.
//   - Every error response is logged once, in gov.logged.
//   - The classic API and the dated API write the same rows. They differ only in paths,
//     in the form of responses, and in some error codes.
//
// The package starts no goroutine. The App is read-only once made; handlers
// run in the goroutines of requests.
//
// Reading order: gov.go, routes.go, version.go, ident.go, create.go, replay.go,
// resolve.go, script.go, proposal.go, ballot.go, ack.go, recovery.go; then the
// read-only endpoints: service.go, module.go, policy.go, jwk.go,
// entity.go, node.go, transaction.go, openapi.go; and jwtkey.go for apply. The
// classic API of CCF 4 to 6 begins in classic.go.
package gov
