package js

import "time"

// now returns the time that scripts see. An application has that of its request, which tests move.
// Time limits never use it.
func (v *vm) now() time.Time {
	if v.call != nil && v.call.app != nil {
		return v.call.app.Now()
	}
	return v.eng.now()
}
