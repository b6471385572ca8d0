package nodeapi

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"synod/app"
	"synod/internal/base/expiry"
	"synod/internal/lab/testkit"
)

// noUsers is a state in which members have added no user.
type noUsers struct{ app.Tx }

func (noUsers) ForEach(string, func(key, value []byte) bool) {}

func TestManyUsersAreSearchedRarelyAndListedBriefly(t *testing.T) {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for users, want := range map[int]int{100: 720, 100_000: 6} {
		searches := 0
		list := func(_ app.Tx, visit func(app.UserCredential)) error {
			searches++
			for i := range users {
				end := start.Add(time.Duration(i%365) * expiry.Day)
				visit(app.UserCredential{What: "a certificate", Name: fmt.Sprint(i), Begin: end.AddDate(-1, 0, 0), End: end})
			}
			return nil
		}
		var e expiringUsers
		var groups []expiry.Group
		for passed := time.Duration(0); passed < time.Hour; passed += 5 * time.Second {
			groups = testkit.Must(e.get(noUsers{}, list, start.Add(passed)))
		}
		size := len(testkit.Must(json.Marshal(groups)))
		if searches != want || len(groups) != 31 || size > 16<<10 {
			t.Errorf("%d users: got %d searches in an hour and %d groups of %d bytes, want %d searches and 31 groups", users, searches, len(groups), size, want)
		}
	}
}
