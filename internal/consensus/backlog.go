package consensus

const (
	// diskMax is the maximum number of appends that the storage goroutine has not completed. At
	// moderate load each write is an append of its own, and one sync can take tens of milliseconds.
	// If the backlog filled meanwhile, writes that do not wait for commit would wait for the disk.
	diskMax = 1024
	// diskLargeMax replaces diskMax once the appends have diskBytes together. This bounds their memory.
	diskLargeMax, diskBytes = 64, 1 << 20
)

// backlog counts appends that the storage goroutine has not completed.
type backlog struct{ appends, bytes int }

func (b *backlog) add(op diskOp) {
	b.appends++
	for _, e := range op.entries {
		b.bytes += len(e.GetData())
	}
}

func (b *backlog) remove(done backlog) {
	b.appends -= done.appends
	b.bytes -= done.bytes
}

func (b *backlog) empty() bool { return b.appends == 0 }

// full reports whether the replica must take no more entries.
func (b *backlog) full() bool { return b.reaches(1) }

// halfFull reports whether a sync must begin, so that it ends before the backlog is full.
func (b *backlog) halfFull() bool { return b.reaches(2) }

// reaches reports whether the backlog has reached its limits, each divided by divisor.
func (b *backlog) reaches(divisor int) bool {
	large := b.bytes >= diskBytes/divisor
	return b.appends >= diskMax/divisor || large && b.appends >= diskLargeMax/divisor
}
