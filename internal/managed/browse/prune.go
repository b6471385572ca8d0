package browse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"synod"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

const (
	// historyBytesMax is the size of the last writes whose earlier values an index keeps, in bytes.
	historyBytesMax = 128 << 20
	// stretches is the number of steps in which history of that size goes.
	stretches = 32
	// rowOverhead is about what SQLite and its indexes add to a write, in bytes.
	rowOverhead = 100

	// smallBytes is the size up to which an index may use the reserve of the disk.
	smallBytes = 128 << 20
)

// stretch is a part of the ledger whose history goes at once.
type stretch struct {
	end   synod.SeqNo
	row   int64 // ID of its last write
	bytes int64 // of its writes, without those of governance
}

// remember adds the writes that were just indexed to the history.
func (x *Index) remember(s stretch) {
	if s.bytes == 0 {
		return
	}
	x.historyBytes += s.bytes
	if n := len(x.history) - 1; n >= 0 && x.history[n].bytes < x.historyMax/stretches {
		s.bytes, x.history = s.bytes+x.history[n].bytes, x.history[:n]
	}
	x.history = append(x.history, s)
}

// inStretch selects as w the writes with ?1 < ID <= ?2, but not those of governance: the versions of the
// application come from them.
const inStretch = `writes w NOT INDEXED WHERE w.id > ?1 AND w.id <= ?2 AND w.name NOT GLOB '` + tables.GovPrefix + `*'`

// forgetting removes what no state after a stretch needs: the values that its writes have replaced, the
// keys that it has removed for good, and the removals themselves.
var forgetting = []string{
	`DELETE FROM writes WHERE id IN (SELECT
		(SELECT id FROM writes INDEXED BY by_key WHERE name = w.name AND key = w.key AND seqno < w.seqno ORDER BY seqno DESC LIMIT 1)
		FROM ` + inStretch + `)`,
	`DELETE FROM keys WHERE (name, key) IN (SELECT w.name, w.key FROM ` + inStretch + ` AND w.value IS NULL
		AND NOT EXISTS (SELECT 1 FROM writes INDEXED BY by_key WHERE name = w.name AND key = w.key AND seqno > w.seqno))`,
	`DELETE FROM writes WHERE id IN (SELECT w.id FROM ` + inStretch + ` AND w.value IS NULL)`,
}

// prune forgets the oldest history above the limit. The newest stretch stays, so SQLite uses no ID again.
func (x *Index) prune(ctx context.Context) error {
	for x.historyBytes > x.historyMax && len(x.history) > 1 {
		oldest := x.history[0]
		for _, statement := range forgetting {
			result, err := x.db.ExecContext(ctx, statement, x.prunedRow, oldest.row)
			if err != nil {
				return err
			}
			// A table that only grows loses nothing.
			if n, err := result.RowsAffected(); n > 0 || err != nil {
				x.since = oldest.end
			}
		}
		x.history, x.historyBytes, x.prunedRow = x.history[1:], x.historyBytes-oldest.bytes, oldest.row
	}
	return nil
}

// reserve is what an index leaves free. The rest of the managed service needs the same disk.
var reserve = ledger.Reserve{Divisor: 10, BytesMax: 4 << 30}

// ErrFull means that an index lacks later transactions because the disk has no room for them.
var ErrFull = errors.New("the disk of the managed service is nearly full")

func (x *Index) checkSpace() error {
	info, err := os.Stat(x.file)
	if err != nil {
		return err
	}
	if info.Size() > smallBytes && !reserve.Allows(x.space, filepath.Dir(x.file), 0) {
		return fmt.Errorf("%w: its operator can make room, or you can download the ledger", ErrFull)
	}
	return nil
}
