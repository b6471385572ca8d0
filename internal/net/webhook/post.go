package webhook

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
	"strconv"
	"time"
)

const (
	// timeout bounds one request.
	timeout = 15 * time.Second
	// responseMax bounds the part of a response that is read, in bytes.
	responseMax = 4 << 10
)

// StatusError is a response with another status than 2xx.
type StatusError struct {
	Status     int
	RetryAfter time.Duration // 0 if the receiver has named no time
	Response   string        // its beginning; it can have secrets
}

// Error names only the status.
func (e *StatusError) Error() string {
	return fmt.Sprintf("webhook: the receiver responded with status %d", e.Status)
}

// Post sends a body of JSON once. The receiver knows a repeat by its id. send must follow no redirect, and keep
// the URL out of its errors.
func (r Receiver) Post(ctx context.Context, send func(*http.Request) (*http.Response, error), id string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.URL, bytes.NewReader(body))
	if err != nil {
		return errors.New("invalid URL of the webhook") // the error would have the URL
	}
	at := strconv.FormatInt(time.Now().Unix(), 10)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "synod")
	req.Header.Set("Webhook-Id", id)
	req.Header.Set("Webhook-Timestamp", at)
	if r.Secret != "" {
		key, err := Key(r.Secret)
		if err != nil {
			return err
		}
		req.Header.Set("Webhook-Signature", Sign(key, id, at, body))
	}
	resp, err := send(req)
	if err != nil {
		return fmt.Errorf("webhook: %w", err)
	}
	defer resp.Body.Close()
	return refusalOf(resp)
}

// refusalOf returns why a receiver did not take a message, or nil.
func refusalOf(resp *http.Response) error {
	response, _ := io.ReadAll(io.LimitReader(resp.Body, responseMax)) //nolint:errcheck // the status decides
	if resp.StatusCode/100 == 2 {
		return nil
	}
	refusal := &StatusError{Status: resp.StatusCode, Response: string(bytes.TrimSpace(response))}
	seconds, err := strconv.ParseInt(resp.Header.Get("Retry-After"), 10, 32)
	if err == nil {
		refusal.RetryAfter = time.Duration(seconds) * time.Second
	}
	return refusal
}

// Sign returns the signature of a request.
func Sign(key []byte, id, at string, body []byte) string {
	mac := hmac.New(sha256.New, key)
	_, _ = fmt.Fprintf(mac, "%s.%s.%s", id, at, body) // a hash never fails
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
