package ledgerapp

import (
	"encoding/json"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

// A reset is an administrator's entry with an earlier time than the one before it. Without it, one entry under a
// clock that was ahead would fix the time of all later ones.
//
// A closed manifest proves that no later entry has a time before its until, and auditors rely on that offline. So
// no reset goes back further. Each of the two reads the row that the other writes, so concurrent ones conflict.

// resetMap has one key without a value, which each reset writes.
const resetMap = "private:synod.time_reset"

// closedMap has one key, with the latest until of the closed manifests up to the horizon.
const closedMap = "private:synod.closed_until"

var resetKey = []byte("r")

type newReset struct {
	versioned
	// Time is the administrator's, so that the host cannot choose an earlier one.
	Time string `query:"time" json:"-"`
}

func (l *ledger) resetTime(c *app.Context, in newReset) (out wire.TimeReset, _ error) {
	if in.Time == "" {
		return out, badQuery("The parameter time is empty. Set it to the present time.")
	}
	asked, err := parseTime("time", in.Time)
	if err != nil {
		return out, err
	}
	closed, err := l.closedUntil(c)
	if err != nil {
		return out, err
	}
	previous, host := newestTime(c), secondsOf(c.Now())
	switch {
	case previous <= secondsOf(asked):
		return out, synod.Errorf(409, wire.CodeConflict, "The ledger's time is not ahead of %s, so it needs no reset.", secondsOf(asked))
	case previous <= host:
		return out, synod.Errorf(409, wire.CodeConflict, "The primary's clock says %s, and yours %s. Correct the wrong one first.", host, secondsOf(asked))
	case previous <= closed:
		return out, synod.Errorf(409, wire.CodeConflict, "A complete export proves that no new entry has a time before %s, so the time cannot go back.", closed)
	}
	now := max(secondsOf(asked), host, closed)
	c.Tx().Put(clockMap, onlyKey, now.encode())
	c.Tx().Put(resetMap, onlyKey, nil)
	e := wire.Entry{CollectionID: wire.TimeCollection, Contents: fmt.Sprintf("The ledger's time was set back from %s.", previous)}
	_, err = writeEntryWith(c, e, newMetadata(c, e, now, previous))
	return wire.TimeReset{From: previous.String(), To: now.String()}, err
}

// An index finds only exact keys, but a reset needs the latest of many times. So the index has the beginnings of each time's
// binary number. Period n of a level is the 2^level seconds from n × 2^level on.

// periodLevels is the number of bits of secondsMax.
const periodLevels = 38

func periodKey(level byte, n seconds) []byte { return append([]byte{'t', level}, n.encode()...) }

// periodsOf returns the keys of the periods with odd numbers in which a time lies.
func periodsOf(t seconds) (keys [][]byte) {
	for level := byte(0); t != 0; level++ {
		if t%2 == 1 {
			keys = append(keys, periodKey(level, t))
		}
		t /= 2
	}
	return keys
}

// closedKeysOf returns the periods in which the until of a closed manifest lies. Unlike a row, an index also has
// the manifests of release 0.4.0.
func closedKeysOf(w app.Write) [][]byte {
	var m manifest.Manifest
	err := json.Unmarshal(w.Value, &m)
	if err != nil {
		panic(err) // writeManifest has encoded it
	}
	if !m.Closed {
		return nil
	}
	until, _ := parseTime("until", m.Query.Until) // it fails only before the year 0, where there is nothing to close
	return periodsOf(secondsFrom(until))
}

// closedUntil returns the latest until of all closed manifests, or 0.
func (l *ledger) closedUntil(c *app.Context) (seconds, error) {
	until, err := l.searchClosed(c, writtenAt(c.Tx(), manifestMap, onlyKey))
	return max(until, storedClosed(c)), err
}

// keepClosedUntil stores what the manifests up to a new horizon have closed, because the index will lose them.
func (l *ledger) keepClosedUntil(c *app.Context, horizon synod.SeqNo) error {
	var newest synod.SeqNo // a ledger without new manifests needs no search
	c.WithoutConflicts(func() { newest = writtenAt(c.Tx(), manifestMap, onlyKey) })
	until, err := l.searchClosed(c, min(newest, horizon))
	if err == nil && until > storedClosed(c) {
		c.Tx().Put(closedMap, onlyKey, until.encode())
	}
	return err
}

func storedClosed(c *app.Context) seconds {
	value, ok := c.Tx().Get(closedMap, onlyKey)
	if !ok {
		return 0
	}
	return decodeSeconds(value)
}

// searchClosed returns the latest until of the closed manifests from the horizon up to a transaction, or 0. It finds one
// bit after the other.
func (l *ledger) searchClosed(c *app.Context, last synod.SeqNo) (until seconds, _ error) {
	first := firstKept(c)
	for level := byte(periodLevels); level > 0; level-- {
		until *= 2
		found, err := l.closed.Find(c, periodKey(level-1, until+1), first, last, 1)
		if err != nil {
			return 0, err
		}
		if len(found) > 0 {
			until++
		}
	}
	return until, nil
}
