package tables

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"synod"
)

// Members can let old transactions of applications go (docs/internals/decisions/028-retention.md).

// RetentionPolicy is the row of Retention. Without a row, a service keeps its whole history.
type RetentionPolicy struct {
	PeriodSeconds int64       `json:"period_seconds,omitempty"` // transactions go when they are older than this
	UpTo          synod.SeqNo `json:"up_to,omitempty"`          // transactions up to this one go
}

// HorizonRecord is the row of Horizon. It only moves forward.
type HorizonRecord struct {
	SeqNo synod.SeqNo `json:"seqno"` // up to here, the service keeps no transactions of applications
	Time  int64       `json:"time"`  // seconds since 1970 at which SeqNo was signed, or 0 if unknown; up to 0.6.0, of the last signature up to SeqNo
	Kept  uint64      `json:"kept"`  // how many transactions from 1 to SeqNo are kept
}

// RunningTime is the row of RetentionClock that has the key of a unit.
type RunningTime struct {
	Seconds int64 `json:"seconds"` // how long a primary has run since members first set a period
}

// TimeMark is each other row of RetentionClock. It says when the transaction in its key was committed, at the latest.
type TimeMark struct {
	Time    int64 `json:"time"`    // seconds since 1970
	Running int64 `json:"running"` // in the seconds of RunningTime
}

// SeqNoKey returns the key of a row of KeptCounts or RetentionClock. Such keys sort as their numbers do.
func SeqNoKey(seqno synod.SeqNo) []byte {
	return fmt.Appendf(nil, "%020d", seqno)
}

// ParseSeqNoKey is the inverse of SeqNoKey. It accepts only the keys that this returns.
func ParseSeqNoKey(key []byte) (synod.SeqNo, bool) {
	n, err := strconv.ParseUint(string(key), 10, 64)
	return synod.SeqNo(n), err == nil && bytes.Equal(key, SeqNoKey(synod.SeqNo(n)))
}

// ParseKeptCount reads a row of KeptCounts.
func ParseKeptCount(key, value []byte) (seqno synod.SeqNo, count uint64, ok bool) {
	seqno, ok = ParseSeqNoKey(key)
	err := json.Unmarshal(value, &count)
	return seqno, count, ok && err == nil
}

// IsKept reports whether a transaction that writes to a map stays in the ledger below the horizon. That holds for the
// public maps of the service itself: votes, signatures and the chain of ledger secrets.
func IsKept(name string) bool {
	return strings.HasPrefix(name, PublicPrefix+reservedCategory) || strings.HasPrefix(name, SynodPrefix)
}
