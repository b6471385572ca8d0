package seat

import (
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

func TestACertificateAllowsForAClockThatIsAhead(t *testing.T) {
	for days, want := range map[uint64]time.Duration{0: 24 * time.Hour, 1 << 40: 24 * time.Hour, 90: 24 * time.Hour, 1: 144 * time.Minute} {
		h := &host{state: state{NodeDays: days}}
		text, _ := h.certifying("node")["valid_from"].(string)
		got := time.Since(testkit.Must(time.Parse(time.RFC3339, text)))
		if (got - want).Abs() > time.Minute {
			t.Errorf("%d days: the certificate begins %v ago, want %v", days, got, want)
		}
	}
}
