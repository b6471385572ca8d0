package model_test

import (
	"path/filepath"
	"testing"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/managed/model"
	"synod/internal/managed/model/storetest"
)

func TestSQLiteStoreMeetsTheStoreContract(t *testing.T) {
	storetest.Run(t, func(t *testing.T, c *storetest.Clock) storetest.Store {
		s, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), c.Now)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
		return s
	})
}
