package seats

import (
	"context"
	"errors"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/store/founding"
	"synod/internal/verify/anchors"
	"synod/internal/verify/candidate"
	"synod/internal/verify/delegation"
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
}

// ErrNoOffer is the error for a node that has recovered nothing, or for which no seat's host has vouched.
var ErrNoOffer = errors.New("no host of a seat has vouched for this node as a recovery")

// OfferAt returns the offer of the node that cl leads to. The caller must know the seats from the lost service:
// the node's own list would prove nothing.
func OfferAt(ctx context.Context, cl *client.Client, all []Seat) (*Offer, error) {
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	var answer founding.Answer
	_, err = cl.Get(ctx, anchors.FoundingPath, &answer)
	if err != nil {
		return nil, err
	}
	if answer.Current == nil {
		return nil, ErrNoOffer
	}
	statement, err := founding.Parse(answer.Current.Statement)
	if err != nil {
		return nil, err
	}
	if statement.Kind != founding.Recovery || statement.Previous == nil {
		return nil, ErrNoOffer
	}
	messages, err := candidate.Messages(ctx, cl)
	if err != nil {
		return nil, err
	}
	lost := statement.Previous
	i := slices.IndexFunc(all, func(s Seat) bool { return delegation.Vouched(messages, []string{s.HostKey}, lost.ServiceKey, key) })
	if i < 0 {
		return nil, ErrNoOffer
	}
	return &Offer{Seat: all[i].Name, URL: cl.URL(), Key: key, Lost: lost.ServiceKey, Last: lost.Last}, nil
}
