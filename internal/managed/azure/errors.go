package azure

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// Codes of errors in responses. docs/reference/errors.md describes each. Operations can also end with the
// codes of package provision.
const (
	CodeAuthenticationFailed  = "AuthenticationFailed"
	CodeAuthorizationFailed   = "AuthorizationFailed"
	CodeContentTooLarge       = "RequestContentTooLarge"
	CodeFeatureNotFound       = "FeatureNotFound"
	CodeInsufficientStorage   = "InsufficientStorage"
	CodeInternalServerError   = "InternalServerError"
	CodeInvalidAPIVersion     = "InvalidApiVersionParameter"
	CodeInvalidHeader         = "InvalidHeaderValue"
	CodeInvalidLocation       = "InvalidResourceLocation"
	CodeInvalidName           = "InvalidResourceName"
	CodeInvalidNamespace      = "InvalidResourceNamespace"
	CodeInvalidParameter      = "InvalidParameter"
	CodeInvalidToken          = "InvalidAuthenticationToken"
	CodeInvitationNotFound    = "InvitationNotFound"
	CodeInvitationAccepted    = "InvitationAccepted"
	CodeInvitationExpired     = "InvitationExpired"
	CodeInvitationEnded       = "InvitationEnded"
	CodeInvitationWithdrawn   = "InvitationWithdrawn"
	CodeLocationRequired      = "LocationRequired"
	CodeMembersAreGoverned    = "MembersAreGoverned"
	CodeMethodNotAllowed      = "MethodNotAllowed"
	CodeMissingAPIVersion     = "MissingApiVersionParameter"
	CodeMissingRegistration   = "MissingSubscriptionRegistration"
	CodeNotFound              = "ResourceNotFound"
	CodeNoSuchPath            = "NotFound"
	CodeOperationNotFound     = "OperationNotFound"
	CodeOtherSite             = "RequestFromOtherSite"
	CodeQuorumLost            = "QuorumLost"
	CodeScopeLocked           = "ScopeLocked"
	CodeSubscriptionNotFound  = "SubscriptionNotFound"
	CodeTooManyRequests       = "TooManyRequests"
	CodeUnsupportedMediaType  = "UnsupportedMediaType"
	CodeResourceNotReady      = "ResourceNotReady"
	CodeAuthenticationOffline = "AuthenticationUnavailable"
)

// Error is an error in the form that Azure's clients expect.
type Error = api.Error

// statuses maps error codes of package model to HTTP statuses. The default is 409.
var statuses = map[string]int{
	model.CodeBackupNotFound:     http.StatusNotFound,
	model.CodeBackupStoreFailed:  http.StatusInternalServerError,
	model.CodeInvalidBackupStore: http.StatusBadRequest,
	model.CodeInvalidContent:     http.StatusBadRequest,
	model.CodePreconditionFailed: http.StatusPreconditionFailed,
}

// targets maps error targets of package model to the names in this API, where they differ.
var targets = map[string]string{
	model.TargetAddress:      "uri",
	model.TargetApplication:  "properties.deploymentType.appSourceUri",
	model.TargetConstitution: "properties.constitution",
	model.TargetMatch:        "If-Match",
	model.TargetMembers:      "properties.memberIdentityCertificates",
	model.TargetNoneMatch:    "If-None-Match",
}

// ErrorOf returns the error for clients: the *Error or the *model.Error that err wraps, or nil if
// it wraps none.
func ErrorOf(err error) *Error {
	if own, ok := errors.AsType[*Error](err); ok {
		return own
	}
	var of *model.Error
	if !errors.As(err, &of) || of == nil {
		return nil
	}
	e := &Error{Status: cmp.Or(statuses[of.Code], http.StatusConflict), Code: of.Code, Message: of.Message, Target: of.Target}
	name, _, _ := strings.Cut(of.Target, "[")
	if known, ok := targets[name]; ok {
		e.Target = known + strings.TrimPrefix(of.Target, name)
	}
	for i := range of.Details {
		e.Details = append(e.Details, *ErrorOf(&of.Details[i]))
	}
	return e
}

func errorf(status int, code, target, format string, args ...any) *Error {
	return &Error{Status: status, Code: code, Target: target, Message: fmt.Sprintf(format, args...)}
}
