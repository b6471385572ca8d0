package indexing

import (
	"context"
	"log/slog"

	"synod/internal/store/segment"
)

// compare extracts the terms of some recorded transactions again. If a developer has changed an index's function and
// forgotten its version, searches would mix the results of both functions. The index then refuses all work. This is
// a sample, so it finds most changes, but not all.
//
// compare returns false if it could not read the sample, as on a node that still fetches its files.
func (r *recorder) compare(ctx context.Context, d segment.Directory) (done bool) {
	leaf, err := r.newestLeaf(d)
	if err != nil || leaf == nil {
		return err == nil
	}
	w := &walk{ix: r.Index, ctx: ctx}
	sample, _, err := w.readPiece(segment.Range{From: min(max(leaf.From, r.cfg.Horizon()+1), leaf.To), To: leaf.To})
	if err != nil {
		return false
	}
	recorded, err := leaf.Load(sample.Range)
	if err != nil || recorded.Equal(sample.postings.Labelled(d.Salt, sample.Range)) {
		return err == nil
	}
	r.differs.Store(true)
	r.cfg.Logger.LogAttrs(ctx, slog.LevelError, "an index has changed without a new version",
		slog.String("index", r.def.Name), slog.String("err", ErrDiffers.Error()))
	return true
}

// newestLeaf returns the newest leaf with terms that ends above the horizon, or nil.
func (r *recorder) newestLeaf(d segment.Directory) (*segment.Segment, error) {
	refs := d.Refs
	for len(refs) > 0 {
		last := refs[len(refs)-1]
		if !last.HasTerms() || last.To <= r.cfg.Horizon() {
			refs = refs[:len(refs)-1]
			continue
		}
		s, err := segment.Open(d.Salt, last, r.readBlock)
		if err != nil || last.Level == 0 {
			return s, err
		}
		refs = s.Children
	}
	return nil, nil
}
