package resources

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// describeReboot sets what a reboot would mean now, and for whom a recovery waits.
func describeReboot(to *v1alpha1.NetworkStatus, s model.Status) {
	to.Reboot, to.Waiting = nil, nil
	if r := s.Reboot; r != nil {
		to.Reboot = &v1alpha1.RebootStatus{Outcome: r.Outcome, Message: r.Message, Members: describeMembers(r.Members)}
	}
	if w := s.Waiting; w != nil {
		to.Waiting = &v1alpha1.WaitingStatus{
			For: w.For, Since: new(metav1.NewTime(w.Since)), People: w.People, Message: w.Message, Members: describeMembers(w.Members),
		}
	}
}

func describeMembers(members []model.MemberStatus) (all []v1alpha1.MemberStatus) {
	for _, m := range members {
		all = append(all, v1alpha1.MemberStatus{ID: m.ID, Name: m.Name, HasKeeper: m.HasKeeper, KeeperReady: m.KeeperReady, Reason: m.Reason})
	}
	return all
}

// withoutKeepersTexts is a part of withoutTexts. A keeper can report another reason with each poll, and
// that must not cause a write each time.
func withoutKeepersTexts(s model.Status) model.Status {
	if s.Reboot != nil {
		s.Reboot = new(*s.Reboot)
		s.Reboot.Message = ""
		s.Reboot.Members = withoutReasons(s.Reboot.Members)
	}
	if s.Waiting != nil {
		s.Waiting = new(*s.Waiting)
		s.Waiting.Message = ""
		s.Waiting.Members = withoutReasons(s.Waiting.Members)
	}
	return s
}

func withoutReasons(members []model.MemberStatus) []model.MemberStatus {
	members = slices.Clone(members)
	for i := range members {
		members[i].Reason = ""
	}
	return members
}
