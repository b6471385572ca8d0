package ledgercheck

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// successionsBytesMax bounds the rows that are held in memory, because the files are not verified yet.
const successionsBytesMax = 256 << 20

// successionRows has the newest row of each member in tables.Successions.
type successionRows struct {
	byMember map[string][]byte
	size     int
	through  synod.SeqNo // the end of the last committed file that was read
}

// Successions is what the committed files up to an entry have in tables.Successions.
type Successions struct {
	Through  synod.SeqNo       `json:"through"`
	ByMember map[string][]byte `json:"by_member,omitempty"`
}

// storedSuccessions returns the members' statements in a ledger, and the result for a checkpoint. Each has its own signature, so
// they can be read before the ledger is verified. Damage is passed over here, and reported by the verification.
func storedSuccessions(ctx context.Context, o Options, dirs []string) ([][]byte, *Successions, error) {
	chunks, skipped, err := ledger.List(dirs...)
	if err != nil {
		return nil, nil, err
	}
	err = refuseLinks(chunks, skipped)
	if err != nil {
		return nil, nil, err
	}
	rows := &successionRows{byMember: map[string][]byte{}}
	if o.From != nil && o.From.Successions != nil {
		rows.through = o.From.Successions.Through
		for member, row := range o.From.Successions.ByMember {
			rows.put(member, row)
		}
	}
	chunks = slices.DeleteFunc(chunks, func(c ledger.Chunk) bool { return c.Committed && c.Last <= rows.through })
	open := slices.IndexFunc(chunks, func(c ledger.Chunk) bool { return !c.Committed })
	if open < 0 {
		open = len(chunks)
	}
	meter := progress.Begin(ctx, "looking for successions", sizeOf(chunks))
	err = rows.scanCommitted(ctx, o, chunks[:open], meter)
	if err != nil {
		return nil, nil, err
	}
	committed := rows.saved()
	for _, c := range chunks[open:] {
		rows.scan(ctx, c)
		meter.Add(c.SizeBytes)
	}
	return rows.messages(), committed, ctx.Err()
}

// scanCommitted saves its progress, because it reads the whole ledger before the verification begins.
func (r *successionRows) scanCommitted(ctx context.Context, o Options, chunks []ledger.Chunk, meter *progress.Meter) error {
	var unsaved int64
	for _, c := range chunks {
		r.scan(ctx, c)
		interrupted := ctx.Err()
		if interrupted != nil && unsaved > 0 && o.Save != nil {
			return cmp.Or(r.save(o), interrupted)
		}
		if interrupted != nil {
			return interrupted
		}
		r.through = c.Last
		meter.Add(c.SizeBytes)
		unsaved += c.SizeBytes
		if !o.isSaveDue(unsaved) {
			continue
		}
		unsaved = 0
		err := r.save(o)
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *successionRows) save(o Options) error {
	next := Checkpoint{Version: checkpointVersion}
	if o.From != nil {
		next = *o.From
	}
	next.Successions = r.saved()
	next.markUnconfirmed(o.From)
	return o.Save(&next)
}

func (r *successionRows) saved() *Successions {
	return &Successions{Through: r.through, ByMember: maps.Clone(r.byMember)}
}

func (r *successionRows) messages() [][]byte {
	var messages [][]byte
	for _, member := range slices.Sorted(maps.Keys(r.byMember)) {
		var row [][]byte
		err := json.Unmarshal(r.byMember[member], &row)
		if err == nil {
			messages = append(messages, row...)
		}
	}
	return messages
}

func (r *successionRows) scan(ctx context.Context, c ledger.Chunk) {
	f, s, err := openChunk(&c)
	if err != nil {
		return
	}
	defer f.Close()
	for ctx.Err() == nil {
		e, err := s.Next()
		if err != nil {
			return
		}
		if bytes.Contains(e.PublicMaps, []byte(tables.Successions)) { // much faster than decoding each entry
			r.add(e)
		}
	}
}

func (r *successionRows) add(e *ledger.Entry) {
	for _, m := range check.Decode(e).Maps {
		if m.Name != tables.Successions {
			continue
		}
		for _, w := range m.Writes {
			r.put(string(w.Key), w.Value)
		}
	}
}

func (r *successionRows) put(member string, row []byte) {
	size := r.size + len(member) + len(row) - len(r.byMember[member])
	if size <= successionsBytesMax {
		r.byMember[member] = bytes.Clone(row)
		r.size = size
	}
}
