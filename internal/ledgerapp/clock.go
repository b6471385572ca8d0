package ledgerapp

import (
	"encoding/binary"
	"time"

	"synod/app"
	"synod/internal/ledgerapp/wire"
)

// clockMap has one key, with the time of the newest entry.
const clockMap = "private:synod.clock"

// seconds is a time since 1970. No entry has the time 0.
type seconds uint64

// secondsMax is the end of the year 9999, after which RFC 3339 has no spelling.
const secondsMax = 253_402_300_799

func (s seconds) encode() []byte { return binary.BigEndian.AppendUint64(nil, uint64(s)) }

func decodeSeconds(b []byte) seconds { return seconds(binary.BigEndian.Uint64(b)) }

// secondsOf returns the whole second in which t lies, or the nearest one that an entry can have.
func secondsOf(t time.Time) seconds { return seconds(min(max(t.Unix(), 1), secondsMax)) } //nolint:gosec // it is positive

// secondsFrom returns the first whole second that is not before t.
func secondsFrom(t time.Time) seconds { return secondsOf(t.Add(time.Second - time.Nanosecond)) }

func (s seconds) String() string { return wire.FormatTime(time.Unix(int64(s), 0)) } //nolint:gosec // at most secondsMax

// newestTime returns the time of the newest entry, or 0.
func newestTime(c *app.Context) seconds {
	value, ok := c.Tx().Get(clockMap, onlyKey)
	if !ok {
		return 0
	}
	return decodeSeconds(value)
}

// advanceClock returns the time of a new entry, and that of the one before it.
//
// The hosts' clocks differ and can be set back, and concurrent appends are not ordered as they began. So each
// append reads the last time, and conflicts if another one has changed it. Only the first append of a second
// does that. A finer unit would make most concurrent appends conflict.
func advanceClock(c *app.Context) (now, previous seconds) {
	previous = newestTime(c)
	now = max(secondsOf(c.Now()), previous)
	if now != previous {
		c.Tx().Put(clockMap, onlyKey, now.encode())
	}
	return now, previous
}
