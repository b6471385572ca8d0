package resources

import (
	"testing"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/internal/apiserver"
)

// A page ends after all networks with its last name, because the next one begins after this name.
func TestPagesWithEqualNames(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	for _, name := range []string{"zz-same", "zz-same", "zz-then"} {
		n := bank()
		n.Name, o.namespace = name, apiserver.Namespace(t, o.kubectl)
		o.create(n)
	}
	count := func(after string, limit int) int {
		found, err := o.Networks(t.Context(), model.Filter{After: after, Limit: limit})
		if err != nil {
			t.Fatal(err)
		}
		return len(found)
	}
	o.await("all are listed", func() bool { return count("zz", 0) == 3 })
	if first, second := count("zz", 1), count("zz-same", 1); first != 2 || second != 1 {
		t.Errorf("pages of %d and %d networks, want 2 and 1", first, second)
	}
}
