package model

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// Retention is what the nodes have last said of the members' retention. Its times are seconds since 1970, or 0 if unknown.
type Retention struct {
	// PeriodSeconds and UpTo are what members have voted for.
	PeriodSeconds int64  `json:"periodSeconds,omitempty"`
	UpTo          uint64 `json:"upTo,omitempty"`
	// VotedBy is an entry by which that vote had passed, or 0 if that is not known.
	VotedBy uint64 `json:"votedBy,omitempty"`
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

// Needed returns the entry up to which all copies must be erased. With a period, the copies always lag behind the
// horizon, so then any entry will do.
func (r Retention) Needed() uint64 {
	if r.PeriodSeconds == 0 {
		return max(r.UpTo, r.Horizon)
	}
	return max(r.UpTo, 1)
}

// HasHad reports whether the service with a key is the network's present one, or one before it. That includes the
// services from which it was restored.
func (s Status) HasHad(service string) bool {
	return service != "" && slices.Contains(s.Lineage(), service)
}

// SharedUpTo returns up to which entry the ledger of the service with a key is part of the network's present ledger. After
// a restore, later entries of the two have the same numbers, but nothing else in common. "" stands for any of its services.
func (s Status) SharedUpTo(service string) uint64 {
	if service != "" && service == ServiceKey(s.ServiceCertificate) {
		return math.MaxUint64
	}
	beforeOrigin := s.Retention.OrZero().Origin - 1 // the highest number if the origin is not known
	lowest := uint64(math.MaxUint64)
	for _, previous := range slices.Backward(s.PreviousIdentities) {
		kept := beforeOrigin
		if previous.KeptUpTo != 0 {
			kept = previous.KeptUpTo
		}
		if ServiceKey(previous.Certificate) == service {
			return kept
		}
		lowest = min(lowest, kept)
	}
	return lowest
}

// Continues reports whether the network's history has a service that another network ran.
func (s Status) Continues(other Status) bool {
	return slices.ContainsFunc(other.OwnServices(), s.HasHad)
}

// SharedWith decides whether the backups of a service count for the network's erasure. They do if the service is in its
// history, or in that of a deleted network from which it was restored: that one may have had a recovery after the restored
// backup. Beyond upTo, such a backup may have rows that the network has deleted, whatever its own numbers say. A backup that
// names no service counts, so the caller must go by its name.
func (s Status) SharedWith(service string, deleted []Deleted) (upTo uint64, counts bool) {
	if service == "" || s.HasHad(service) {
		return s.SharedUpTo(service), true
	}
	hadIt := func(d Deleted) bool { return d.Status.HasHad(service) && s.Continues(d.Status) }
	return 1, slices.ContainsFunc(deleted, hadIt) // only the first entry is known to be in both ledgers
}

// BlocksErasure reports whether a backup may have what the network's members have voted to erase.
func (s Status) BlocksErasure(b BackupRecord, deleted []Deleted) bool {
	voted := s.Retention.OrZero()
	shared, counts := s.SharedWith(b.Service, deleted)
	return voted.Horizon > 0 && counts && min(b.Erased, shared) < voted.Needed()
}

// RestoreWarning says in whole sentences what the restore of a backup would undo of the network's retention, or returns "".
func (s Status) RestoreWarning(b BackupRecord) string {
	if s.Retention == nil || !s.HasHad(b.Service) {
		return ""
	}
	voted := s.Retention
	last := min(b.Seqno, s.SharedUpTo(b.Service))
	var sentences []string
	if last < voted.RecordedAt {
		sentences = append(sentences, fmt.Sprintf("The backup is from before the horizon moved to transaction %d, so the restore brings back transactions and rows that were erased.", voted.Horizon))
	}
	if last < voted.VotedBy && (voted.PeriodSeconds > 0 || voted.UpTo > 0) {
		sentences = append(sentences, "The backup lacks the members' last vote for retention, so the restore ends that retention until they vote again.")
	}
	return strings.Join(sentences, " ")
}
