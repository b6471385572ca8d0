package notify

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"time"
)

const (
	// webhookTimeout bounds one request to a webhook.
	webhookTimeout = 15 * time.Second
	// webhookResponseMax bounds the part of a response that is read, in bytes.
	webhookResponseMax = 4 << 10
)

// post sends a notification to the webhook. Its headers are those of Standard Webhooks, so existing
// libraries verify the signature.
func (c *Channel) post(ctx context.Context, g Guard, note Notification) error {
	to, err := url.Parse(c.URL)
	if err != nil {
		return errors.New("invalid URL of the webhook") // the error would have the URL
	}
	body, err := webhookBody(to, note)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, webhookTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL, bytes.NewReader(body))
	if err != nil {
		return errors.New("invalid URL of the webhook") // the error would have the URL
	}
	id, at := note.ID+"-"+note.State, strconv.FormatInt(time.Now().Unix(), 10)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "synod")
	req.Header.Set("Webhook-Id", id)
	req.Header.Set("Webhook-Timestamp", at)
	if c.Secret != "" {
		key, err := c.key()
		if err != nil {
			return err
		}
		req.Header.Set("Webhook-Signature", sign(key, id, at, body))
	}
	resp, err := g.do(req)
	if err != nil {
		return fmt.Errorf("webhook: %w", err)
	}
	defer resp.Body.Close()
	return refusalOf(resp)
}

// refusalOf returns why a webhook did not take a notification, or nil.
func refusalOf(resp *http.Response) error {
	response, _ := io.ReadAll(io.LimitReader(resp.Body, webhookResponseMax)) //nolint:errcheck // the status decides
	status := resp.StatusCode
	if status/100 == 2 {
		return nil
	}
	err := fmt.Errorf("webhook: the receiver responded with status %d%s", status, errorCode(string(bytes.TrimSpace(response))))
	temporary := []int{http.StatusProxyAuthRequired, http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests}
	if status/100 == 4 && !slices.Contains(temporary, status) {
		return fmt.Errorf("%w; %w", err, errRefused)
	}
	if seconds, bad := strconv.ParseInt(resp.Header.Get("Retry-After"), 10, 32); bad == nil {
		return busyError{err, time.Duration(seconds) * time.Second}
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

// sign returns the signature of a request, in the format of Standard Webhooks.
func sign(key []byte, id, at string, body []byte) string {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s.%s.%s", id, at, body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
