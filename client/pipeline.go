package client

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// pipelineDepth is the number of requests in flight. Their responses must fit into the buffers of
// the connection, because nobody reads while a request is written.
const pipelineDepth = 128

// primaryDialMax is short, because clients behind a load balancer may not reach the primary.
const primaryDialMax = time.Second

// Pipeline sends requests with small responses in order, without a round trip for each. It returns
// how many succeeded before the first failure. Later ones may have been executed too, and a node
// that redirects gets them again. So use it only for requests that the application numbers.
//
// It connects to the primary if it can. Interfaces that redirect or use HTTP/2 get one request at a time.
func (c *Client) Pipeline(ctx context.Context, requests []Request) (done int, err error) {
	if done, err = c.pipeline(ctx, requests); !errors.Is(err, errors.ErrUnsupported) {
		return done, err
	}
	for ; done < len(requests); done++ {
		if _, err := c.Do(ctx, requests[done]); err != nil {
			return done, err
		}
	}
	return done, nil
}

func (c *Client) pipeline(ctx context.Context, requests []Request) (done int, err error) {
	writes := slices.ContainsFunc(requests, func(r Request) bool { return !isReading(r.Method) })
	if writes {
		refusal, err := c.checkRelease(ctx, c.base)
		if err != nil {
			return 0, err
		}
		if refusal != nil {
			return 0, errorOf(refusal)
		}
	}
	conn, err := c.dialWriter(ctx)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	in, out := bufio.NewReader(conn), bufio.NewWriterSize(conn, 16<<10)
	for sent := 0; done < len(requests); done++ {
		// Refilling half of the pipeline at once saves system calls.
		refill := sent-done <= pipelineDepth/2
		for ; refill && sent < min(len(requests), done+pipelineDepth); sent++ {
			_ = conn.SetDeadline(time.Now().Add(c.timeout)) // fails only if the write does
			if err := c.writeRequest(ctx, out, requests[sent]); err != nil {
				return done, err
			}
		}
		if err := cmp.Or(conn.SetDeadline(time.Now().Add(c.timeout)), out.Flush()); err != nil {
			return done, err
		}
		if err := readSuccess(in, requests[done]); err != nil {
			return done, err
		}
	}
	return done, nil
}

func (c *Client) writeRequest(ctx context.Context, out *bufio.Writer, r Request) error {
	target, err := resolve(c.base, r.Path)
	if err != nil {
		return err
	}
	req, err := c.newRequest(ctx, r, target.String())
	if err != nil {
		return err
	}
	return req.Write(out)
}

func readSuccess(in *bufio.Reader, r Request) error {
	method := cmp.Or(r.Method, http.MethodGet)
	response, err := http.ReadResponse(in, &http.Request{Method: method})
	if err == nil {
		err = checkRequestKey(r.Header, response)
	}
	if err != nil {
		return &UnansweredError{Method: method, URL: r.Path, Err: err}
	}
	resp, err := readResponse(response, method, r.Path, r.BodyMax)
	if err != nil {
		return err
	}
	if resp.Status == http.StatusTemporaryRedirect || resp.Status == http.StatusPermanentRedirect {
		return errors.ErrUnsupported
	}
	return errorOf(resp)
}

// dialWriter prefers the primary, because a follower forwards one request at a time.
func (c *Client) dialWriter(ctx context.Context) (net.Conn, error) {
	if host := c.primary(ctx, c.base); host != "" {
		if conn, err := c.dialHTTP1(ctx, at(host, c.base), primaryDialMax); err == nil {
			return conn, nil
		}
	}
	return c.dialHTTP1(ctx, c.base, c.timeout)
}

// dialHTTP1 connects as the client's transport does. The error for HTTP/2 is errors.ErrUnsupported.
func (c *Client) dialHTTP1(ctx context.Context, node *url.URL, limit time.Duration) (net.Conn, error) {
	web, ok := c.http.Transport.(*http.Transport)
	if !ok || web.DialTLSContext != nil { // its checks are not all in its configuration
		return nil, errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	plain, err := web.DialContext(ctx, "tcp", net.JoinHostPort(node.Hostname(), cmp.Or(node.Port(), "443")))
	if err != nil {
		return nil, err
	}
	config := web.Clone().TLSClientConfig // the first request changes the original
	config.ServerName = node.Hostname()
	conn := tls.Client(plain, config)
	if err = conn.HandshakeContext(ctx); err == nil && conn.ConnectionState().NegotiatedProtocol == "h2" {
		err = errors.ErrUnsupported
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}
