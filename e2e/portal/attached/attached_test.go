//go:build e2e && linux

package portal

import (
	"strconv"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

// TestPartiesVoteInTheirOwnPortals has members of a service with seats vote on two servers and without one, and admits a
// member who has only a browser. At its full size, it also opens every page, stalls a migration, recovers the service
// through that member's keeper, and votes in a service without seats.
func TestPartiesVoteInTheirOwnPortals(t *testing.T) {
	t.Parallel()
	first, _ := ports.Range(t, 8)
	args := []string{harness.Bin("synod"), t.TempDir(), strconv.Itoa(first)}
	if tier.Size(t, "recoveries", 0, 1) > 0 {
		args = append(args, "long")
	}
	scripts.Browse(t, "attached/main.mjs", args...)
}
