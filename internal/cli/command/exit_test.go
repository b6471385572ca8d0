package command

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
)

func TestErrorsHaveHintAndExitCode(t *testing.T) {
	refusal := func(code string) error { return fmt.Errorf("proposal: %w", synod.Errorf(400, code, "no")) }
	sent := func(method, path string) error {
		return fmt.Errorf("proposal: %w", &client.UnansweredError{
			Method: method, URL: "https://127.0.0.1:8000" + path, Err: &url.Error{Op: method, Err: context.DeadlineExceeded},
		})
	}
	for _, tc := range []struct {
		err  error
		hint string
		code int
	}{
		{refusal(synod.CodeNotImplemented), "lost its quorum", ExitRefused},
		{refusal(synod.CodeRequestBodyTooLarge), "max_body_size", ExitRefused},
		{refusal(synod.CodeStoreFull), "more memory", ExitRefused},
		{refusal(synod.CodeFrontendNotOpen), "transition_service_to_open", ExitRefused},
		{refusal(synod.CodeInvalidAuthenticationInfo), "an active member", ExitRefused},
		{refusal(synod.CodeProposalNotFound), "a later proposal is decided", ExitRefused},
		{refusal(synod.CodeTransactionPendingOrUnknown), "wait until", ExitRefused},
		{refusal(synod.CodeProposalFailedToValidate), "the constitution rejected", ExitRefused},
		{synod.Errorf(500, synod.CodeInternalError, "Unable to open service: Previous service identity does not match."), "--previous-identity", ExitRefused},
		{refusal(synod.CodeVoteAlreadyExists), "", ExitRefused},
		{&armclient.Error{Status: 404, Code: api.CodeGroupNotFound}, "SYNOD_GROUP", ExitRefused},
		{&armclient.Error{Status: 403, Details: []armclient.Error{{Target: "email:ann@example.com"}}}, "email:ann@example.com", ExitRefused},
		{&armclient.Error{Status: 404, Code: azure.CodeNotFound}, "", ExitRefused},
		{client.ErrNoServiceCertificate, "--service-cert", ExitFailed},
		{&net.OpError{Op: "dial", Err: context.DeadlineExceeded}, "check that the service runs", ExitUnreachable},
		{sent("POST", "/gov/members/proposals:create"), "synod proposal list", ExitUnreachable},
		{sent("POST", "/gov/members/proposals/12/ballots/34:submit"), "synod proposal list", ExitUnreachable},
		{sent("POST", "/gov/members/state-digests/12:ack"), "synod member list", ExitUnreachable},
		{sent("POST", "/gov/recovery/members/12:recover"), "synod recovery status", ExitUnreachable},
		{sent("POST", "/app/log"), "may have been executed", ExitUnreachable},
		{sent("GET", "/node/network"), "may be busy", ExitUnreachable},
		{synod.Errorf(504, "HTTP 504", "Request was forwarded"), "may have been executed", ExitRefused},
		{fmt.Errorf("wait: %w", context.DeadlineExceeded), "--timeout", ExitFailed},
		{Unverified(fmt.Errorf("bad")), "", ExitUnverified},
		{&UsageError{Err: fmt.Errorf("bad"), Command: "synod x"}, "synod x --help", ExitUsage},
	} {
		if got := hintOf(tc.err); !strings.Contains(got, tc.hint) || tc.hint == "" && got != "" {
			t.Errorf("%v: got hint %q, want %q", tc.err, got, tc.hint)
		}
		if got := exitCodeOf(tc.err); got != tc.code {
			t.Errorf("%v: got exit code %d, want %d", tc.err, got, tc.code)
		}
	}
}

func TestCtrlCIsNoOutage(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	cut := &url.Error{Err: context.Canceled}
	for _, tc := range []struct {
		err  error
		hint string
	}{
		{cut, ""},
		{&client.UnansweredError{Method: "GET", Err: cut}, ""},
		{&client.UnansweredError{Method: "POST", Err: cut}, "hint: the request may have been executed. Check the result before you send it again\n"},
		{hint.Add(&client.ConnectionError{Err: cut}, "run it again"), "hint: run it again\n"},
	} {
		var said strings.Builder
		if code := Fail(ctx, &Env{Stderr: &said}, tc.err); code == ExitOK || said.String() != "synod: interrupted\n"+tc.hint {
			t.Errorf("%v: got %q and exit code %d, want an interruption with %q", tc.err, said.String(), code, tc.hint)
		}
	}
}

func TestTLSErrorsNameTheirCause(t *testing.T) {
	now := time.Now()
	for want, dates := range map[string][2]time.Duration{
		"has expired: it was valid until": {-2 * time.Hour, -time.Hour},
		"is not valid yet":                {time.Hour, 2 * time.Hour},
		`another name than "localhost": use one of its names in the address, ["node0" "127.0.0.1"]`: {-time.Hour, time.Hour},
	} {
		cert := &x509.Certificate{
			Raw: []byte{1}, NotBefore: now.Add(dates[0]), NotAfter: now.Add(dates[1]), DNSNames: []string{"node0"}, IPAddresses: []net.IP{{127, 0, 0, 1}},
		}
		_, err := cert.Verify(x509.VerifyOptions{DNSName: "localhost", Roots: x509.NewCertPool()})
		if got := hintOf(&tls.CertificateVerificationError{Err: err}); !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", err, got, want)
		}
	}
}
