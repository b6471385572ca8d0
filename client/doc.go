// Package client calls a service, and verifies what it says.
//
// Applications use [Connect]. Its [Service] checks the service's identity and evidence against a
// policy or a pinned certificate. It makes each write take effect once, also through a change of
// primary, waits for commit, and verifies the receipt. It keeps the newest signed root, and stops
// with a [HistoryError] if the service does not extend it. [StageOf] lists its errors.
//
// With a trust file as its policy, a Service follows the recoveries that members sign.
// [ParseTrustFile] verifies saved receipts with the same file.
//
// Members and operators use [Dial]. Its [Client] only pins the service's certificate, so it also
// works with CCF and with a service that is not open. A [Member] signs governance requests with a
// key file or an external key.
//
// The package imports no server code, and stores no credentials on disk.
//
// Invariants:
//   - Credentials go only to nodes whose certificate the trusted service has signed.
//   - A Client repeats a request with a body only if the service reported that it had no effect.
//     A Service also repeats it with the same idempotency key.
//   - A Service's root only grows, and each one is proven to extend the one before. A refused root
//     or identity never changes its [State].
//   - Every loop is limited by a count, a time or the context.
//
// Service, Client and Member are safe for concurrent use. The package starts no goroutine of its own.
//
// Reading order: client.go, request.go; for Connect service.go, trust.go, history.go, call.go,
// proof.go; for members signer.go, governance.go, activate.go.
package client
