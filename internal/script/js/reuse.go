package js

import (
	"slices"
	"sync"

	"synod/internal/store/kv"
)

// reuseCache keeps interpreters between calls for endpoints that ask for it
// (CCF: src/js/interpreter_cache.h). Where CCF has one interpreter behind a
// lock for each key, a key here has as many as calls ran at the same time;
// the one used last is taken first, so that calls in sequence see what the
// one before left.
type reuseCache struct {
	mu     sync.Mutex
	marker kv.CacheKey // of the flush row; guarded by mu, like all below
	clock  uint64
	keys   map[reuseName]*reuseKey
}

// reuseName is an endpoint's key. Endpoints that may write share no interpreter with the others.
type reuseName struct {
	key    string
	access Access
}

type reuseKey struct {
	used uint64
	idle []*reused
}

// reused is a live interpreter: its globals last. It belongs to the call
// that took it.
type reused struct {
	vm     *vm
	key    reuseName
	marker kv.CacheKey
	loaded map[string]loadedModule // by js_module
	atoms  map[string]int32        // by js_function
	past   bool                    // it has a ccf.historicalState
}

type loadedModule struct {
	program   *program
	namespace value
}

// take returns an idle interpreter of a key, or nil. A marker that moved
// empties the cache first.
func (r *reuseCache) take(key reuseName, marker kv.CacheKey) *reused {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.keys == nil || r.marker != marker {
		r.closeAll()
		r.keys, r.marker = map[reuseName]*reuseKey{}, marker
	}
	k := r.keys[key]
	if k == nil || len(k.idle) == 0 {
		return nil
	}
	r.clock++
	k.used = r.clock
	last := len(k.idle) - 1
	i := k.idle[last]
	k.idle = slices.Delete(k.idle, last, last+1)
	alive := i.vm.eng.heaps.wake(i.vm)
	if !alive {
		return nil // the others have been idle longer, and are gone too
	}
	return i
}

// put gives an interpreter back. At most keysMax keys are kept, the least
// recently used go first, and perKey interpreters of each.
func (r *reuseCache) put(i *reused, keysMax uint64, perKey int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i.vm.broken || r.marker != i.marker || keysMax == 0 {
		i.vm.g.Close()
		return
	}
	k := r.keys[i.key]
	if k == nil {
		k = &reuseKey{}
		r.keys[i.key] = k
	}
	r.clock++
	k.used = r.clock
	if len(k.idle) < perKey {
		i.vm.eng.heaps.park(i.vm)
		k.idle = append(k.idle, i)
	} else {
		i.vm.g.Close()
	}
	for uint64(len(r.keys)) > keysMax {
		r.evict()
	}
}

func (r *reuseCache) evict() {
	var oldest reuseName
	least := r.clock + 1
	for key, k := range r.keys {
		if k.used < least {
			oldest, least = key, k.used
		}
	}
	for _, i := range r.keys[oldest].idle {
		i.vm.closeIdle()
	}
	delete(r.keys, oldest)
}

func (r *reuseCache) closeAll() {
	for _, k := range r.keys {
		for _, i := range k.idle {
			i.vm.closeIdle()
		}
	}
}
