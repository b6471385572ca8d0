package ledgercheck

import (
	"synod"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// Report is the result of a verification.
type Report struct {
	Chunks  []ledger.Chunk `json:"chunks"`
	Skipped []string       `json:"skipped"` // files that are not part of the ledger

	// Trusted is the fingerprint of the trusted key that has signed. It is nil if none has, and after Inspect.
	Trusted *string `json:"trusted"`
	Signed
	// Floor is set by TrustFile.Verify.
	Floor *Floor `json:"floor,omitempty"`
	// Pruned is set if retention has removed entries, which Entries counts too. Each caller must show it.
	Pruned *Pruned `json:"pruned,omitempty"`

	// Unsigned is the number of entries after Good. Anybody could have written them.
	Unsigned uint64     `json:"unsigned_entries,omitempty"`
	Last     synod.TxID `json:"last"` // last readable entry, which may be unsigned
	End      int64      `json:"-"`    // the offset at which Last ends in its file
	Torn     *Torn      `json:"torn,omitempty"`

	// After is the last entry that a checkpoint has stood in for. Chunks has only the later files.
	After synod.TxID `json:"after,omitzero"`
	// Checkpoint is for the next run. It is Options.From if no file is committed, and nil after an error. But a
	// canceled run has the checkpoint of its last whole file, if that is signed and newer than Options.From.
	Checkpoint *Checkpoint `json:"-"`
}

// Signed describes a ledger as it was at the last signature that the key confirms. Later entries have no effect on it.
type Signed struct {
	Entries        uint64          `json:"entries"`
	SizeBytes      int64           `json:"size_bytes"` // total size of the entries
	Signatures     uint64          `json:"signatures"`
	COSESignatures uint64          `json:"cose_signatures"`
	Services       []check.Service `json:"services"` // the last one has signed
	Good           synod.TxID      `json:"good"`     // that signature; zero if there is none
	// Unchecked counts the keys and signatures of a second identity. Each caller must show it, unless it is zero.
	Unchecked check.Unchecked `json:"unchecked,omitzero"`
	// Views has the first entry of each view. After a checkpoint without them, it begins with the first entry that was read.
	Views []synod.TxID `json:"-"`
}

// Torn is an entry that was written only in part, for example because of a crash.
type Torn struct {
	File      string `json:"file"`
	Offset    int64  `json:"offset"`     // end of the readable entries, in bytes
	SizeBytes int64  `json:"size_bytes"` // size of the data after Offset
	Reason    string `json:"reason"`
}
