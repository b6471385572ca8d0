package snapshot

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/hostfile"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/receipt"
)

// Origin tells which identity of a service has signed a snapshot.
type Origin struct {
	Service string // PEM
	// Evidence is nil if Service is the trusted identity. Otherwise both come from ledger files
	// that are not verified yet, and Evidence is the entry that records the snapshot; see
	// Proof.IsRecord. The snapshot is trusted when a signature of the trusted identity covers this entry.
	Evidence *ledger.Entry
	// WholeLedger is set with Evidence if there are ledger files for all entries before the snapshot, and none
	// is pruned.
	WholeLedger bool
}

// Trust returns the values that the snapshot with this name must match.
func (o Origin) Trust(name ledger.SnapshotName) Trust {
	t := Trust{Service: []byte(o.Service), Name: name}
	switch {
	case o.Evidence == nil:
	case isFounding(o.Evidence):
		t.Recovery = o.Evidence
	default:
		t.Evidence = func(synod.SeqNo) ([]byte, error) { return o.Evidence.Raw, nil }
	}
	return t
}

// isFounding reports whether an entry is the first of a start, a recovery or a resume.
func isFounding(e *ledger.Entry) bool { return len(statementIn(e).Writes) > 0 }

// FindOrigin verifies a snapshot for the recovery of the service with the certificate trusted.
// The snapshot can be from an earlier identity, if the ledger in dirs leads from it to the trusted
// one. If the ledger does not, the error wraps receipt.ErrWrongService. Other errors are those of
// Verify. No file is changed.
func FindOrigin(file io.ReaderAt, size int64, name ledger.SnapshotName, trusted string, dirs []string) (Origin, error) {
	o := Origin{Service: trusted}
	_, err := Verify(file, size, o.Trust(name))
	if !errors.Is(err, receipt.ErrWrongService) {
		return o, err
	}
	s := &search{next: name.SeqNo + 1, evidence: name.Evidence, trusted: trusted}
	if readErr := s.run(dirs); readErr != nil || !s.reached {
		return o, errors.Join(err, readErr)
	}
	if s.found.Evidence == nil || s.found.Service == "" {
		return o, fmt.Errorf("%w: a recovery has removed it from the ledger", ErrEvidence)
	}
	if _, err := Verify(file, size, s.found.Trust(name)); err != nil {
		return o, err
	}
	return s.found, nil
}

// search reads the ledger after a snapshot, until the service gets the trusted identity.
type search struct {
	next     synod.SeqNo // first entry that was not read yet
	evidence synod.SeqNo
	trusted  string // PEM

	found   Origin
	reached bool
}

func (s *search) run(dirs []string) error {
	// A node creates its main directory later.
	dirs = slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		_, err := os.Stat(dir)
		return errors.Is(err, os.ErrNotExist)
	})
	needed, err := NeededIn(dirs...)
	if err != nil {
		return err
	}
	chunks, _, err := ledger.List(dirs...)
	missing := synod.SeqNo(1)
	for _, c := range chunks {
		if !c.Recovery && c.First <= missing {
			missing = max(missing, c.Last+1)
		}
	}
	s.found.WholeLedger = missing >= s.next && needed == 0
	for _, c := range chunks {
		if err == nil && !s.reached && !c.Recovery && c.First <= s.next && (c.Last == 0 || c.Last >= s.next) {
			err = s.chunk(c)
		}
	}
	return err
}

// chunk reads a file up to its first fault. The recovery reports such faults.
func (s *search) chunk(c ledger.Chunk) error {
	f, err := hostfile.Open(c.File, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	scanner, err := ledger.NewScannerByName(f, c.SizeBytes, c.Name()) // all that the search reads is kept
	for err == nil && !s.reached {
		var e *ledger.Entry
		if e, err = scanner.Next(); err == nil && e.TxID.SeqNo == s.next {
			s.next++
			err = s.entry(e)
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, ledger.ErrMalformed) {
		return nil
	}
	return err
}

func (s *search) entry(e *ledger.Entry) error {
	if e.TxID.SeqNo == s.evidence && !e.Pruned && s.found.Evidence == nil {
		s.found.Evidence = e
	}
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	for _, m := range maps {
		switch {
		case err != nil || len(m.Writes) != 1:
		case m.Name == tables.Foundings && e.TxID.SeqNo < s.evidence && s.found.Evidence == nil:
			s.found.Evidence = e // this recovery has dropped the evidence
		case m.Name == tables.PreviousServiceIdentity && s.found.Service == "":
			err = json.Unmarshal(m.Writes[0].Value, &s.found.Service)
		case m.Name == tables.Service:
			var info tables.ServiceInfo
			err = json.Unmarshal(m.Writes[0].Value, &info)
			s.reached = identity.SameKey(info.Cert, s.trusted)
		}
	}
	if err != nil {
		return fmt.Errorf("ledger entry %s: %w", e.TxID, err)
	}
	return nil
}
