// Package attach follows services that others run, such as those with seats. It fills their status, from which the
// portal, the alerts, the notifications of votes and the backups work as they do for a managed network.
//
// Invariants:
//
//   - The server holds no key of the service, and sends it only reads. So each party may attach a server.
//   - The status has only a certificate that follows from the trust file.
//   - The hosts choose their addresses. One enters the status only after it has shown the service's certificate, and
//     never if it leads to this machine or is link-local, unless the owner has named it.
//   - A node that the server cannot reach may be well, so its health is the primary's word.
//   - After a rollback or a fork, HistoryProven is False until the network is deleted, and no backup expires.
//
// Goroutines: [Options.Run] has one for each network. That one owns a prover's, and that of a running backup.
//
// Reading order: attach.go, prover.go, contacts.go, observe.go, health.go, conditions.go, recovery.go, operation.go.
package attach
