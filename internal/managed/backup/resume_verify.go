package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"synod/internal/verify/ledgercheck"
)

const (
	// A verification saves its progress about savesMax times, because a bucket may retain each version. It reads at
	// least saveBytesMin between two saves.
	savesMax     = 100
	saveBytesMin = 64 << 20
)

// Unfinished is how far Create has come with the verification of a large backup. Like a Base, it must be
// authenticated if it is kept in the store.
//
// It says nothing about the store. The next Create compares each stored file with the nodes' again, and uses the
// checkpoint only if these files have the digests of those that were verified. A trusted key must still sign after it.
type Unfinished struct {
	Checkpoint *ledgercheck.Checkpoint `json:"checkpoint"`
	Files      string                  `json:"files"` // see digestUpTo
}

// digestUpTo identifies what a verification has read between two checkpoints. from may be nil. files are the ledger
// files after it.
func digestUpTo(from, to *ledgercheck.Checkpoint, files []File) string {
	h := sha256.New()
	if from != nil {
		h.Write(fmt.Appendf(nil, "%s %x\n", from.Through, from.Root))
	}
	for _, f := range files {
		if chunkOf(f).End <= to.Through.SeqNo {
			h.Write(fmt.Appendf(nil, "%q %d %q\n", f.Path, f.SizeBytes, f.SHA256))
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}

// resume takes the ledger files after the checkpoint, and moves the checkpoint to where an earlier attempt has come.
// It returns the remaining files, and options that save the progress for a later attempt.
func (p *Progress) resume(files []File, about About, copyBytes int64) ([]File, Options) {
	o, from := about.Verification, p.Checkpoint
	if about.SaveUnfinished != nil && copyBytes >= largeCopyBytes {
		if o.saveEvery == 0 {
			o.saveEvery = max(saveBytesMin, copyBytes/savesMax)
		}
		o.save = func(reached *ledgercheck.Checkpoint) error {
			about.SaveUnfinished(&Unfinished{Checkpoint: reached, Files: digestUpTo(from, reached, files)})
			return nil
		}
	}
	u := about.Unfinished
	if u == nil || !u.Checkpoint.HasEntries() || u.Files != digestUpTo(from, u.Checkpoint, files) {
		return files, o
	}
	p.Checkpoint = u.Checkpoint
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return chunkOf(f).End <= u.Checkpoint.After.SeqNo }), o
}
