package client

import (
	"errors"
	"net/http"
	"slices"
	"strings"
)

// headerRequestKey has the idempotency key of the request that a response belongs to.
const headerRequestKey = "x-synod-request-key"

// errOtherRequest shows neither key, because a key can be enough to get a response again.
var errOtherRequest = errors.New("the response belongs to another request")

// checkRequestKey refuses a response that names another request than the one with the header sent.
// Nodes of CCF name none.
func checkRequestKey(sent http.Header, response *http.Response) error {
	named := response.Header.Get(headerRequestKey)
	if named == "" {
		return nil
	}
	isNamed := func(key string) bool { return strings.TrimSpace(key) == strings.TrimSpace(named) }
	for name, keys := range sent { // Get would miss headerKey, which is in lower case
		if strings.EqualFold(name, headerKey) && slices.ContainsFunc(keys, isNamed) {
			return nil
		}
	}
	return errOtherRequest
}

// exchange sends a request with send, and returns only a response that passes checkRequestKey.
func (c *Client) exchange(send func(*http.Request) (*http.Response, error), req *http.Request) (*http.Response, error) {
	response, err := send(req)
	if err != nil {
		return nil, err
	}
	if err := checkRequestKey(req.Header, response); err != nil {
		_ = response.Body.Close()
		c.http.CloseIdleConnections() // the next response on this connection would be wrong too
		return nil, err
	}
	return response, nil
}
