package ledgercheck

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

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
}

// storedSuccessions returns the members' statements in a ledger. Each has its own signature, so they can be read
// before the ledger is verified. Damage is passed over here, and reported by the verification.
func storedSuccessions(ctx context.Context, dirs []string) ([][]byte, error) {
	chunks, skipped, err := ledger.List(dirs...)
	if err != nil {
		return nil, err
	}
	err = refuseLinks(chunks, skipped)
	if err != nil {
		return nil, err
	}
	rows := successionRows{byMember: map[string][]byte{}}
	meter := progress.Begin(ctx, "looking for successions", sizeOf(chunks))
	for _, c := range chunks {
		rows.scan(ctx, c)
		meter.Add(c.SizeBytes)
	}
	var messages [][]byte
	for _, member := range slices.Sorted(maps.Keys(rows.byMember)) {
		var row [][]byte
		err := json.Unmarshal(rows.byMember[member], &row)
		if err == nil {
			messages = append(messages, row...)
		}
	}
	return messages, ctx.Err()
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
			size := r.size + len(w.Key) + len(w.Value) - len(r.byMember[string(w.Key)])
			if size <= successionsBytesMax {
				r.byMember[string(w.Key)] = bytes.Clone(w.Value)
				r.size = size
			}
		}
	}
}
