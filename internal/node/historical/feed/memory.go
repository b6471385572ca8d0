package feed

import (
	"cmp"
	"context"

	"synod"
)

// eventCopies is how often a transaction is copied while its event is made and sent.
const eventCopies = 4

// fetch reads some of the transactions up to last, and counts them until the caller releases their
// weight. If there is no room, it returns only a channel to wait for.
func (f *reader) fetch(ctx context.Context, last synod.SeqNo) (read []Transaction, upTo synod.SeqNo, wait <-chan struct{}, err error) {
	m := f.all.memory
	err = m.BeginRead(ctx)
	if err != nil {
		return nil, 0, nil, err
	}
	defer m.EndRead()
	wait = m.Full(f.caller)
	if wait != nil {
		return nil, 0, wait, nil
	}
	read, upTo, err = f.all.source.Read(f.next, last, f.private)
	// The horizon can have moved during the read, which then has left transactions out.
	err = cmp.Or(f.all.source.Refuse(f.maps, f.next), err)
	if err != nil {
		return nil, 0, nil, err
	}
	m.Add(f.caller, weightOf(read))
	return read, upTo, nil, nil
}

// weightOf returns the memory of transactions whose events are sent one after the other.
func weightOf(read []Transaction) int64 {
	var sum, largest int64
	for _, t := range read {
		sum += t.Bytes()
		largest = max(largest, t.Bytes())
	}
	return sum + eventCopies*largest
}
