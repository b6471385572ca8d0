package gov_test

import (
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestInfoSaysWhetherOnlyTheFoundingHasAllowedSealing(t *testing.T) {
	s := newService(t, constitutions.Managed())
	allow := func(tx *kv.Tx) { put(t, tx, tables.SealedResume, "", tables.SealedResumePolicy{Allowed: true}) }
	for _, step := range []struct {
		change func(*kv.Tx)
		want   string
	}{
		{func(tx *kv.Tx) {
			allow(tx)
			put(t, tx, tables.GovPrefix+"synod.setup", "sealed_resume", true)
		}, `"foundedWithSealedResume":{"rulesReplaced":false}`},
		{func(tx *kv.Tx) { put(t, tx, tables.Constitution, "", constitutions.Managed()) }, `"foundedWithSealedResume":{"rulesReplaced":true}`},
		{allow, ""},
	} {
		s.write(step.change)
		got := s.get("/service/info").Body
		if !strings.Contains(got, step.want) || strings.Contains(got, "founded") != (step.want != "") {
			t.Errorf("got %s, want %q", got, step.want)
		}
	}
}
