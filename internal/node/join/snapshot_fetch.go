package join

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

const (
	// fetchPart is the size of the part that one request fetches, in bytes.
	fetchPart = 4 << 20
	// fetchRedirectsMax is the maximum number of redirects, from node to primary to file.
	fetchRedirectsMax = 20
	// identityMax is the maximum size of a response with the service's identity, in bytes.
	identityMax = 1 << 20
	// FetchTimeout is the time limit for one request.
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

// Fetch fetches a snapshot from a target and saves it, if keep accepts it.
func (j *Client) Fetch(ctx context.Context, client *http.Client, target string, limit FetchLimit, keep func(*snapshot.Incoming) error) (ledger.SnapshotName, error) {
	first, target, err := j.firstPart(ctx, client, target)
	if err != nil {
		return ledger.SnapshotName{}, err
	}
	if first.total > limit.Bytes {
		return first.name, fmt.Errorf("the snapshot has %d bytes, and %s allows %d", first.total, limit.Key, limit.Bytes)
	}
	in, err := j.Snapshots.Receive(first.name, first.total)
	if err != nil {
		return first.name, err
	}
	if err = j.receiveSnapshot(ctx, client, target, in, first); err == nil {
		err = keep(in)
	}
	return first.name, errors.Join(err, in.Discard())
}

func (j *Client) receiveSnapshot(ctx context.Context, client *http.Client, target string, in *snapshot.Incoming, p *part) error {
	for {
		if _, err := in.WriteAt(p.body, p.start); err != nil {
			return err
		}
		end := p.start + int64(len(p.body))
		if end == p.total {
			return nil
		}
		next, err := j.getPart(ctx, client, target, end)
		switch {
		case err != nil:
			return err
		case next.part == nil || next.part.start != end || len(next.part.body) == 0 || next.part.total != p.total:
			return fmt.Errorf("%s does not serve the snapshot from byte %d", target, end)
		}
		p = next.part
	}
}

// part is a part of a snapshot file.
type part struct {
	name  ledger.SnapshotName
	start int64
	total int64
	body  []byte
}

// reply is a part of a snapshot, or the address for the next request.
type reply struct {
	part     *part
	location string
}

// firstPart follows redirects to the file.
func (j *Client) firstPart(ctx context.Context, client *http.Client, target string) (*part, string, error) {
	for range fetchRedirectsMax {
		r, err := j.getPart(ctx, client, target, 0)
		if err != nil {
			return nil, "", err
		}
		if r.part != nil {
			return r.part, target, nil
		}
		base, err := url.Parse(target)
		if err != nil {
			return nil, "", err
		}
		next, err := base.Parse(r.location)
		if err != nil || next.Scheme != "https" {
			return nil, "", fmt.Errorf("invalid redirect: %q is not an https URL", r.location)
		}
		target = next.String()
	}
	return nil, "", fmt.Errorf("too many redirects: more than %d", fetchRedirectsMax)
}

func (j *Client) getPart(ctx context.Context, client *http.Client, target string, from int64) (*reply, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("range", fmt.Sprintf("bytes=%d-%d", from, from+fetchPart))
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, fetchPart+1))
	if err != nil {
		return nil, err
	}
	switch resp.StatusCode {
	case http.StatusPermanentRedirect, http.StatusTemporaryRedirect:
		return &reply{location: resp.Header.Get("location")}, nil
	case http.StatusNotFound:
		return nil, fmt.Errorf("%w: %s responds with %.300s", ErrNoSnapshot, target, body)
	case http.StatusPartialContent:
		p, err := readPart(resp.Header, body)
		return &reply{part: p}, err
	default:
		return nil, fmt.Errorf("%s: status %d: %.200s", target, resp.StatusCode, body)
	}
}

// readPart reads the headers of a part. content-range has the form bytes start-end/total.
func readPart(h http.Header, body []byte) (*part, error) {
	name, ok := ledger.ParseSnapshotName(h.Get("x-ms-ccf-snapshot-name"))
	if !ok || !name.Committed {
		return nil, fmt.Errorf("header x-ms-ccf-snapshot-name: %q is not the name of a committed snapshot", h.Get("x-ms-ccf-snapshot-name"))
	}
	value, ok := strings.CutPrefix(h.Get("content-range"), "bytes ")
	span, size, ok2 := strings.Cut(value, "/")
	from, _, ok3 := strings.Cut(span, "-")
	start, err := strconv.ParseInt(from, 10, 64)
	total, err2 := strconv.ParseInt(size, 10, 64)
	if !ok || !ok2 || !ok3 || err != nil || err2 != nil || start < 0 || total <= 0 || start+int64(len(body)) > total {
		return nil, fmt.Errorf("header content-range: %q does not match a body of %d bytes", h.Get("content-range"), len(body))
	}
	return &part{name: name, start: start, total: total, body: body}, nil
}
