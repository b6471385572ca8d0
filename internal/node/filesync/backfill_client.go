package filesync

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/net/download"
	"synod/internal/net/transport"
	"synod/internal/node/join"
	"synod/internal/store/ledger"
)

// chunkClient fetches committed ledger files from other nodes.
type chunkClient struct{ *http.Client }

const (
	// chunkPart is the size of the part of a ledger file that one request fetches, in bytes.
	chunkPart = 1 << 20
	// chunkFileMax is the maximum size of a ledger file that a node fetches, in bytes. Positions of
	// entries have 32 bits.
	chunkFileMax = 8 << 30
	// chunkDialTimeout is the time limit for a connection to another node.
	chunkDialTimeout = 5 * time.Second
)

var (
	// errNoChunk means that a node does not have the requested file.
	errNoChunk = errors.New("this node does not have the ledger file")
	// errChunkRefused means that a node does not serve ledger files to other nodes.
	errChunkRefused = errors.New("the node refuses to serve ledger files to this one, as it does until it knows that this node is trusted: if that lasts, enable LedgerChunkRead on one of its interfaces")
	// errWrongChunk means that a node sent something else than the service's ledger.
	errWrongChunk = errors.New("wrong ledger file")
)

// open returns a client that shows this node's certificate, and accepts only nodes of the service.
func (b *Backfill) open(tlsConfig *tls.Config) chunkClient {
	endorsed := tlsConfig.VerifyConnection
	tlsConfig.VerifyConnection = func(state tls.ConnectionState) error {
		if b.Roster.OfTrustedNode(state.PeerCertificates[0].Raw) {
			return nil // on an interface with a self-signed certificate too
		}
		return endorsed(state)
	}
	web := transport.Direct(tlsConfig)
	web.DialContext = (&net.Dialer{Timeout: chunkDialTimeout}).DialContext
	return chunkClient{&http.Client{
		Transport:     web,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// find returns the name of the file with an entry.
func (c chunkClient) find(ctx context.Context, address string, seqno synod.SeqNo) (ledger.Name, error) {
	const path = "/node/ledger_chunk"
	ctx, cancel := context.WithTimeout(ctx, join.FetchTimeout)
	defer cancel()
	resp, err := c.get(ctx, address, path+"?since="+strconv.FormatUint(uint64(seqno), 10), "")
	if err != nil {
		return ledger.Name{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusPermanentRedirect {
		return ledger.Name{}, refusalOf(resp)
	}
	to, err := url.Parse(resp.Header.Get("location"))
	if err == nil && to.EscapedPath() == path {
		return ledger.Name{}, errNoChunk // another node may have it
	}
	// Only the name counts: the address of the next request is the same.
	if err == nil {
		file, ok := strings.CutPrefix(to.EscapedPath(), path+"/")
		name, valid := ledger.ParseName(file)
		if ok && valid && name.Committed && !name.Recovery && !name.Ignored {
			return name, nil
		}
	}
	return ledger.Name{}, fmt.Errorf("%w: %.200q is not the address of a committed ledger file", errWrongChunk, resp.Header.Get("location"))
}

// fill fetches a file from the byte have on, part by part, and returns the size of the whole file.
// got is called after each part with its size and the number of bytes that are still missing.
func (c chunkClient) fill(ctx context.Context, address string, name ledger.Name, to io.WriterAt, have int64, got func(bytes, left int64) error) (int64, error) {
	get := func(ctx context.Context, at int64) (*http.Response, error) {
		resp, err := c.get(ctx, address, "/node/ledger_chunk/"+name.String(), fmt.Sprintf("bytes=%d-%d", at, at+chunkPart-1))
		if err == nil && resp.StatusCode != http.StatusPartialContent {
			return nil, refusalOf(resp)
		}
		return resp, err
	}
	at := max(have-1, 0) // the last byte again, because the response has the size
	file := download.NewReader(ctx, download.File{
		Get: get, Wait: join.FetchTimeout, Stall: join.FetchTimeout,
		SizeMax: chunkFileMax, LimitName: "the format of ledger files",
	}, at)
	defer func() { _ = file.Close() }()
	for {
		n, err := io.Copy(io.NewOffsetWriter(to, at), io.LimitReader(file, chunkPart))
		switch {
		case errors.As(err, new(download.MismatchError)):
			return 0, fmt.Errorf("%w: %w", errWrongChunk, err)
		case err != nil:
			return 0, err
		case n == 0:
			return file.Size, nil
		}
		at += n
		if err := got(n, file.Size-at); err != nil {
			return 0, err
		}
	}
}

func (c chunkClient) get(ctx context.Context, address, path, span string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+path, nil)
	if err != nil {
		return nil, err
	}
	if span != "" {
		req.Header.Set("range", span)
	}
	return c.Do(req)
}

// refusalOf closes a response without a file, and returns its error.
func refusalOf(resp *http.Response) error {
	refusal := download.Refusal(resp)
	switch resp.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden:
		return errChunkRefused
	case http.StatusNotFound:
		return errNoChunk
	case http.StatusBadRequest, http.StatusRequestedRangeNotSatisfiable:
		return fmt.Errorf("%w: the node has fewer bytes of it", errWrongChunk)
	}
	return refusal
}
