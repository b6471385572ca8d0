package model

import (
	"fmt"
	"strings"
)

// Codes of errors that clients see. docs/reference/errors.md describes each.
const (
	CodeBackupDamaged        = "BackupDamaged"
	CodeBackupLocked         = "BackupLocked"
	CodeBackupStoreFailed    = "BackupStoreFailed"
	CodeBackupNotFound       = "BackupNotFound"
	CodeInvalidBackupStore   = "InvalidBackupStore"
	CodeAlreadyExists        = "ResourceAlreadyExists"
	CodeGroupBeingDeleted    = "ResourceGroupBeingDeleted"
	CodeGroupLocation        = "InvalidResourceGroupLocation"
	CodeInvalidContent       = "InvalidRequestContent"
	CodeOperationNotAllowed  = "OperationNotAllowed"
	CodeOperationPreempted   = "OperationPreempted"
	CodePreconditionFailed   = "PreconditionFailed"
	CodeQuotaExceeded        = "QuotaExceeded"
	CodeRestoreUndoesErasure = "RestoreUndoesErasure"
)

// Codes of the errors with which operations end.
const (
	CodeCanceled                   = "OperationCanceled"
	CodeConstitutionDeniesOperator = "ConstitutionDeniesOperator"
	CodeConstitutionInvalid        = "ConstitutionInvalid"
	CodeOnlyCopy                   = "NodeHasOnlyCopy"
	CodeFinalBackupFailed          = "FinalBackupFailed"
	CodeFirstNodeFailed            = "FirstNodeFailed"
	CodeNativeApplication          = "NativeApplication"
	CodeNoNodeRuns                 = "NoNodeRuns"
	CodeNotImplemented             = "NotImplemented"
	CodeOperationFailed            = "OperationFailed"
	CodeOperationTimedOut          = "OperationTimedOut"
	CodeRecoverySharesMissing      = "RecoverySharesMissing"
	CodeRehearsalFailed            = "RehearsalFailed"
	CodeReleaseNotApproved         = "ReleaseNotApproved"
	CodeReleaseUnknown             = "ReleaseUnknown"
	CodeReleaseWithoutPolicy       = "ReleaseWithoutPolicy"
)

// Targets of errors: the parts of a request that can be at fault. An element of a list has
// its index behind the name, and its part: members[0].tags.
const (
	TargetAddress      = "address" // of a backup store
	TargetApplication  = "application"
	TargetAfterReboot  = "properties.afterReboot"
	TargetConstitution = "constitution"
	TargetLocation     = "location"
	TargetMatch        = "match" // Precondition.Match
	TargetMembers      = "members"
	TargetName         = "name"
	TargetNoneMatch    = "noneMatch" // Precondition.NoneMatch
)

// Error says why a request or an operation failed. It contains nothing private: clients see
// it. Operations keep it in the store.
type Error struct {
	Code    string  `json:"code"`
	Message string  `json:"message"`
	Target  string  `json:"target,omitempty"` // see TargetAddress
	Details []Error `json:"details,omitempty"`
}

// Error returns "code: message".
func (e *Error) Error() string {
	if e.Target == "" {
		return e.Code + ": " + e.Message
	}
	return e.Code + ": " + strings.TrimSuffix(e.Message, ".") + " (" + e.Target + ")"
}

func errorf(code, target, format string, args ...any) *Error {
	return &Error{Code: code, Target: target, Message: fmt.Sprintf(format, args...)}
}
