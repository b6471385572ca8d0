package ledger

import (
	"path/filepath"

	"synod"
)

// Commit marks the entries up to seqno as committed, so that they can no longer be removed.
// Completed chunks that end at or before seqno get their final names. A seqno after Last
// counts as Last. A seqno before Committed has no effect.
func (l *Log) Commit(seqno synod.SeqNo) error {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if err := l.writable(); err != nil {
		return err
	}
	l.mu.Lock()
	l.committed = max(l.committed, min(seqno, l.last))
	l.mu.Unlock()
	i := len(l.chunks)
	for i > 0 && !l.chunks[i-1].name.Committed && !l.chunks[i-1].aside {
		i--
	}
	for ; i < len(l.chunks) && l.chunks[i].complete && l.chunks[i].end <= l.committed; i++ {
		if err := l.rename(l.chunks[i]); err != nil {
			return err
		}
	}
	return nil
}

// rename gives a chunk its committed name. Each new name is on disk before the next rename.
// So after a crash, no committed chunk follows one that looks uncommitted.
func (l *Log) rename(c *chunk) error {
	name := c.name
	name.Committed, name.End = true, c.end
	path := filepath.Join(c.dir, name.String())
	if err := l.fs.Rename(c.path(), path); err != nil {
		return ioError("rename", c.path(), err)
	}
	if err := l.syncDir(c.dir); err != nil {
		return l.fail("sync", c.dir, err)
	}
	l.mu.Lock()
	c.name = name
	c.positions = nil
	l.mu.Unlock()
	return nil
}
