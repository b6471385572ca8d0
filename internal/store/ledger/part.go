package ledger

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"synod"
)

// signatureMin is less than the size of any signature transaction without its leaves, in bytes.
const signatureMin = 256

// ReadWithin fills b with the bytes of an entry from an offset on. Nothing authenticates them. The error is
// ErrNotFound if the log has no entry with this ID and so many bytes.
func (l *Log) ReadWithin(id synod.TxID, b []byte, offset int64) error {
	return l.at(id.SeqNo, id.SeqNo, func(s span) error {
		e, err := s.startOf(id.SeqNo)
		if err != nil {
			return err
		}
		at := s.offset(id.SeqNo) + offset
		if e.TxID != id || offset < 0 || at+int64(len(b)) > s.offset(id.SeqNo+1) {
			return fmt.Errorf("%d bytes at %d of entry %s: %w", len(b), offset, id, ErrNotFound)
		}
		return ioError("read", s.path, readFull(s.h.file, b, at))
	})
}

// SignatureAfter returns the first signature after an entry, up to last. Nothing authenticates the result. That
// signature has a leaf for each entry in between, so the positions table rules out most entries by their size.
func (l *Log) SignatureAfter(seqno, last synod.SeqNo) (found synod.SeqNo, err error) {
	const firstRead = 64 // positions
	for next, least := seqno+1, int64(signatureMin); found == 0 && err == nil; {
		if next > last {
			return 0, fmt.Errorf("a signature after entry %d: %w", seqno, ErrNotFound)
		}
		to := min(last, next+firstRead+(next-seqno))
		err = l.at(next, to, func(s span) error {
			for ; next <= min(to, s.last); next, least = next+1, least+sha256.Size {
				if s.offset(next+1)-s.offset(next) < least {
					continue
				}
				e, err := s.startOf(next)
				if err != nil {
					return err
				}
				if e.IsSignature() {
					found = next
					break
				}
			}
			return nil
		})
		if dropped, ok := errors.AsType[*PrunedError](err); ok {
			least += int64(dropped.Next-next) * sha256.Size //nolint:gosec // both are in one file
			next, err = dropped.Next, nil
		}
	}
	return found, err
}

// startOf parses the first startSize bytes of an entry.
func (s *span) startOf(seqno synod.SeqNo) (e Entry, err error) {
	b, err := s.read(seqno, seqno, startSize)
	if err != nil {
		return e, err
	}
	h, err := s.head(b, seqno)
	if err == nil {
		err = e.parseStart(h, b)
	}
	return e, err
}
