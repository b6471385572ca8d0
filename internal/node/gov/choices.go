package gov

import (
	"synod/app"
	"synod/internal/store/tables"
)

// Two risky settings were defaults of earlier releases. Tools ask members about them until a vote has chosen them.

// isOneShareChosen reports whether a vote has ever set the recovery threshold to 1. The shipped constitutions note that.
func isOneShareChosen(tx tables.Reader) bool {
	config, _, _ := tables.GetJSON[map[string]any](tx, tables.ServiceConfiguration, tables.UnitKey()) // an unreadable row has no note
	isChosen, _ := config["one_share_chosen"].(bool)
	return isChosen
}

// foundedSealingJSON describes sealed resume that the founding of a managed network has allowed.
type foundedSealingJSON struct {
	RulesReplaced bool `json:"rulesReplaced"` // since then
}

// foundedSealing returns nil unless the founding has allowed sealed resume, and no vote has set it since.
func foundedSealing(tx app.Tx) *foundedSealingJSON {
	founded, isFounded := tx.VersionOfPreviousWrite(tables.GovPrefix+"synod.setup", []byte("sealed_resume"))
	set, _ := tx.VersionOfPreviousWrite(tables.SealedResume, tables.UnitKey())
	policy, _, _ := tables.GetJSON[tables.SealedResumePolicy](tx, tables.SealedResume, tables.UnitKey()) // an unreadable row allows nothing
	if !isFounded || set != founded || !policy.Allowed {
		return nil
	}
	rules, _ := tx.VersionOfPreviousWrite(tables.Constitution, tables.UnitKey())
	return &foundedSealingJSON{RulesReplaced: rules >= founded}
}
