package model

import "strings"

// Attachment names a service that others run. The server only reads it: see package attach.
type Attachment struct {
	// URLs are addresses of nodes, each https://HOST:PORT.
	URLs []string `json:"urls"`
	// FilesURL is an interface of a node that serves ledger files to anybody, or "".
	FilesURL  string `json:"filesUrl,omitempty"`
	TrustFile string `json:"trustFile"`
}

// AddressOf returns the host and the port of one of an Attachment's URLs.
func AddressOf(url string) string { return strings.TrimPrefix(url, "https://") }

// Addresses returns the hosts and ports of the URLs.
func (a *Attachment) Addresses() []string {
	addresses := make([]string, len(a.URLs))
	for i, url := range a.URLs {
		addresses[i] = AddressOf(url)
	}
	return addresses
}

// IsAttached reports whether others run the network's nodes. That never changes.
func (n Network) IsAttached() bool { return n.Desired.Attached != nil }

// NodeCount returns the number of voters that the network should have.
func (n Network) NodeCount() int {
	if n.IsAttached() {
		return n.Status.IntendedNodes
	}
	return n.Desired.NodeCount
}

// HistoryInDoubt reports whether an old backup may be the only copy of transactions that an attached service has lost.
func (n Network) HistoryInDoubt() bool {
	return n.IsAttached() && n.Condition(ConditionHistoryProven).Status != "True"
}

// HasLostHistory reports whether an attached service has shown a rollback or a fork.
func (n Network) HasLostHistory() bool { return n.Condition(ConditionHistoryProven).Status == "False" }

// AcceptsLoss reports whether an owner has accepted a loss, and the status still describes the earlier history.
func (n Network) AcceptsLoss() bool { return !n.Desired.LossAcceptedAt.Equal(n.Status.LossAcceptedAt) }

// ReasonNotProven is the reason of ConditionHistoryProven while a service serves, but does not prove its history.
const ReasonNotProven = "NotProven"

// ReasonNotAvailable is the reason of ConditionQuorumAtRisk and ConditionDegraded while an attached network takes no writes.
const ReasonNotAvailable = "NotAvailable"

// ReasonNoPrimary is the reason of ConditionAvailable during an election.
const ReasonNoPrimary = "NoPrimary"

// ErrNoFiles refuses what needs the ledger files of an attached network.
var ErrNoFiles = &Error{
	Code:    CodeOperationNotAllowed,
	Message: "This server cannot read the network's ledger files. An owner attaches the network again, with --files-url.",
}
