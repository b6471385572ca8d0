package migrate

import (
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestExpiredUsersAreCounted(t *testing.T) {
	now := time.Now()
	state := kv.New().Begin()
	defer state.Release()
	for name, made := range map[string]time.Time{"old": now.AddDate(-30, 0, 0), "new": now} {
		user, err := identity.NewUser(name, identity.Secp384r1, made)
		testkit.NoError(t, err)
		state.Put(tables.UserCerts, []byte(name), []byte(user.CertPEM))
	}
	state.Put(tables.UserCerts, []byte("odd"), []byte("no certificate"))
	if n := expiredUsers(state, now); n != 1 {
		t.Errorf("%d have expired, want 1", n)
	}
}
