package filesync

import (
	"io"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestSnapshotIsRetriedOnlyWhenItMaySucceed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		free := int64(100)
		r := &snapshotRetry{space: func(string) (int64, int64, bool) { return free, 1000, true }}
		r.record(syscall.ENOSPC)
		if <-r.tick(); r.due() {
			t.Error("it is due on the same full disk")
		}
		free++
		if !r.due() {
			t.Error("it is not due with more free space")
		}
		r.record(syscall.EDQUOT)
		began := time.Now()
		for !r.due() {
			<-r.tick()
		}
		if took := time.Since(began); took < retryBlind || took > retryBlind+retryPauseMax {
			t.Errorf("with a quota it is due after %v, want %v", took, retryBlind)
		}
		r.record(io.ErrUnexpectedEOF)
		if r.tick() != nil {
			t.Error("it repeats an attempt that has not met a shortage")
		}
	})
}
