package model

// Retention is what the nodes have last said of the members' retention. Its times are seconds since 1970, or 0 if unknown.
type Retention struct {
	// PeriodSeconds and UpTo are what members have voted for.
	PeriodSeconds int64  `json:"periodSeconds,omitempty"`
	UpTo          uint64 `json:"upTo,omitempty"`
	// Horizon is the last entry of those whose applications' transactions go. RecordedAt is the entry that has moved it.
	Horizon    uint64 `json:"horizon,omitempty"`
	RecordedAt uint64 `json:"recordedAt,omitempty"`
	// Origin is the first entry after the service's last recovery or resume. A pruned backup needs a snapshot from there on.
	Origin uint64 `json:"origin,omitempty"`
	// Pruned is up to where the primary, from which the server reads files, has erased its own.
	Pruned     uint64 `json:"pruned,omitempty"`
	PrunedTime int64  `json:"prunedTime,omitempty"`
	// Erased is the same for all nodes and their disks. It is 0 while Silent.
	Erased     uint64 `json:"erased,omitempty"`
	ErasedTime int64  `json:"erasedTime,omitempty"`
	// Silent: a node could not be asked.
	Silent bool `json:"silent,omitempty"`
	// Obstacles has sentences about the nodes that keep Erased below Horizon.
	Obstacles string `json:"obstacles,omitempty"`
}

// OrZero returns the retention, or the zero value for a network without a vote.
func (r *Retention) OrZero() Retention {
	if r == nil {
		return Retention{}
	}
	return *r
}
