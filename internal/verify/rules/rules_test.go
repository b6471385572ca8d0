package rules_test

import (
	"testing"

	"synod/constitutions"
	"synod/internal/verify/rules"
)

func TestShippedConstitutionsAreRecognised(t *testing.T) {
	managed := rules.Of(constitutions.Managed())
	if !managed.CountsFounders || !managed.Rejects || !managed.ReplacesKeys {
		t.Errorf("managed: got %+v, want all rules", managed)
	}
	plain := rules.Of(constitutions.Default())
	if plain.CountsFounders || plain.Rejects || !plain.ReplacesKeys {
		t.Errorf("default: got %+v, want only the replacement of keys", plain)
	}
}
