package merkle

import (
	"errors"
	"math/bits"
	"slices"
)

// A block is the 2^blockLevel leaves below one node of that level. The last block can have fewer.
const (
	blockLevel = 6
	blockMask  = 1<<blockLevel - 1
)

// ErrOtherTree means that a serialised tree is not the one of an Outline.
var ErrOtherTree = errors.New("merkle: the serialised tree has changed")

// Outline is a tree without its lowest levels. It needs one byte for each leaf, where the tree needs 64.
// It never changes, so it is safe for concurrent use.
type Outline struct {
	min, count uint64
	blocks     Tree // its leaves are the roots of the blocks
}

// Outline returns the outline of the tree as it is now.
func (t *Tree) Outline() *Outline {
	o := &Outline{min: t.min, count: t.count, blocks: Tree{min: t.min >> blockLevel, count: t.count >> blockLevel}}
	upper := t.levels[min(blockLevel, len(t.levels)):]
	o.blocks.levels = make([]level, len(upper))
	for k, l := range upper {
		o.blocks.levels[k] = level{first: l.first, hashes: slices.Clone(l.hashes[l.head:])}
	}
	if t.count&blockMask != 0 {
		o.blocks.Append(t.fold(t.count, blockLevel))
	}
	return o
}

// MinIndex returns the index of the oldest leaf of the tree.
func (o *Outline) MinIndex() uint64 { return o.min }

// Filled is an Outline with a source for its lowest levels. It hashes one block at a time, and checks
// it against the outline. So the source needs no trust. It is not safe for concurrent use.
type Filled struct {
	outline *Outline
	source  Source
	block   *Tree  // the last block that was needed, as a tree of its own
	index   uint64 // of block
}

// Source fills b with the bytes of a serialised tree from an offset on.
type Source func(b []byte, offset int64) error

// SourceOf returns the Source for a serialised tree in memory.
func SourceOf(serialised []byte) Source {
	return func(b []byte, offset int64) error {
		if offset+int64(len(b)) > int64(len(serialised)) {
			return ErrOtherTree
		}
		copy(b, serialised[offset:])
		return nil
	}
}

// Fill returns the whole tree. source has it serialised from MinIndex on, and is asked only for the
// blocks that are needed. The methods of Filled pass on its error.
func (o *Outline) Fill(source Source) *Filled { return &Filled{outline: o, source: source} }

// blockOf returns the block with leaf i.
func (f *Filled) blockOf(i uint64) (*Tree, error) {
	o := f.outline
	if i < o.min || i >= o.count {
		return nil, rangeError(i, o.min, o.count-1)
	}
	if f.block != nil && f.index == i>>blockLevel {
		return f.block, nil
	}
	at := func(i uint64) int64 { return headerSize + int64(i-o.min)*int64(hashSize) } //nolint:gosec // these leaves were in memory
	from, end := max(i&^blockMask, o.min), min(i|blockMask, o.count-1)+1
	leaves, extra := make([]byte, at(end)-at(from)), make([]byte, bits.OnesCount64(from&blockMask)*hashSize)
	err := f.source(leaves, at(from))
	if err == nil && len(extra) > 0 {
		err = f.source(extra, at(o.count))
	}
	if err != nil {
		return nil, err
	}
	block := build(from&blockMask, leaves, extra)
	if block.Root() != *o.blocks.levels[0].at(i >> blockLevel) {
		return nil, ErrOtherTree
	}
	f.block, f.index = block, i>>blockLevel
	return block, nil
}

// Leaf returns leaf i.
func (f *Filled) Leaf(i uint64) (Hash, error) {
	block, err := f.blockOf(i)
	if err != nil {
		return Hash{}, err
	}
	return block.Leaf(i & blockMask)
}

// Path returns the path of leaf i to the root.
func (f *Filled) Path(i uint64) (Path, error) {
	block, err := f.blockOf(i)
	if err != nil {
		return nil, err
	}
	lower, err := block.Path(i&blockMask, block.MaxIndex())
	if err != nil {
		return nil, err
	}
	upper, err := f.outline.blocks.Path(i>>blockLevel, f.outline.blocks.MaxIndex())
	return append(lower, upper...), err
}

// Subtree returns the hash of a complete subtree. ok is false unless the tree has it; see Tree.Subtree.
func (f *Filled) Subtree(s Subtree) (hash Hash, ok bool, err error) {
	o, last := f.outline, s.Last()
	switch {
	case last >= o.count:
		return hash, false, nil
	case s.Level >= blockLevel:
		hash, ok = o.blocks.Subtree(Subtree{s.Level - blockLevel, s.Index})
		return hash, ok, nil
	case last>>blockLevel < o.min>>blockLevel:
		return hash, false, nil
	}
	block, err := f.blockOf(max(last, o.min))
	if err != nil {
		return hash, false, err
	}
	hash, ok = block.Subtree(Subtree{s.Level, last & blockMask >> s.Level})
	return hash, ok, nil
}
