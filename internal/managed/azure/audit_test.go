package azure

import (
	"testing"
	"time"

	"synod/internal/managed/model"
)

// Who is refused again and again does not fill the disk with that.
func TestAuditOfManyRefusals(t *testing.T) {
	s := newService(t)
	entries := func() (of int) {
		all, err := s.Store.Audit(t.Context(), model.AuditFilter{})
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range all {
			if e.Principal == "cert:admin" {
				of++
			}
		}
		return of
	}
	refused := func() {
		t.Helper()
		if a := s.byCertificate(t, "GET", base+"/nw"+azure, ""); a.status != 403 {
			t.Fatalf("got %d %s, want 403", a.status, a.body)
		}
	}
	for range refusalsMax + 20 {
		refused()
	}
	if n := entries(); n != refusalsMax {
		t.Errorf("%d entries", n)
	}
	s.clock.move(time.Minute + time.Second)
	refused()
	refused()
	if n := entries(); n != refusalsMax+1 {
		t.Errorf("%d entries a minute later", n)
	}
	s.want(t, 201, "PUT", groupPath+"?api-version=2021-04-01", `{"location":"x"}`) // another's are there
	if all, err := s.Store.Audit(t.Context(), model.AuditFilter{Limit: 1}); err != nil || all[0].Principal != "token" {
		t.Errorf("got %+v, %v, want an entry of the static token", all, err)
	}
}
