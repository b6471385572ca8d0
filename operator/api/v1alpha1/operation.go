package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// Operation is work on a network that takes time, such as an upgrade, a recovery or the
// replacement of a node. The Kubernetes operator and the management API create operations; kubectl synod does
// too. Its name is the operation's ID.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=sop,categories=synod
// +kubebuilder:printcolumn:name=Network,type=string,JSONPath=.spec.network
// +kubebuilder:printcolumn:name=Kind,type=string,JSONPath=.spec.kind
// +kubebuilder:printcolumn:name=State,type=string,JSONPath=.status.state
// +kubebuilder:printcolumn:name=Step,type=string,JSONPath=.status.step
// +kubebuilder:printcolumn:name=Age,type=date,JSONPath=.metadata.creationTimestamp
type Operation struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   OperationSpec   `json:"spec"`
	Status OperationStatus `json:"status,omitempty"`
}

// OperationSpec says what to do.
//
// +kubebuilder:validation:XValidation:rule="self.network == oldSelf.network && self.kind == oldSelf.kind",message="an operation cannot be changed: cancel it (spec.cancel), and create another one"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.cancel) || !oldSelf.cancel || has(self.cancel) && self.cancel",message="a canceled operation cannot be continued: create another one"
type OperationSpec struct {
	// Network is the name of a Network in the same namespace.
	// +kubebuilder:validation:MaxLength=253
	Network string `json:"network"`
	// Kind is one of the kinds of the management API.
	// +kubebuilder:validation:Enum=create;update;delete;backup;restore;upgrade;renew;recover;rehearse;replace
	Kind string `json:"kind"`
	// Input depends on the kind. It contains no secrets.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Input *runtime.RawExtension `json:"input,omitempty"`
	// Cancel asks the Kubernetes operator to cancel the operation.
	// +optional
	Cancel bool `json:"cancel,omitempty"`
	// RequestedBy names the user, and RequestID the request of the management API.
	// +optional
	RequestedBy string `json:"requestedBy,omitempty"`
	// +optional
	RequestID string `json:"requestID,omitempty"`
}

// OperationStatus is the progress of an operation.
type OperationStatus struct {
	// State is Accepted, Running, Deleting, Succeeded, Failed or Canceled.
	// +optional
	State string `json:"state,omitempty"`
	// Step is what it does now, and Message why it waits or failed.
	// +optional
	Step string `json:"step,omitempty"`
	// +optional
	Message string `json:"message,omitempty"`
	// +optional
	EndedAt *metav1.Time `json:"endedAt,omitempty"`
	// After is the state of the Network that readers of an ended operation must have seen: its
	// resourceVersion, or "gone" and its UID.
	// +optional
	After string `json:"after,omitempty"`
	// Last has the last state of a deleted network: a restore under its name begins with it.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Last *runtime.RawExtension `json:"last,omitempty"`
	// Record has all steps, the result and the error, as the management API shows them.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Record *runtime.RawExtension `json:"record,omitempty"`
}

// OperationList is a list of operations.
//
// +kubebuilder:object:root=true
type OperationList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Operation `json:"items"`
}
