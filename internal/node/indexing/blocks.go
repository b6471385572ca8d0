package indexing

import (
	"container/list"
	"sync"

	"synod/internal/store/segment"
)

// blockOverhead is the approximate memory of a cached block in addition to its bytes.
const blockOverhead = 200

// blockCache has the blocks that searches have used last. It is safe for concurrent use.
type blockCache struct {
	limit int // in bytes

	mu     sync.Mutex
	blocks map[segment.Pointer]*list.Element // guarded by mu
	order  list.List                         // guarded by mu; of cachedBlock, most recently used first
	size   int                               // guarded by mu
}

type cachedBlock struct {
	at    segment.Pointer
	bytes []byte
}

func newBlockCache(limit int) *blockCache {
	return &blockCache{limit: limit, blocks: map[segment.Pointer]*list.Element{}}
}

func (c *blockCache) get(at segment.Pointer) ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.blocks[at]
	if e == nil {
		return nil, false
	}
	c.order.MoveToFront(e)
	block, _ := e.Value.(cachedBlock)
	return block.bytes, true
}

func (c *blockCache) put(at segment.Pointer, b []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.blocks[at] != nil {
		return
	}
	c.blocks[at] = c.order.PushFront(cachedBlock{at, b})
	c.size += len(b) + blockOverhead
	for c.size > c.limit {
		oldest, _ := c.order.Remove(c.order.Back()).(cachedBlock)
		delete(c.blocks, oldest.at)
		c.size -= len(oldest.bytes) + blockOverhead
	}
}

// block implements segment.Get for searches.
func (ix *Index) block(at segment.Pointer) ([]byte, error) {
	b, ok := ix.blocks.get(at)
	if ok {
		return b, nil
	}
	b, err := ix.readBlock(at)
	if err == nil {
		ix.blocks.put(at, b)
	}
	return b, err
}

// readBlock implements segment.Get for merges, which need each block once.
func (ix *Index) readBlock(at segment.Pointer) ([]byte, error) {
	return ix.cfg.Ledger.IndexBlock(ix.blockTable, at.SeqNo, at.Check)
}
