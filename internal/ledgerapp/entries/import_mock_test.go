package entries

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

// mockLedger has the routes that an import uses, and a clock that only a test moves.
type mockLedger struct {
	t       *testing.T
	service *fakeledger.Ledger
	url     string

	mu         sync.Mutex
	now        time.Time
	entries    []wire.Entry
	sources    map[string]wire.Source
	writers    map[string]string      // of the sources. If it is nil, 0.6.0 has stored them
	seqNos     map[string]synod.SeqNo // of the sources. If it is nil, the node is of 0.6.0
	horizon    int                    // the number of entries that retention has removed
	beforeKill int                    // the number of entries after which kill is called
	kill       func()
	waits      int // the writes that have waited for their commit
	listed     int // the entries of all pages so far
}

func newMockLedger(t *testing.T) *mockLedger {
	m := &mockLedger{t: t, service: fakeledger.New(), now: time.Unix(1e9, 0), sources: map[string]wire.Source{}, writers: map[string]string{}}
	m.seqNos = map[string]synod.SeqNo{}
	server := httptest.NewUnstartedServer(m)
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{m.service.ID.Node}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // killed importers leave their handshakes
	server.StartTLS()
	t.Cleanup(server.Close)
	m.url = server.URL
	return m
}

func (m *mockLedger) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	user := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	var body any
	switch r.Method + " " + r.URL.Path {
	case "GET /app/ledger":
		body = wire.About{LedgerType: wire.Private, Caller: wire.User{UserID: user}}
	case "GET /app/sources":
		source := r.URL.Query().Get("source")
		body = wire.SourceState{Source: m.sources[source], Writer: m.writers[source], SeqNo: m.seqNos[source]}
	case "GET /app/transactions":
		if r.URL.Query().Get("toTransactionId") == "0.0" {
			http.Error(w, `{"error":{"code":"InvalidTransactionId","message":"It is not a transaction ID."}}`, http.StatusBadRequest)
			return
		}
		from := seqnoOf(r.URL.Query().Get("fromTransactionId"))
		if from > 0 && from <= seqNoAfter(m.horizon) {
			http.Error(w, `{"error":{"code":"`+synod.CodeHistoryGone+`","message":"It is gone."}}`, http.StatusGone)
			return
		}
		body = m.page(r.URL.Query())
	case "POST /app/transactions":
		m.write(w, r, user)
		return
	default:
		m.service.ServeHTTP(w, r)
		return
	}
	read := httptest.NewRecorder()
	r.URL.Path = "/app/read"
	m.service.ServeHTTP(read, r)
	maps.Copy(w.Header(), read.Header())
	_, _ = w.Write(jsonLine(body)) // the importer reports a failure
}

// entriesView is the view of the mock's entries. They are no transactions of its service, so a list that ends at one
// of those has all entries.
const entriesView = "9."

// seqNoAfter returns the number of the last transaction, when the mock has a number of entries.
func seqNoAfter(entries int) synod.SeqNo { return synod.SeqNo(entries) } //nolint:gosec // it is a count

// page returns entries of a collection, the newest first. In the other order, it returns only the first entry.
func (m *mockLedger) page(query url.Values) (page wire.Page) {
	add := func(end int) {
		e := m.entries[end-1]
		e.TransactionID = fmt.Sprint(entriesView, end)
		page.Entries = append(page.Entries, e)
		m.listed++
	}
	_, fromText, _ := strings.Cut(query.Get("fromTransactionId"), ".")
	from, _ := strconv.Atoi(fromText) // 0 without one
	from = cmp.Or(from, m.horizon+1)
	if query.Get("order") != "desc" {
		add(from)
		return page
	}
	end, err := strconv.Atoi(strings.TrimPrefix(query.Get("toTransactionId"), entriesView))
	if err != nil {
		end = len(m.entries)
	}
	for ; end >= from && len(page.Entries) < wire.PageMax; end-- {
		if m.entries[end-1].CollectionID == query.Get("collectionId") {
			add(end)
		}
	}
	if end >= from {
		query.Set("toTransactionId", fmt.Sprint(entriesView, end))
		page.NextLink = path("transactions", query)
	}
	return page
}

