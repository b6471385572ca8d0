package provision

// Codes of the errors of operations, besides those of package model. docs/reference/errors.md
// describes each.
const (
	CodeCanceled                   = "OperationCanceled"
	CodeConstitutionDeniesOperator = "ConstitutionDeniesOperator"
	CodeConstitutionInvalid        = "ConstitutionInvalid"
	CodeFirstNodeFailed            = "FirstNodeFailed"
	CodeNativeApplication          = "NativeApplication"
	CodeNoNodeRuns                 = "NoNodeRuns"
	CodeNotImplemented             = "NotImplemented"
	CodeOperationFailed            = "OperationFailed"
	CodeOperationTimedOut          = "OperationTimedOut"
	CodeReadersNotSupported        = "ReadersNotSupported"
	CodeRehearsalFailed            = "RehearsalFailed"
	CodeReleaseNotApproved         = "ReleaseNotApproved"
	CodeReleaseUnknown             = "ReleaseUnknown"
	CodeReleaseWithoutPolicy       = "ReleaseWithoutPolicy"
)
