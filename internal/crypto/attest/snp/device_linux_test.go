package snp

import (
	"errors"
	"strings"
	"testing"
)

// TestUnusableDeviceIsNotTreatedAsAbsent has a device that exists and cannot be used: nobody may go on as if
// there were none.
func TestUnusableDeviceIsNotTreatedAsAbsent(t *testing.T) {
	if _, err := openPath(t.TempDir()); err == nil || errors.Is(err, ErrNoDevice) || !strings.Contains(err.Error(), "cannot use the SEV-SNP guest device") {
		t.Errorf("a device that cannot be used: %v", err)
	}
}
