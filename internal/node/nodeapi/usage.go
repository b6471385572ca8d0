package nodeapi

import (
	"os"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
)

// ledgerSizeEvery is the time between two measurements of the ledger's size. A ledger can have
// thousands of files.
const ledgerSizeEvery = 30 * time.Second

// usage measures what this process uses of its machine.
type usage struct {
	mu       sync.Mutex
	measured time.Time // guarded by mu
	ledger   int64     // guarded by mu
}

func (u *usage) read(ledgerDir string) nodewire.Process {
	cpu, memory := processUsage()
	r := nodewire.Process{CPUSeconds: cpu.Seconds(), MemoryBytes: memory, LedgerBytes: u.ledgerSize(ledgerDir)}
	r.DiskFree, r.DiskSize, _ = ledger.Space(ledgerDir)
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	r.LiveBytes, r.Goroutines = live[0].Value.Uint64(), runtime.NumGoroutine()
	return r
}

func (u *usage) ledgerSize(dir string) int64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.measured.IsZero() && time.Since(u.measured) < ledgerSizeEvery {
		return u.ledger
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return u.ledger
	}
	u.measured, u.ledger = time.Now(), 0
	for _, f := range files {
		if info, err := f.Info(); err == nil && info.Mode().IsRegular() { // else it was renamed meanwhile
			u.ledger += info.Size()
		}
	}
	return u.ledger
}
