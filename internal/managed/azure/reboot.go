package azure

import (
	"fmt"

	"synod/internal/base/reboot"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// checkChoice adds an error to f if a request changes afterReboot to or from sealed resume ahead of the
// members. The field changes nothing in an existing service, so the request would only seem to succeed.
func checkChoice(before reboot.Choice, n model.Network, f *api.Faults) {
	wantsSealing := n.Desired.AfterReboot == reboot.SealedResume
	if !n.EverServed() || wantsSealing == (before == reboot.SealedResume) {
		return
	}
	now := n.Status.Reboot
	if now != nil && wantsSealing == (now.Outcome == model.OutcomeSealedResume) {
		return
	}
	*f = append(*f, Error{Code: CodeMembersAreGoverned, Target: model.TargetAfterReboot, Message: fmt.Sprintf(
		"Only the network's members can turn sealed resume on or off (synod proposal create --action set_sealed_resume --arg allowed=%t). "+
			"Repeat this request once synod network show %s reports the change.", wantsSealing, n.ID.Name)})
}

// afterReboot returns the choice of a backup's network. A forged manifest gains nothing: the permission to
// seal and the members' keepers are in the ledger.
func (o origin) afterReboot() reboot.Choice {
	if o.record != nil {
		return o.record.Desired.AfterReboot
	}
	choice, _ := reboot.Parse(string(o.backup.AfterReboot)) // a choice of a later release must not prevent a restore
	return choice
}
