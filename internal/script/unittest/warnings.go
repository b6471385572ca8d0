package unittest

import (
	"strings"
	"sync"

	"synod/internal/script/db"
)

// Warnings picks the warnings of synod:db out of what scripts print. The module repeats them with each
// write, because a request does not know of earlier ones. The zero value is ready for concurrent use.
type Warnings struct{ seen sync.Map }

// Take reports whether a line is such a warning. If it is a new one, Take calls show.
func (w *Warnings) Take(line string, show func(string)) bool {
	if !strings.HasPrefix(line, db.Specifier+": ") {
		return false
	}
	_, repeated := w.seen.LoadOrStore(line, true)
	if !repeated {
		show(line)
	}
	return true
}

// Forget lets each warning be shown again.
func (w *Warnings) Forget() { w.seen.Clear() }
