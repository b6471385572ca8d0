package recoverycmd

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
	"synod/internal/verify/anchors"
)

// newestAnchor returns the anchor of --anchor, or else the newest that the members' commands or keepers have saved
// for a key, or nil. After a recovery by keepers, only they have an anchor for the new key.
func (a *approveCommand) newestAnchor(key string) (*founding.Anchor, error) {
	id, err := trusted.ParseFingerprint(key) // the node may have chosen it, and it becomes a file's name
	if err != nil {
		return nil, fmt.Errorf("the key in a founding statement: %w", err)
	}
	newest, err := a.anchorOf(id.Fingerprint())
	if err != nil || a.anchor != "" {
		return newest, err
	}
	for _, signer := range a.signers {
		dirs, err := command.KeeperAnchors(a.env, signer.ID())
		if err != nil {
			return nil, err
		}
		for _, dir := range dirs {
			newest = newerAnchor(newest, a.keeperAnchor(filepath.Join(dir, id.Fingerprint()+".json")))
		}
	}
	return newest, nil
}

// keeperAnchor returns nil if the file cannot be read: the keeper may have moved, or run as another user.
func (a *approveCommand) keeperAnchor(file string) *founding.Anchor {
	anchor, err := anchors.Read(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !a.warnedOfAnchor {
		a.warnedOfAnchor = true
		command.Warn(a.env, "the check goes on without your keeper's anchor; you can pass a copy with --anchor: %s", err)
	}
	return anchor
}

// newerAnchor returns the later of two anchors, which may be nil. It demands hardware if either does.
func newerAnchor(a, b *founding.Anchor) *founding.Anchor {
	if a == nil {
		return b
	}
	if b == nil {
		return a
	}
	newer := *a
	if b.Committed.SeqNo > a.Committed.SeqNo {
		newer = *b
	}
	newer.Hardware = a.Hardware || b.Hardware
	return &newer
}
