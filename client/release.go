package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"

	"synod"
	"synod/internal/base/oldest"
)

const (
	pathVersion = "/node/version"
	// versionMax is the maximum size of the response to pathVersion, in bytes.
	versionMax = 64 << 10
)

// releaseCheck remembers that a node is new enough for writes. The clients of one Service share it. It
// remembers no refusal, so a program that keeps running can write once the node is upgraded.
type releaseCheck struct {
	passed   atomic.Bool
	asked    atomic.Bool
	answered chan struct{} // closed when the first request for the version has ended
}

// tooOldError has its advice in its text, because programs that use this package show no hints.
type tooOldError struct{ error }

func (e *tooOldError) Error() string {
	return fmt.Sprintf("%s. The request was not sent: %s", e.error, oldest.Advice)
}

func (e *tooOldError) Unwrap() error { return e.error }

// Hint hides the hint of the cause, which would repeat the advice.
func (e *tooOldError) Hint() string { return "" }

// isReading reports whether a method is for reading. An old node still gets such requests, so that
// people can look at an old service, and save its data.
func isReading(method string) bool {
	return method == "" || method == http.MethodGet || method == http.MethodHead
}

// checkRelease comes before each write, and refuses a node whose release is too old. If the node can
// serve no request at present, checkRelease returns that response, which then stands for the write's.
func (c *Client) checkRelease(ctx context.Context, node *url.URL) (*Response, error) {
	check := c.release
	if check.passed.Load() {
		return nil, nil
	}
	isFirst := check.asked.CompareAndSwap(false, true)
	if isFirst {
		defer close(check.answered)
		return c.askRelease(ctx, node)
	}
	select {
	case <-check.answered:
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", errNotSent, ctx.Err())
	}
	if check.passed.Load() {
		return nil, nil
	}
	return c.askRelease(ctx, node)
}

func (c *Client) askRelease(ctx context.Context, node *url.URL) (*Response, error) {
	target := at(node.Host, &url.URL{Scheme: node.Scheme, Path: pathVersion})
	resp, err := c.once(ctx, Request{Path: pathVersion, BodyMax: versionMax}, target.String())
	unanswered, isUnanswered := errors.AsType[*UnansweredError](err)
	switch {
	case isUnanswered:
		return nil, fmt.Errorf("%w: %w", errNotSent, unanswered.Err) // the write cannot have run
	case errors.Is(err, errNotSent), errors.Is(err, errToken):
		return nil, err
	case err != nil:
		resp = &Response{} // no node of Synod has sent this
	case resp.Status == http.StatusServiceUnavailable && resp.Header.Get("retry-after") != "",
		hasCode(errorOf(resp), synod.CodeSessionConsistencyLost):
		return resp, nil
	}
	return nil, c.release.judge(node, resp.Body)
}

// judge reads the body of a response to pathVersion. A body without a version passes, because an
// interface or a gateway need not serve that path.
func (r *releaseCheck) judge(node *url.URL, body []byte) error {
	var about struct {
		Version string `json:"ccf_version"`
	}
	_ = json.Unmarshal(body, &about)
	err := oldest.Check("the node at https://"+node.Host, about.Version)
	if err != nil {
		return &tooOldError{err}
	}
	r.passed.Store(true)
	return nil
}
