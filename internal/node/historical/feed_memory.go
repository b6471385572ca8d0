package historical

import (
	"cmp"
	"context"
	"errors"

	"synod"
)

// eventCopies is how often a transaction is copied while its event is made and sent.
const eventCopies = 4

// fetch reads some of the transactions up to last, and counts them until the caller releases their
// weight. If there is no room, it returns only a channel to wait for.
func (f *feed) fetch(ctx context.Context, last synod.SeqNo) (read changes, wait <-chan struct{}, err error) {
	m := f.h.feedMemory
	err = m.BeginRead(ctx)
	if err != nil {
		return read, nil, err
	}
	defer m.EndRead()
	wait = m.Full(f.caller)
	if wait != nil {
		return read, wait, nil
	}
	read, err = f.h.fetchChanges(f.next, last, f.private)
	fault, isOfFile := errors.AsType[*FileError](f.h.explain(err))
	if isOfFile && fault.file.Start > f.next && fault.file.Start <= last { // the transactions before that file come first
		read, err = f.h.fetchChanges(f.next, fault.file.Start-1, f.private)
	}
	// The horizon can have moved during the read, which then has left transactions out.
	err = cmp.Or(f.h.refuseFeed(f.maps, f.next), err)
	if err != nil {
		return changes{}, nil, err
	}
	m.Add(f.caller, weightOf(read.states))
	return read, nil, nil
}

// weightOf returns the memory of transactions whose events are sent one after the other.
func weightOf(states []*state) int64 {
	var sum, largest int64
	for _, s := range states {
		sum += s.size
		largest = max(largest, s.size)
	}
	return sum + eventCopies*largest
}
