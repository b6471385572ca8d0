package observer

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	statusEvery    = time.Second
	probeEvery     = 2 * time.Second
	clientEvery    = 3 * time.Second
	probeTimeout   = 5 * time.Second
	requestTimeout = 30 * time.Second
)

// Config says where the observer looks.
type Config struct {
	Service string          // the network's permanent address
	User    tls.Certificate // of a user who may write and read entries
	Clients []string        // the addresses of verifying proxies
	Network string          // the network's URL in the management API, without a query
	Token   func() string   // for that API; a new server has another one
	Bucket  string          // the URL of the bucket with the backups, which anybody may read
	Data    string          // the server's data directory
	// SecretOf returns the ledger secret that the members' shares in a row of their table open, or nil.
	SecretOf func(shares []byte) []byte
	Logf     func(format string, args ...any)
}

// Observer collects evidence while Run runs. Several goroutines may use it.
type Observer struct {
	config        Config
	asUser, plain *http.Client
	writing       sync.RWMutex // writers share it, and a quiet period holds it

	reading sync.Mutex // guards reader and files
	reader  *reader
	files   map[string]file // as they were read last, by their paths

	mu          sync.Mutex // guards the rest
	evidence    evidence
	writes      []write
	everWritten []write // with those that a restore has dropped
	attempts    int
	clients     map[string]probe // the last write of each verifying client
	// excusedFrom is the time from which on a restore may have lost writes, up to excusedUntil.
	excusedFrom, excusedUntil time.Time
	period                    time.Duration // of retention; 0 without it
	cutAt                     time.Time     // members have let the writes before it go
	early                     error         // about the first entry that has gone before its period had passed
}

// probe is an attempt to write.
type probe struct {
	began, ended time.Time
	err          error
}

// New returns an observer that has seen nothing yet.
func New(config Config) *Observer {
	return &Observer{
		config: config, asUser: NewClient(config.User), plain: NewClient(), clients: map[string]probe{},
		reader: newReader(config.SecretOf), files: map[string]file{},
	}
}

// NewClient returns a client that accepts any server. The observer measures whether anything serves at an
// address. Whether that is the right service is for the verifying clients to say.
func NewClient(certificates ...tls.Certificate) *http.Client {
	config := &tls.Config{InsecureSkipVerify: true, Certificates: certificates} //nolint:gosec // see above
	return &http.Client{Timeout: requestTimeout, Transport: &http.Transport{TLSClientConfig: config}}
}

// Run writes entries and reads the status until ctx ends.
func (o *Observer) Run(ctx context.Context) {
	var all sync.WaitGroup
	repeat := func(pause time.Duration, do func()) {
		// Goroutine: ends with ctx, and Run waits for it.
		all.Go(func() {
			for ctx.Err() == nil {
				do()
				select {
				case <-ctx.Done():
				case <-time.After(pause):
				}
			}
		})
	}
	repeat(probeEvery, func() { o.probeService(ctx) })
	repeat(statusEvery, func() { o.probeYoung(ctx) })
	repeat(statusEvery, func() { o.sampleStatus(ctx) })
	for _, address := range o.config.Clients {
		repeat(clientEvery, func() { o.probeClient(ctx, address) })
	}
	all.Wait()
}

// Quiet stops all writes until resume is called.
func (o *Observer) Quiet() (resume func()) {
	o.writing.Lock()
	return o.writing.Unlock
}

func (o *Observer) probeService(ctx context.Context) {
	o.writing.RLock()
	defer o.writing.RUnlock()
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	p := o.write(ctx, o.asUser, o.config.Service+entriesPath+"&waitForCommit=true")
	if p.err != nil {
		o.asUser.CloseIdleConnections() // the next connection may reach another node
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.logChange("a plain client", last(o.evidence.probes), p)
	o.evidence.probes = append(o.evidence.probes, p)
}

func (o *Observer) probeClient(ctx context.Context, address string) {
	o.writing.RLock()
	defer o.writing.RUnlock()
	p := o.write(ctx, o.plain, address+entriesPath)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.logChange("the verifying client "+address, o.clients[address], p)
	o.clients[address] = p
}

func (o *Observer) logChange(who string, before, now probe) {
	switch {
	case before.err == nil && now.err != nil:
		o.config.Logf("%s cannot write: %v", who, now.err)
	case before.err != nil && now.err == nil:
		o.config.Logf("%s writes again", who)
	}
}

func (o *Observer) sampleStatus(ctx context.Context) {
	var network struct{ Properties Status }
	asked := time.Now()
	err := o.askServer(ctx, "", "", &network)
	status := network.Properties
	status.At, status.Err = asked, err
	o.mu.Lock()
	defer o.mu.Unlock()
	if status.String() != last(o.evidence.statuses).String() {
		o.config.Logf("status: %s", status)
	}
	o.evidence.statuses = append(o.evidence.statuses, status)
}

// ServeHTTP receives the server's webhooks.
func (o *Observer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var n notification
	if err := json.NewDecoder(r.Body).Decode(&n); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	n.received = time.Now()
	o.config.Logf("notification: %s %s", n.ID, n.State)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.evidence.notifications = append(o.evidence.notifications, n)
}

func (o *Observer) askServer(ctx context.Context, path, query string, into any) error {
	url := o.config.Network + path + "?api-version=2026-11-01-synod" + query
	body, _, err := Send(ctx, o.plain, http.MethodGet, url, "", http.Header{"Authorization": {"Bearer " + o.config.Token()}})
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// Send makes a request with a JSON body, and returns the response. A status other than 2xx is an error.
func Send(ctx context.Context, client *http.Client, method, url, body string, header http.Header) ([]byte, http.Header, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	if header != nil {
		request.Header = header.Clone()
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close() //nolint:errcheck // only read
	content, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s: %.1000s", response.Status, content)
	}
	return content, response.Header, err
}

// last returns the last item, or zero if there is none.
func last[T any](items []T) (item T) {
	if len(items) > 0 {
		item = items[len(items)-1]
	}
	return item
}

func clock(t time.Time) string { return t.Format(time.TimeOnly) }
