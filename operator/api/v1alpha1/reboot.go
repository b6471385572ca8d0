package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RebootStatus says what would happen if all nodes stopped now.
type RebootStatus struct {
	// Outcome says what would open the service again: SealedResume, Operator, Keepers or People.
	Outcome string `json:"outcome"`
	// +optional
	Message string `json:"message,omitempty"`
	// Members are all members but operators. The list is empty while none of them has a keeper.
	// +optional
	Members []MemberStatus `json:"members,omitempty"`
}

// WaitingStatus says what a recovered service still needs from its members or their keepers.
type WaitingStatus struct {
	// For is Votes, Shares or Successions.
	For string `json:"for"`
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// People is true if people have to act, and false while keepers are expected to.
	// +optional
	People bool `json:"people"`
	// Members have not done their part yet.
	// +optional
	Members []MemberStatus `json:"members,omitempty"`
	// +optional
	Message string `json:"message,omitempty"`
}

// MemberStatus names a member, and says how its keeper is.
type MemberStatus struct {
	ID string `json:"id"`
	// +optional
	Name string `json:"name,omitempty"`
	// HasKeeper is true if the member has set up a keeper.
	// +optional
	HasKeeper bool `json:"hasKeeper"`
	// KeeperReady is true if this keeper is alive, and would act or is acting.
	// +optional
	KeeperReady bool `json:"keeperReady"`
	// Reason says why no keeper acts for the member, or what it is doing.
	// +optional
	Reason string `json:"reason,omitempty"`
}
