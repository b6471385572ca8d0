package server

import (
	"context"
	"io"
	"math/rand/v2"
	"os"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// People free a full disk through the server, by deleting backups or networks. But the server's start, and the audit
// entry of each deletion, need some room themselves. So a file holds that room. The server gives it up in steps,
// because the nodes soon fill whatever is free.
const (
	reserveFile  = "reserve"
	reserveBytes = 16 << 20
	reserveStep  = 2 << 20
)

// makeRoom shortens the reserve by one step if the disk is full. It reports no error: the write that lacks the room does.
func (s *Server) makeRoom() {
	s.reserve.Lock()
	defer s.reserve.Unlock()
	free, _, isKnown := ledger.Space(s.Data)
	file, err := os.Stat(s.path(reserveFile))
	if err != nil || !isKnown || free >= reserveStep {
		return
	}
	_ = os.Truncate(s.path(reserveFile), max(file.Size()-reserveStep, 0))
}

// fillReserve restores the reserve, unless that would take the disk's last room.
func (s *Server) fillReserve(ctx context.Context) {
	s.reserve.Lock()
	defer s.reserve.Unlock()
	free, _, _ := ledger.Space(s.Data)
	file, err := os.Stat(s.path(reserveFile))
	isWhole := err == nil && file.Size() == reserveBytes
	if isWhole || free < 2*reserveBytes || s.Temporary || s.personal {
		return
	}
	err = wholefile.WriteFunc(s.path(reserveFile), 0o600, func(f *os.File) error {
		_, err := io.CopyN(f, rand.NewChaCha8([32]byte{}), reserveBytes) // a file system may compress zeros to nothing
		return err
	})
	if err != nil {
		s.log.WarnContext(ctx, "failed to reserve room for a full disk; retrying", "err", err.Error())
	}
}

// keepReserve restores the reserve after each use, until ctx ends.
func (s *Server) keepReserve(ctx context.Context) error {
	for {
		err := ctxtime.Sleep(ctx, time.Minute)
		if err != nil {
			return err
		}
		s.fillReserve(ctx)
	}
}
