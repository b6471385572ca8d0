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

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

const (
	// fetchBuffer is the most that is written to the file at once, in bytes.
	fetchBuffer = 256 << 10
	// resumeTries is the number of requests in a row that may bring no byte before a download fails, and
	// resumePause the time before each.
	resumeTries = 5
	resumePause = time.Second
	// fetchRedirectsMax is the maximum number of redirects, from node to primary to file.
	fetchRedirectsMax = 20
	// identityMax is the maximum size of a response with the service's identity, in bytes.
	identityMax = 1 << 20
	// FetchTimeout is the time limit for one request. For a snapshot, it is how long no byte may arrive.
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
	first, err := firstPart(ctx, &patient, target)
	if err != nil {
		return ledger.SnapshotName{}, err
	}
	defer first.close()
	if first.total > limit.Bytes {
		return first.name, fmt.Errorf("the snapshot has %d bytes, and %s allows %d", first.total, limit.Key, limit.Bytes)
	}
	in, err := j.Snapshots.Receive(first.name, first.total)
	if err != nil {
		return first.name, err
	}
	d := &download{client: &patient, first: first, to: in, meter: progress.Begin(ctx, "fetching the snapshot", first.total)}
	if err = d.run(ctx); err == nil {
		err = keep(in)
	}
	return first.name, errors.Join(err, in.Discard())
}

// errInterrupted marks a failure after which the same request may succeed.
var errInterrupted = errors.New("download interrupted")

// download is the transfer of one file.
type download struct {
	client *http.Client
	first  *part
	to     io.WriterAt
	meter  *progress.Meter
	pace   progress.Pace
	at     int64 // number of bytes that are written
}

func (d *download) run(ctx context.Context) error {
	err := d.receive(d.first)
	for tries := 0; d.at < d.first.total; {
		if err != nil {
			if !errors.Is(err, errInterrupted) || tries == resumeTries {
				return fmt.Errorf("after %d of %d bytes: %w", d.at, d.first.total, err)
			}
			if err := ctxtime.Sleep(ctx, resumePause); err != nil {
				return err
			}
		}
		before := d.at
		err = d.resume(ctx)
		if tries++; d.at > before {
			tries = 0
		}
	}
	return nil
}

// resume asks for the rest of the file.
func (d *download) resume(ctx context.Context) error {
	p, _, err := getPart(ctx, d.client, d.first.target, d.at)
	switch {
	case errors.Is(err, ErrNoSnapshot), err == nil && p == nil:
		// Not ErrNoSnapshot: a node removes a snapshot because it has newer ones.
		return fmt.Errorf("%s no longer serves the snapshot", d.first.target)
	case err != nil:
		return err
	}
	return d.receive(p)
}

// receive writes a part to the file, as far as it arrives, and closes it.
func (d *download) receive(p *part) error {
	defer p.close()
	refusal := fmt.Errorf("%s does not serve the snapshot from byte %d", p.target, d.at)
	if p.start != d.at || p.total != d.first.total || p.name != d.first.name {
		return refusal
	}
	buf := make([]byte, fetchBuffer)
	for {
		n, err := p.body.Read(buf)
		if n > 0 {
			if _, err := d.to.WriteAt(buf[:n], d.at); err != nil {
				return err
			}
			if err := d.pace.Add(int64(n)); err != nil {
				return err
			}
			d.at += int64(n)
			d.meter.Add(int64(n))
			p.stall.Reset(FetchTimeout)
		}
		switch {
		case err == nil:
		case err != io.EOF: //nolint:errorlint // readers return this very value
			return fmt.Errorf("%w: %w", errInterrupted, err)
		case d.at == p.start:
			return refusal
		default:
			return nil
		}
	}
}

// part is a response with a snapshot file from start on.
type part struct {
	target string
	name   ledger.SnapshotName
	start  int64
	total  int64
	body   io.Reader
	stall  *time.Timer // ends the request
	close  func()      // safe to call several times
}

// firstPart follows redirects to the file.
func firstPart(ctx context.Context, client *http.Client, target string) (*part, error) {
	for range fetchRedirectsMax {
		p, location, err := getPart(ctx, client, target, 0)
		if err != nil || p != nil {
			return p, err
		}
		base, err := url.Parse(target)
		if err != nil {
			return nil, err
		}
		next, err := base.Parse(location)
		if err != nil || next.Scheme != "https" {
			return nil, fmt.Errorf("invalid redirect: %q is not an https URL", location)
		}
		target = next.String()
	}
	return nil, fmt.Errorf("too many redirects: more than %d", fetchRedirectsMax)
}

// getPart returns a part, which the caller must close, or the address for the next request. It asks for
// the whole rest: the other node then keeps the file open, even if newer snapshots replace it meanwhile.
func getPart(ctx context.Context, client *http.Client, target string, from int64) (p *part, location string, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	stall := time.AfterFunc(FetchTimeout, func() { cancel(fmt.Errorf("%w for %s", progress.ErrStalled, FetchTimeout)) })
	var resp *http.Response
	end := func() {
		if stall.Stop(); resp != nil {
			_ = resp.Body.Close() // it was only read
		}
		cancel(nil)
	}
	defer func() {
		if p == nil {
			end()
		}
	}()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, "", err
	}
	req.Header.Set("range", fmt.Sprintf("bytes=%d-", from))
	if resp, err = client.Do(req); err != nil {
		return nil, "", fmt.Errorf("%w: %w", errInterrupted, err)
	}
	if resp.StatusCode == http.StatusPartialContent {
		if p, err = readPart(resp); err == nil {
			p.target, p.stall, p.close = target, stall, end
		}
		return p, "", err
	}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // the status says enough without it
	switch resp.StatusCode {
	case http.StatusPermanentRedirect, http.StatusTemporaryRedirect:
		return nil, resp.Header.Get("location"), nil
	case http.StatusNotFound:
		return nil, "", fmt.Errorf("%w: %s responds with %s", ErrNoSnapshot, target, text)
	default:
		return nil, "", fmt.Errorf("%w: %s: status %d: %s", errInterrupted, target, resp.StatusCode, text)
	}
}

// readPart reads the headers of a part. content-range has the form bytes start-end/total.
func readPart(resp *http.Response) (*part, error) {
	h, length := resp.Header, max(resp.ContentLength, 0)
	name, ok := ledger.ParseSnapshotName(h.Get("x-ms-ccf-snapshot-name"))
	if !ok || !name.Committed {
		return nil, fmt.Errorf("header x-ms-ccf-snapshot-name: %q is not the name of a committed snapshot", h.Get("x-ms-ccf-snapshot-name"))
	}
	value, ok := strings.CutPrefix(h.Get("content-range"), "bytes ")
	span, size, ok2 := strings.Cut(value, "/")
	from, _, ok3 := strings.Cut(span, "-")
	start, err := strconv.ParseInt(from, 10, 64)
	total, err2 := strconv.ParseInt(size, 10, 64)
	if !ok || !ok2 || !ok3 || err != nil || err2 != nil || start < 0 || total <= 0 || length > total-start {
		return nil, fmt.Errorf("header content-range: %q does not match a body of %d bytes", h.Get("content-range"), length)
	}
	return &part{name: name, start: start, total: total, body: resp.Body}, nil
}
