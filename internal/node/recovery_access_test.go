package node_test

import (
	"testing"

	"synod/client"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp"
	"synod/internal/store/kv"
)

// The host of a virtual node can write any row. Members must see that before they move the ledger to hardware.
func TestRecoveryShowsTheDigestOfALedgersUsersAndRoles(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.write("constitution.js", constitutions.Managed(constitutions.LedgerActions()))
	s.app = ledgerapp.New()
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.pass(client.Action{Name: "set_ledger_user", Args: object{"cert": s.user.CertPEM, "roles": []string{"Administrator"}}})
	s.allCommitted()
	seen, _ := s.founded()
	for name, forge := range map[string]func(*kv.Tx){
		"a new user": func(tx *kv.Tx) {
			tx.Put("public:confidentialledger.users", []byte("host"), []byte(`["Administrator"]`))
		},
		"a new role": func(tx *kv.Tx) { tx.Put("public:confidentialledger.roles", []byte("guest"), []byte(`["read"]`)) },
		"an old grant that overrides a removal": func(tx *kv.Tx) {
			const granted = "public:ccf.gov.synod.ledger_users"
			var id, row []byte
			tx.ForEach(granted, func(key, value []byte) bool {
				id, row = key, value
				return false
			})
			tx.Put(granted, id, row)
		},
	} {
		succeeds(t, s.RogueWrite(func(tx *kv.Tx) error {
			forge(tx)
			return nil
		}))
		s.allCommitted()
		now, _ := s.founded()
		if now.Anchor.Tables.Access == seen.Anchor.Tables.Access {
			t.Errorf("%s: got the same digest, want another", name)
		}
		seen = now
	}
	s.app = ledgerapp.New()
	if _, statement := s.recover(false).founded(); statement.Tables != seen.Anchor.Tables {
		t.Errorf("the recovery's digests: got %+v, want those of the last state, %+v", statement.Tables, seen.Anchor.Tables)
	}
}

// succeeds ends the test if err is not nil.
func succeeds(t testing.TB, err error) {
	t.Helper()
	testkit.NoError(t, err)
}
