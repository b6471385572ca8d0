package unittest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/script/thrown"
	"synod/internal/store/kv"
)

// follower is a feed that a test has opened with app.follow.
type follower struct {
	request *request
	events  []string // JSON; those that the test has not taken yet
	ended   error
}

// opened is the result of app.follow.
type opened struct {
	Status   int `json:"status"`
	Follower int `json:"follower"`
}

// follow opens a feed.
func (s *service) follow(req *request) opened {
	f := &follower{request: req}
	s.followers = append(s.followers, f)
	return opened{Status: s.resume(f), Follower: len(s.followers) - 1}
}

// resume gets a follower's events up to the last transaction, and returns the status of its request.
func (s *service) resume(f *follower) int {
	tx := s.store.Begin()
	defer tx.Release()
	c, _ := s.serve(tx, f.request)
	resp := c.Response()
	if resp.Stream == nil {
		f.ended = fmt.Errorf("the response is no feed: status %d %s", resp.Status, resp.Body)
		return resp.Status
	}
	f.ended = resp.Stream(s.ctx, func(part []byte) error {
		if _, data, ok := strings.Cut(string(part), "\ndata: "); ok {
			f.events = append(f.events, data)
		}
		return nil
	})
	f.request.after = s.store.Tip()
	return resp.Status
}

// takeEvents returns a follower's new events. After the last one, it returns why the feed has ended.
func (s *service) takeEvents(index int) ([]string, error) {
	if index < 0 || index >= len(s.followers) {
		return nil, fmt.Errorf("this test has no feed %d", index)
	}
	f := s.followers[index]
	if x, ok := errors.AsType[*thrown.Exception](f.ended); ok { // at once, or a test could pass without seeing it
		return nil, fmt.Errorf("the event function of %s has failed: %s", f.request.Path, describe(x))
	}
	if f.ended != nil && len(f.events) == 0 {
		return nil, fmt.Errorf("%s: %w", f.request.Path, f.ended)
	}
	events := append([]string{}, f.events...)
	f.events = nil
	return events, nil
}

// describe returns the message and the place of an exception.
func describe(x *thrown.Exception) string {
	if len(x.Stack) == 0 {
		return x.Message
	}
	return fmt.Sprintf("%s (%s:%d)", x.Message, x.Stack[0].File, x.Stack[0].Line)
}

// feedNode has the methods of a node that app.ServeChanges calls. Scripts reach only host.
type feedNode struct {
	app.Node
	s *service
}

func (n feedNode) Committed() synod.TxID { return n.s.store.Tip() }

func (n feedNode) History() app.History { return feedHistory{s: n.s} }

// feedHistory is the History of a feedNode.
type feedHistory struct {
	app.History
	s *service
}

func (feedHistory) Admits(app.FeedQuery) error { return nil }

func (h feedHistory) Resumable(id synod.TxID) error {
	if id.SeqNo > h.s.store.Tip().SeqNo {
		return synod.Errorf(404, synod.CodeTransactionPendingOrUnknown, "The feed cannot resume after transaction %s: it is not committed.", id)
	}
	return nil
}

// Changes returns after the last transaction, where a node would wait.
func (h feedHistory) Changes(_ context.Context, q app.FeedQuery, tell func(*app.State) error, _ func(synod.TxID) error) error {
	followed := func(m kv.MapWrites) bool {
		return slices.Contains(q.Maps, m.Name) && len(m.Writes)+len(m.Removes) > 0
	}
	for _, e := range h.s.ledger[q.After:] {
		if !slices.ContainsFunc(e.maps, followed) {
			continue
		}
		if err := tell(app.NewState(e, nil, e.deleted)); err != nil {
			return err
		}
	}
	return nil
}

// entry is a committed transaction. It has the methods of a Reader that app.ChangeOf calls.
type entry struct {
	app.Reader
	id   synod.TxID
	maps []kv.MapWrites
}

func (e entry) ReadVersion() synod.TxID { return e.id }

func (e entry) ForEach(name string, visit func(key, value []byte) bool) {
	for _, m := range e.maps {
		for _, w := range m.Writes {
			if m.Name == name && !visit(w.Key, w.Value) {
				return
			}
		}
	}
}

func (e entry) deleted(visit func(name string, key []byte) bool) {
	for _, m := range e.maps {
		for _, key := range m.Removes {
			if !visit(m.Name, key) {
				return
			}
		}
	}
}
