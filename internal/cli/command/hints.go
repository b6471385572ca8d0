package command

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/consortium/rules"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/trust"
)

// callerHasExpired reports whether a node has refused the caller's certificate for its end. As in CCF, only the text says so.
func callerHasExpired(err error) bool {
	refused, ok := errors.AsType[*synod.Error](err)
	return ok && slices.ContainsFunc(refused.Details, func(d synod.ErrorDetail) bool {
		return strings.Contains(d.Message, "after certificate's Not After")
	})
}

// NewTrustFileHint is for a trust file that is newer than the backup which members have restored. Every command
// refuses the service by that file, also synod trust write.
const NewTrustFileHint = "if members have restored a backup, or approved a history that no node can prove, a member writes the new trust file without the old one. " +
	"With the key that members have approved as KEY, run synod identity get --url URL --fingerprint KEY --out restored.pem, " +
	"and then synod trust write --url URL --service-cert restored.pem --out restored.json. " +
	"On hardware, give the second command a --policy that lists only the allowed code"

// NeedsNewTrustFile reports whether the service lacks a transaction that the trust file demands.
func NeedsNewTrustFile(err error) bool {
	verdict, isVerdict := errors.AsType[*trust.Error](err)
	refusal, isRefusal := errors.AsType[*client.IdentityError](err)
	return isVerdict && verdict.Reason == trust.ReasonFloor || isRefusal && refusal.Reason == client.ReasonFloor
}

func hintOf(err error) string {
	if callerHasExpired(err) { // more exact than a command's own advice about refused callers
		return "your certificate has expired. To renew it, run: synod user renew NAME"
	}
	if advice := hint.Of(err); advice != "" {
		return advice
	}
	const renew = "let members run: synod identity renew --as MEMBER"
	if advice := hint.Certificate(err, time.Now(), renew); advice != "" {
		return advice
	}
	var refused *synod.Error
	var denied *armclient.Error
	var unanswered *client.UnansweredError
	switch {
	case errors.Is(err, client.ErrNoServiceCertificate):
		return "pass the service certificate with --service-cert or SYNOD_SERVICE_CERT, or a trust file with --policy or SYNOD_POLICY. " +
			"synod context create saves them for all commands. If synod printed an export line, paste it into this terminal. " +
			"For a managed network, synod identity get fetches the certificate"
	case NeedsNewTrustFile(err):
		return NewTrustFileHint
	case errors.As(err, &refused):
		return refusedHint(refused)
	case errors.As(err, &denied) && denied.Code == api.CodeGroupNotFound:
		return "pass the resource group with -g or SYNOD_GROUP; `synod network list` shows the group of each network"
	case errors.As(err, &denied) && denied.Status == http.StatusForbidden && len(denied.Details) > 0 && denied.Details[0].Target != "":
		return "the owner needs your name at the server, which is " + strconv.Quote(denied.Details[0].Target)
	case errors.As(err, &unanswered):
		return unansweredHint(unanswered)
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "the node does not belong to the service of --service-cert: check the file and the address"
	case Unreachable(err):
		return "check that the service runs at this address"
	case errors.Is(err, context.DeadlineExceeded):
		return "wait longer with --timeout"
	}
	return ""
}

// unansweredHint says how to find out what became of a request.
func unansweredHint(e *client.UnansweredError) string {
	const known = "the request may have been executed"
	switch {
	case e.Method == http.MethodGet:
		return "the node received the request, but may be busy. Try again, or wait longer with --timeout"
	case strings.Contains(e.URL, "/gov/members/proposals"):
		return known + ". Check with `synod proposal list` before you send it again"
	case strings.Contains(e.URL, "/gov/members/"):
		return known + ". Check with `synod member list`. It is safe to send it again"
	case strings.Contains(e.URL, "/gov/recovery/"):
		return known + ". Check with `synod recovery status`. It is safe to send it again"
	}
	return known + ". Check the result before you send it again"
}

func refusedHint(e *synod.Error) string {
	if e.Status == http.StatusGatewayTimeout {
		return "the request was forwarded to a node that did not respond in time. It may have been executed: check the result before you send it again"
	}
	// The constitution throws this error, so it has no code of its own.
	if strings.Contains(e.Message, "Previous service identity does not match") {
		return "the previous identity (--previous-identity) must be the certificate that the service had when it was lost or backed up, not the new one or an older one"
	}
	switch e.Code {
	case synod.CodeFrontendNotOpen:
		return "the service is not open yet: members open it with a transition_service_to_open proposal"
	case synod.CodeInvalidAuthenticationInfo:
		return "check that the certificate belongs to a user or an active member of this service; only members can propose and vote"
	case synod.CodeNotImplemented: // package client has looked for the primary
		return "only the primary can respond, and the node does not know one. Try again in a few seconds. If the error persists, the service has lost its quorum"
	case synod.CodeProposalNotFound:
		return "decided proposals are removed from the list when a later proposal is decided"
	case synod.CodeTransactionPendingOrUnknown:
		return "wait until the transaction is committed, or ask another node"
	case synod.CodeProposalFailedToValidate:
		return cmp.Or(rules.RetentionAdvice(e.Message), "the constitution rejected the proposal's actions or arguments")
	case synod.CodeStoreFull:
		return "nothing was written. Delete data, or have the operator move the service to nodes with more memory: see docs/operate/capacity.md"
	case synod.CodeRequestBodyTooLarge:
		return "the node's operator can raise max_body_size in the interface's http_configuration"
	case "ServiceNotWaitingForRecoveryShares":
		return "members submit shares after the proposal of `synod recovery open` is accepted, until there are enough. `synod recovery status` shows the next step"
	}
	return ""
}
