package azure

import (
	"testing"

	"synod/internal/base/reboot"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

func (b *restoreBench) choose(status int, choice, says string) {
	b.t.Helper()
	b.want(b.t, status, "PATCH", bankPath+ownQuery, `{"properties":{"afterReboot":"`+choice+`"}}`).says(b.t, says)
}

func TestChoiceOfSealedResumeOnlyFollowsTheMembers(t *testing.T) {
	b := newRestoreBench(t)
	observe := func(outcome string) {
		n := b.named("bank")
		n.Status.Reboot = &model.Reboot{Outcome: outcome}
		testkit.NoError(t, b.Store.PutStatus(t.Context(), n.ID, n.Status))
	}
	b.choose(400, "never", "Use Keepers, SealedResume or People")
	b.choose(200, "keepers", `"afterReboot":"Keepers"`)
	b.choose(200, "", `"afterReboot":"Keepers"`)
	b.choose(400, "SealedResume", "allowed=true")
	observe(model.OutcomePeople)
	b.choose(400, "SealedResume", "allowed=true")
	observe(model.OutcomeSealedResume)
	b.choose(200, "SealedResume", `"afterReboot":"SealedResume"`)
	b.choose(400, "People", "allowed=false")
	observe(model.OutcomePeople)
	b.choose(200, "SealedResume", `"afterReboot":"SealedResume"`) // the founder's request again
	b.choose(200, "People", `"afterReboot":"People"`)
}

func TestRestoreKeepsTheChoice(t *testing.T) {
	for name, c := range map[string]struct {
		hasRecord      bool
		manifest, want reboot.Choice
	}{
		"of the server's record": {true, reboot.People, reboot.Keepers},
		"of the manifest":        {false, reboot.SealedResume, reboot.SealedResume},
		"but not an unknown one": {false, "Later", ""},
	} {
		b := newRestoreBench(t)
		b.choose(200, "Keepers", "")
		b.manifest.AfterReboot = c.manifest
		if !c.hasRecord {
			b.manifest.Service, b.manifest.Network = "of another server", ""
		}
		b.want(t, 202, "POST", twinPath+"/restore"+ownQuery, `{"fileShareName":"bank-1"}`)
		if got := b.named("twin").Desired.AfterReboot; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
