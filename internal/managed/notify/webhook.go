package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"

	"synod/internal/net/webhook"
)

// post sends a notification to the webhook.
func (c *Channel) post(ctx context.Context, g Guard, note Notification) error {
	to, err := webhook.ParseURL(c.URL)
	if err != nil {
		return err
	}
	body, err := webhookBody(to, note)
	if err != nil {
		return err
	}
	err = webhook.Receiver{URL: c.URL, Secret: c.Secret}.Post(ctx, g.do, note.ID+"-"+note.State, body)
	refusal, ok := errors.AsType[*webhook.StatusError](err)
	if !ok {
		return err
	}
	err = fmt.Errorf("%w%s", refusal, errorCode(refusal.Response))
	temporary := []int{http.StatusProxyAuthRequired, http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests}
	if refusal.Status/100 == 4 && !slices.Contains(temporary, refusal.Status) {
		return fmt.Errorf("%w; %w", err, errRefused)
	}
	return err
}

// codeForm matches the error codes of Slack and OAuth. Other responses can have secrets.
var codeForm = regexp.MustCompile(`^[a-z]{1,20}(_[a-z]{1,20}){1,5}$`)

// errorCode returns a response in brackets if it is an error code, or else "".
func errorCode(response string) string {
	if !codeForm.MatchString(response) {
		return ""
	}
	return " (" + response + ")"
}
