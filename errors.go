package synod

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Error is the error that services send to clients. Code and Message are for the caller and
// must not contain secrets. Cause is only for the log. The response body is
// {"error":{"code","message","details"}} (CCF: include/ccf/odata_error.h).
type Error struct {
	Status  int // HTTP status, 400 to 599 (308 for a redirect that carries a body)
	Code    string
	Message string
	Details []ErrorDetail
	Cause   error
}

// ErrorDetail is one element of an error's details. An authentication error sets
// AuthPolicy, and an error of a script sets Trace.
type ErrorDetail struct {
	AuthPolicy string `json:"auth_policy,omitempty"`
	Code       string `json:"code"`
	Message    string `json:"message"`
	Trace      string `json:"trace,omitempty"`
}

// Errorf returns an Error. If args contain errors, the last one becomes its Cause.
func Errorf(status int, code, format string, args ...any) *Error {
	e := &Error{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
	for _, a := range args {
		if cause, ok := a.(error); ok {
			e.Cause = cause
		}
	}
	return e
}

// Error returns "code: message".
func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// HasStatus reports whether err is or wraps an Error with this HTTP status.
func HasStatus(err error, status int) bool {
	refused, ok := errors.AsType[*Error](err)
	return ok && refused.Status == status
}

// MarshalJSON returns the whole response body: compact and without HTML escapes, as in CCF.
func (e *Error) MarshalJSON() ([]byte, error) {
	type inner struct {
		Code    string        `json:"code"`
		Details []ErrorDetail `json:"details,omitempty"`
		Message string        `json:"message"`
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(map[string]inner{"error": {Code: e.Code, Details: e.Details, Message: e.Message}})
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), err
}

// The error codes that CCF also has (CCF: include/ccf/odata_error.h).
const (
	CodeAuthorizationFailed          = "AuthorizationFailed"
	CodeInternalError                = "InternalError"
	CodeNotImplemented               = "NotImplemented"
	CodeInvalidAuthenticationInfo    = "InvalidAuthenticationInfo"
	CodeInvalidHeaderValue           = "InvalidHeaderValue"
	CodeInvalidInput                 = "InvalidInput"
	CodeInvalidQueryParameterValue   = "InvalidQueryParameterValue"
	CodeInvalidResourceName          = "InvalidResourceName"
	CodeMissingRequiredHeader        = "MissingRequiredHeader"
	CodeResourceNotFound             = "ResourceNotFound"
	CodeUnsupportedHTTPVerb          = "UnsupportedHttpVerb"
	CodeUnsupportedContentType       = "UnsupportedContentType"
	CodeRequestBodyTooLarge          = "RequestBodyTooLarge"
	CodeRequestHeaderTooLarge        = "RequestHeaderTooLarge"
	CodeRequestTargetTooLong         = "RequestTargetTooLong"
	CodeTransactionTooLarge          = "TransactionTooLarge"
	CodePreconditionFailed           = "PreconditionFailed"
	CodeSessionCapExhausted          = "SessionCapExhausted"
	CodeFrontendNotOpen              = "FrontendNotOpen"
	CodeProposalNotOpen              = "ProposalNotOpen"
	CodeProposalNotFound             = "ProposalNotFound"
	CodeProposalFailedToValidate     = "ProposalFailedToValidate"
	CodeStateDigestMismatch          = "StateDigestMismatch"
	CodeTransactionCommitAttempts    = "TransactionCommitAttemptsExceedLimit"
	CodeTransactionOutcomeUnknown    = "TransactionOutcomeUnknown"
	CodeTransactionReplicationFailed = "TransactionReplicationFailed"
	CodeVoteNotFound                 = "VoteNotFound"
	CodeVoteAlreadyExists            = "VoteAlreadyExists"
	CodeTransactionPendingOrUnknown  = "TransactionPendingOrUnknown"
	CodeTransactionInvalid           = "TransactionInvalid"
	CodeCSRPublicKeyInvalid          = "CSRPublicKeyInvalid"
	CodeInvalidNodeState             = "InvalidNodeState"
	CodeInvalidQuote                 = "InvalidQuote"
	CodeNodeAlreadyExists            = "NodeAlreadyExists"
	CodeNodeCannotHandleRequest      = "NodeCannotHandleRequest"
	CodeStartupSeqnoIsOld            = "StartupSeqnoIsOld"
	CodeNodeNotRetiredCommitted      = "NodeNotRetiredCommitted"
	CodePrimaryNotFound              = "PrimaryNotFound"
	CodeBackupNotFound               = "BackupNotFound"
	CodeRequestAlreadyForwarded      = "RequestAlreadyForwarded"
	CodeSessionConsistencyLost       = "SessionConsistencyLost"
	CodeProposalReplay               = "ProposalReplay"
	CodeProposalCreatedTooLongAgo    = "ProposalCreatedTooLongAgo"
	CodeInvalidCreatedAt             = "InvalidCreatedAt"
	CodeJSException                  = "JSException"
	CodeTooManyFeeds                 = "TooManyFeeds"    // Synod's own
	CodeNodeBusy                     = "NodeBusy"        // Synod's own
	CodeHistoryNotReady              = "HistoryNotReady" // Synod's own
	CodeHistoryGone                  = "HistoryGone"     // Synod's own
	CodeTooFewVoters                 = "TooFewVoters"    // Synod's own
	CodeStoreFull                    = "StoreFull"       // Synod's own
	CodeTooManyPendingTransactions   = "TooManyPendingTransactions"
	CodeMissingAPIVersionParameter   = "MissingApiVersionParameter"
	CodeUnsupportedAPIVersionValue   = "UnsupportedApiVersionValue"
)

// The error codes for a request with the header Idempotency-Key.
const (
	CodeIdempotencyKeyReused   = "IdempotencyKeyReused"   // the key was used for another request
	CodeIdempotencyKeyExpired  = "IdempotencyKeyExpired"  // the service may have forgotten the first attempt
	CodeIdempotencyKeyTooShort = "IdempotencyKeyTooShort" // a repeat of an anonymous caller whose key can be guessed
	CodeResponseNotKept        = "ResponseNotKept"        // the first attempt was executed, but its response is gone
)
