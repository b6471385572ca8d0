package js

import (
	"bytes"
)

// shrinkMax is how much larger than its snapshot a memory may have grown and
// still be cut back; past it the instance is dropped, so that one large
// request does not hold memory for ever.
const shrinkMax = 4 << 20

// gcSlack is how much a call may allocate before cycles are collected; a
// collection touches the whole heap, and most calls end before one pays.
const gcSlack = 2 << 20

// snapshot is a realm with what was loaded into it, ready to run. It is
// read-only and shared by every instance made from it.
type snapshot struct {
	mem     []byte // the memory from sp on; below it is the unused stack, all zeros
	sp      int32
	refs    refs
	used    int64 // bytes of the heap in use
	metrics bool  // state of metricsLogging
}

// capture takes a snapshot of a vm that no call is using. The vm goes on to
// be an instance of it.
func (v *vm) capture() (*snapshot, error) {
	s := &snapshot{}
	err := v.protect(func() error {
		if p := v.g.Malloc(headroom); p != 0 {
			v.g.Free(p)
		}
		s.used = v.heapUsed()
		v.g.SetGCThreshold(v.rt, int32(s.used+gcSlack)) //nolint:gosec // the engine's memory is smaller than 2 GiB
		// What lies below the stack pointer means nothing; zeros compare
		// equal in every instance.
		sp := v.g.StackPointer()
		v.g.Written(int(sp), func(from, to int) { clear(v.g.Memory()[from:to]) })
		v.g.ResetGuard()
		s.mem = bytes.Clone(v.g.Memory()[sp:])
		s.sp, s.refs, s.metrics = sp, v.refs, v.metricsLogging
		return nil
	})
	return s, err
}

// heapUsed asks the engine for the bytes that its allocator has given out.
func (v *vm) heapUsed() int64 {
	p := v.g.Malloc(memoryUsageSize)
	if p == 0 {
		return 0
	}
	v.g.ComputeMemoryUsage(v.rt, p)
	n := int64(getUint64(v.g.Memory(), p)) //nolint:gosec // the field is signed
	v.g.Free(p)
	return n
}

// instance makes a vm whose memory is the snapshot's.
func (s *snapshot) instance(e *Engine) (*vm, error) {
	v := &vm{eng: e, refs: s.refs}
	g, err := e.newGuest(v)
	if err != nil {
		return nil, err
	}
	v.g = g
	err = v.protect(func() error {
		resized := g.Resize(s.size())
		if !resized {
			return &trap{cause: errNoMemory}
		}
		return nil
	})
	if err != nil {
		g.Close()
		return nil, err
	}
	copy(g.Memory()[s.sp:], s.mem)
	s.reset(v)
	return v, nil
}

// size is that of the whole memory.
func (s *snapshot) size() int { return int(s.sp) + len(s.mem) }

func (s *snapshot) reset(v *vm) {
	v.g.ResetGuard()
	v.g.SetStackPointer(s.sp)
	v.refs, v.metricsLogging = s.refs, s.metrics
	v.call, v.outside = nil, false
}

// restore makes v's memory the snapshot's again, byte for byte, and says
// whether it could. It only touches what was written.
func (s *snapshot) restore(v *vm) bool {
	mem := v.g.Memory()
	if v.broken || len(mem) > s.size()+shrinkMax {
		return false
	}
	sp := int(s.sp)
	v.g.Written(s.size(), func(from, to int) {
		if from < sp {
			clear(mem[from:min(to, sp)])
		}
		if from = max(from, sp); from < to {
			copy(mem[from:to], s.mem[from-sp:])
		}
	})
	if !v.g.Resize(s.size()) {
		return false
	}
	s.reset(v)
	return true
}