func (m *mockLedger) write(w http.ResponseWriter, r *http.Request, user string) {
	query := r.URL.Query()
	e := wire.Entry{CollectionID: query.Get("collectionId"), Writer: user, Time: wire.FormatTime(m.now)}
	err := json.NewDecoder(r.Body).Decode(&e)
	source := m.sources[query.Get("source")]
	if err != nil || query.Get("sequence") != strconv.FormatUint(source.Sequence+1, 10) || query.Get("after") != source.Digest {
		http.Error(w, `{"error":{"code":"SequenceMismatch","message":"Nothing was written."}}`, http.StatusConflict)
		return
	}
	for row := range Rows([]wire.Entry{e}, query.Has("packed"), false) {
		source = source.After(row.Entry)
	}
	m.sources[query.Get("source")] = source
	if m.writers != nil {
		m.writers[query.Get("source")] = user
	}
	m.entries = append(m.entries, e)
	if r.Header.Get("x-synod-wait") != string(client.WaitOrdered) {
		m.waits++
	}
	if m.seqNos != nil {
		m.seqNos[query.Get("source")] = seqNoAfter(len(m.entries))
	}
	m.beforeKill--
	if m.beforeKill == 0 {
		m.kill()
	}
	if r.Header.Get("Idempotency-Key") != "" {
		r.URL.Path = "/app/write"
		m.service.ServeHTTP(w, r)
	}
}

// tick moves the clock, and returns its time.
func (m *mockLedger) tick() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = m.now.Add(time.Minute)
	return m.now
}

// listedBy returns the number of entries that do reads.
func (m *mockLedger) listedBy(do func()) int {
	m.mu.Lock()
	m.listed = 0
	m.mu.Unlock()
	do()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.listed
}

// mockUser imports into one collection.
type mockUser struct {
	*mockLedger
	ledger           *Ledger
	name, collection string
	warnings         string
}

func (m *mockLedger) user(name string) *mockUser {
	s, err := client.Connect(m.t.Context(), m.url, client.WithoutProxy(), client.WithServiceCertificate([]byte(m.service.ID.Cert)), client.WithToken(name))
	testkit.NoError(m.t, err)
	m.t.Cleanup(s.Close)
	return &mockUser{mockLedger: m, ledger: testkit.Must(Open(m.t.Context(), s, m.url, time.Minute)), name: name}
}

// in returns the user for another collection, without warnings.
func (u *mockUser) in(collection string) *mockUser {
	return &mockUser{mockLedger: u.mockLedger, ledger: u.ledger, name: u.name, collection: collection}
}

func (u *mockUser) options(o ImportOptions) ImportOptions {
	if o.Format == "" {
		o.Format = FormatText
	}
	o.Lookback = cmp.Or(o.Lookback, LookbackDefault)
	o.Defaults.CollectionID = u.collection
	o.Warn = func(message string) { u.warnings += message + "\n" }
	return o
}

// run imports files. If beforeKill is not 0, it is ended when the ledger has taken that many entries.
func (u *mockUser) run(o ImportOptions, beforeKill int, files ...ImportFile) error {
	ctx, cancel := context.WithCancel(u.t.Context())
	defer cancel()
	u.tick()
	u.mu.Lock()
	u.beforeKill, u.kill = beforeKill, cancel
	u.mu.Unlock()
	return u.ledger.Import(ctx, files, u.options(o), func(Imported) error { return nil })
}

// stored returns the user's lines in the collection, and the number of their entries.
func (u *mockUser) stored() (lines []string, entries int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	own := slices.DeleteFunc(slices.Clone(u.entries), func(e wire.Entry) bool { return e.CollectionID != u.collection || e.Writer != u.name })
	for row := range Rows(own, true, false) {
		lines = append(lines, row.Contents)
	}
	return lines, len(own)
}

func fileWith(name string, text []byte, modified time.Time) ImportFile {
	return ImportFile{Name: name, Text: io.NewSectionReader(bytes.NewReader(text), 0, int64(len(text))), Modified: modified}
}
