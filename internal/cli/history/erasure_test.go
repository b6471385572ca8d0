package history

import (
	"strings"
	"testing"

	"synod/internal/node/nodewire/erasure"
)

func TestErasureNamesWhatSeatsMayKeep(t *testing.T) {
	for _, hasSeats := range []bool{false, true} {
		text := (&Erasure{Report: &erasure.Report{Horizon: 9, Erased: 9}, HasSeats: hasSeats}).String()
		if strings.Contains(text, "seats' directories") != hasSeats {
			t.Errorf("with seats %v: %s", hasSeats, text)
		}
	}
}
