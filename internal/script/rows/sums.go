package rows

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"
	"slices"
)

const (
	shardCount = 4
	// With shardMax as the bound of each shard, their total is exact, and a write need not read the others.
	shardMax   = safeIntegerMax / shardCount
	shardBytes = 16
)

// ErrSumTooLarge means that a shard of a sum would pass its bound.
var ErrSumTooLarge = errors.New("a sum would be too large")

var errShard = errors.New("a stored sum is malformed")

// A shard is a part of a group's sum, as it will be saved.
type shard struct {
	mapName    string
	key        []byte
	sum, count float64
	isTrial    bool
}

// Trial changes copies of the sums, as the rewrite of a row will change the sums themselves. It returns about how
// many bytes it has written. With an error, it has changed nothing.
func (t *Table) Trial(h Host, c Change) (int, error) {
	old, shares, err := t.readChange(h, c)
	if err != nil {
		return 0, err
	}
	return t.trial(h, c.Key, exchangesOf(h, old.shares, shares))
}

func (t *Table) trial(h Host, key []byte, exchanges []exchange) (written int, err error) {
	shards, err := t.planShards(h, key, exchanges, true)
	for _, s := range shards {
		s.save(h)
		written += len(s.key) + shardBytes
	}
	return written, err
}

// planShards returns the shards that a row changes, and writes nothing.
func (t *Table) planShards(h Host, key []byte, exchanges []exchange, isTrial bool) (shards []shard, err error) {
	h.Spend(len(key))
	shards = make([]shard, 0, len(exchanges))
	number := sha256.Sum256(key)[0] % shardCount
	for _, x := range exchanges {
		if !isSum(x.is.id) {
			continue
		}
		for _, a := range x.additions() {
			s, err := t.loadShard(h, x.is.id, entryKey(a.group, []byte{number}), isTrial)
			if err != nil {
				return nil, err
			}
			s.sum += a.amount
			s.count += a.rows
			if math.Abs(s.sum) > shardMax {
				return nil, ErrSumTooLarge
			}
			shards = append(shards, s)
		}
	}
	return shards, nil
}

type addition struct {
	group        []byte
	amount, rows float64
}

// additions has each group at most once.
func (x exchange) additions() []addition {
	was, is := x.was, x.is
	if len(was.tuples) > 0 && len(is.tuples) > 0 && bytes.Equal(was.tuples[0], is.tuples[0]) {
		return []addition{{is.tuples[0], is.amount - was.amount, 0}}
	}
	var all []addition
	if len(was.tuples) > 0 {
		all = append(all, addition{was.tuples[0], -was.amount, -1})
	}
	if len(is.tuples) > 0 {
		all = append(all, addition{is.tuples[0], is.amount, 1})
	}
	return all
}

func (t *Table) loadShard(h Host, id string, key []byte, isTrial bool) (shard, error) {
	s := shard{mapName: t.mapOf(id), key: key, isTrial: isTrial}
	var value []byte
	if isTrial {
		s.mapName, s.key = t.findings, slices.Concat(findingOf(futureShard, id), key)
		value, _ = h.Get(s.mapName, s.key)
	}
	if value == nil {
		value, _ = h.Get(t.mapOf(id), key)
	}
	if value == nil {
		return s, nil
	}
	if len(value) != shardBytes {
		return s, errShard
	}
	s.sum = math.Float64frombits(binary.LittleEndian.Uint64(value))
	s.count = math.Float64frombits(binary.LittleEndian.Uint64(value[8:]))
	return s, nil
}

// save keeps an empty copy, because the next trial would otherwise begin again with the sum's own shard.
func (s shard) save(h Host) {
	if s.count == 0 && !s.isTrial {
		h.Delete(s.mapName, s.key)
		return
	}
	value := binary.LittleEndian.AppendUint64(make([]byte, 0, shardBytes), math.Float64bits(s.sum))
	h.Put(s.mapName, s.key, binary.LittleEndian.AppendUint64(value, math.Float64bits(s.count)))
}
