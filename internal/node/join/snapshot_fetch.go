package join

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"synod/internal/base/progress"
	"synod/internal/net/download"
	"synod/internal/net/transport"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

const (
	// fetchBuffer is the most that is written to the file at once, in bytes.
	fetchBuffer = 256 << 10
	// nameHeader has the name of the snapshot in a response.
	nameHeader = "x-ms-ccf-snapshot-name"
	// fetchRedirectsMax is the maximum number of redirects, from node to primary to file.
	fetchRedirectsMax = 20
	// identityMax is the maximum size of a response with the service's identity, in bytes.
	identityMax = 1 << 20
	// FetchTimeout is the time limit for one request. For a file, it is how long no byte may arrive.
	FetchTimeout = 30 * time.Second
)

// LimitKey is the configuration key that limits the snapshot of a joining node.
const LimitKey = "command.join.fetch_snapshot_max_size"

// ErrNoSnapshot means that the service has no newer snapshot for this node.
var ErrNoSnapshot = errors.New("the service has no newer snapshot")

// FetchLimit is the largest snapshot to fetch, and the configuration key that sets it.
type FetchLimit struct {
	Bytes int64
	Key   string
}

// Fetch fetches a snapshot from a target and saves it, if keep accepts it. It takes as long as bytes
// arrive at progress.RateMin, and resumes after a broken connection. Nothing vouches for the bytes until
// keep has verified the whole file.
func (j *Client) Fetch(ctx context.Context, client *http.Client, target string, limit FetchLimit, keep func(*snapshot.Incoming) error) (ledger.SnapshotName, error) {
	patient := *client
	patient.Timeout = 0 // it would limit the whole response
	source := &snapshotSource{client: &patient, target: target, limit: limit}
	resume := download.Resume(ctx)
	file := download.NewReader(ctx, download.File{
		Get: source.get,
		Retry: func(err error, failures int) bool {
			if errors.Is(err, errGone) {
				return false
			}
			return resume(failures)
		},
		Wait: FetchTimeout, Stall: FetchTimeout, VersionHeader: nameHeader,
		SizeMax: max(limit.Bytes, 1), LimitName: limit.Key, // a configured 0 must not mean "no limit"
	}, 0)
	if err := file.Open(); err != nil {
		return ledger.SnapshotName{}, err
	}
	defer func() { _ = file.Close() }()
	name, ok := ledger.ParseSnapshotName(file.Version)
	if !ok || !name.Committed {
		return ledger.SnapshotName{}, fmt.Errorf("header %s: %.200q is not the name of a committed snapshot", nameHeader, file.Version)
	}
	in, err := j.Snapshots.Receive(name, file.Size)
	if err != nil {
		return name, err
	}
	meter := progress.Begin(ctx, "fetching the snapshot", file.Size)
	n, err := io.CopyBuffer(io.NewOffsetWriter(in, 0), meter.Reader(file), make([]byte, fetchBuffer))
	if err != nil {
		return name, errors.Join(fmt.Errorf("%s, after %d of %d bytes: %w", source.target, n, file.Size, err), in.Discard())
	}
	return name, errors.Join(keep(in), in.Discard())
}

// RequestSnapshot asks the primary to write a snapshot. The service must trust this node.
func (j *Client) RequestSnapshot(ctx context.Context, target string) error {
	client := j.Open()
	client.CheckRedirect = transport.KeepTLS
	defer client.CloseIdleConnections()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+target+"/node/snapshot:create", nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusNoContent {
		return download.Refusal(resp)
	}
	return resp.Body.Close()
}

// errGone is not ErrNoSnapshot: a node removes a snapshot because it has newer ones.
var errGone = errors.New("the node no longer serves the snapshot")

// snapshotSource follows redirects to a snapshot file, and then stays with that file.
type snapshotSource struct {
	client *http.Client
	target string
	limit  FetchLimit
	found  bool // target is the file
}

// get asks for the whole rest: the other node then keeps the file open, even if newer snapshots replace it
// meanwhile.
func (s *snapshotSource) get(ctx context.Context, at int64) (*http.Response, error) {
	for range fetchRedirectsMax {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.target, nil)
		if err != nil {
			return nil, err
		}
		req.Header.Set("range", fmt.Sprintf("bytes=%d-", at))
		resp, err := s.client.Do(req)
		if err != nil {
			return nil, err
		}
		if resp.StatusCode == http.StatusPartialContent {
			s.found = true
			return resp, nil
		}
		refusal := fmt.Errorf("%s: %w", s.target, download.Refusal(resp))
		moved := resp.StatusCode == http.StatusPermanentRedirect || resp.StatusCode == http.StatusTemporaryRedirect
		switch {
		case resp.StatusCode == http.StatusForbidden && resp.Header.Get(DigestHeader) != "":
			return nil, withheld(s.target, resp.Header, s.limit)
		case !moved && resp.StatusCode != http.StatusNotFound:
			return nil, refusal
		case s.found:
			return nil, errGone
		case !moved:
			return nil, fmt.Errorf("%w: %w", ErrNoSnapshot, refusal)
		}
		location := resp.Header.Get("location")
		next, err := req.URL.Parse(location)
		if err != nil || next.Scheme != "https" {
			return nil, fmt.Errorf("invalid redirect: %q is not an https URL", location)
		}
		s.target = next.String()
	}
	return nil, fmt.Errorf("too many redirects: more than %d", fetchRedirectsMax)
}
