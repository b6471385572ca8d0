package seats

import (
	"context"
	"errors"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/member/candidate"
	"synod/internal/member/state"
	"synod/internal/store/founding"
)

// Offer is a host's ledger, on a node that has begun to recover the service from it.
type Offer struct {
	Seat string `json:"seat"`
	URL  string `json:"url"`
	// Key is the fingerprint of the recovery's new key, and Lost that of the service whose ledger it has read.
	// The seat's host has signed both.
	Key  string `json:"key"`
	Lost string `json:"lost"`
	// Last is the last transaction that the recovery keeps. It is only the node's word.
	Last synod.TxID `json:"last"`

	History History `json:"-"`
	// IsBackup says that the ledger is from a backup, so the seat's host may have later commits.
	IsBackup bool `json:"-"`
}

// ErrNoOffer is the error for a node that has recovered nothing, or for which no seat's host has vouched.
var ErrNoOffer = errors.New("no host of a seat has signed this node's key as that of a recovery")

// OfferAt returns the offer of the node that cl leads to. The caller must know the seats from the lost service:
// the node's own list would prove nothing.
func OfferAt(ctx context.Context, cl *client.Client, all []Seat) (*Offer, error) {
	key, history, err := HistoryAt(ctx, cl)
	if err != nil {
		return nil, err
	}
	if len(history) == 0 {
		return nil, ErrNoOffer
	}
	messages, err := candidate.Messages(ctx, cl)
	if err != nil {
		return nil, err
	}
	seat := history.VouchedBy(messages, all)
	if seat == "" {
		return nil, ErrNoOffer
	}
	lost := history[0].Previous
	isBackup := history.VouchedBy(delegation.WithoutBackups(messages, key), all) != seat
	return &Offer{Seat: seat, URL: cl.URL(), Key: key, Lost: lost.ServiceKey, Last: lost.Last, History: history, IsBackup: isBackup}, nil
}

// History has the recoveries that have led to a node's key, newest first. It is only the node's word.
type History []*founding.Statement

// HistoryAt returns the fingerprint of the key that cl accepts, and its history.
func HistoryAt(ctx context.Context, cl *client.Client) (key string, _ History, _ error) {
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return "", nil, err
	}
	answer, err := state.FetchFoundings(ctx, cl)
	if err != nil {
		return "", nil, err
	}
	return key, HistoryOf(&answer, key), nil
}

// HistoryOf returns the history of a key, which is empty if no recovery has made that.
func HistoryOf(answer *founding.Answer, key string) History {
	var h History
	for _, row := range slices.Backward(append(slices.Clip(answer.Earlier), answer.Current)) {
		if row == nil {
			break
		}
		s, err := founding.Parse(row.Statement)
		if err != nil || s.Kind != founding.Recovery || s.Previous == nil || s.Previous.Last.SeqNo == 0 || s.ServiceKey != key {
			continue
		}
		h = append(h, s)
		key = s.Previous.ServiceKey
	}
	return h
}

// VouchedBy returns the name of the seat whose host has vouched for the newest recovery, or "".
func (h History) VouchedBy(messages [][]byte, all []Seat) string {
	for _, s := range all {
		if len(h) > 0 && delegation.Vouched(messages, []string{s.HostKey}, h[0].Previous.ServiceKey, h[0].ServiceKey) {
			return s.Name
		}
	}
	return ""
}

// Ledger says how far a history takes the lost service, which had the earlier keys before. ok is false if the
// history is that of another service.
func (h History) Ledger(lost string, earlier []string) (_ Ledger, ok bool) {
	end := slices.IndexFunc(h, func(s *founding.Statement) bool { return s.Previous.ServiceKey == lost })
	if end < 0 {
		i := slices.IndexFunc(h, func(s *founding.Statement) bool { return slices.Contains(earlier, s.Previous.ServiceKey) })
		if i < 0 {
			return Ledger{}, false
		}
		return Ledger{Key: EarlierKey, Last: h[i].Previous.Last}, true
	}
	i := h.sinceOpening() - 1
	if i < end {
		return Ledger{Key: LaterKey, Last: h[i].Previous.Last}, true
	}
	return Ledger{Key: LostKey, Last: h[end].Previous.Last}, true
}

// Keys returns the last key with which the service was open, and those before it. h must not be empty.
func (h History) Keys() (lost string, earlier []string) {
	n := h.sinceOpening()
	for _, s := range h[n:] {
		earlier = append(earlier, s.Previous.ServiceKey)
	}
	return h[n-1].Previous.ServiceKey, earlier
}

// sinceOpening counts the newest recoveries that began with the same shares, which each opening replaces.
//
// A recovery that never opened adds a view and transactions, but no commit of a user. If these counted, a host
// that lags would win by starting twice.
func (h History) sinceOpening() int {
	n := 1
	for n < len(h) && h[n].Tables.Shares == h[0].Tables.Shares {
		n++
	}
	return n
}
