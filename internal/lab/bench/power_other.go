//go:build !linux

package bench

import "errors"

// evict works only on Linux.
func evict(string) error { return errors.ErrUnsupported }
