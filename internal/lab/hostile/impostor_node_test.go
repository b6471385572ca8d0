package hostile

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"synod"
	"synod/client"
	"synod/internal/consortium/majority"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// cover is how an impostor responds, besides the transactions that it invents.
type cover string

const (
	noCover      cover = ""
	claimVirtual cover = "it claims to be virtual"
	showRows     cover = "it shows its rows"
	staleWrites  cover = "it shows old last writes"
	emptyFeed    cover = "its feed has nothing"
	brokenFeed   cover = "its feed fails until the keeper gives up"
	falseProofs  cover = "it proves other roots than the keeper asks for"
)

var covers = []cover{claimVirtual, showRows, staleWrites, emptyFeed, brokenFeed, falseProofs}

// impostor has the service's key, and stands between a keeper and the recorded node.
type impostor struct {
	recorded *recording
	server   *httptest.Server
	toNode   *http.Transport

	mu       sync.Mutex // guards the rest
	at       stage
	cover    cover
	feed     []client.Change
	rows     majority.Rows // of which it shows the digests
	spare    []synod.TxID
	recovery *founding.Answer // that it has made up, or nil
	requests []string         // their paths, at this stage
}

func newImpostor(r *recording) *impostor {
	i := &impostor{recorded: r, rows: majority.NewRows(r.stages[atSetUp].watch.Rows)}
	i.toNode = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the host knows its node
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	node := httputil.NewSingleHostReverseProxy(testkit.Must(url.Parse(r.current.direct.URL())))
	node.Transport = i.toNode
	node.ErrorLog = quiet
	i.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if !i.responds(w, request) {
			node.ServeHTTP(w, request)
		}
	}))
	i.server.Config.ErrorLog = quiet
	i.server.TLS = &tls.Config{Certificates: []tls.Certificate{r.certificate}, MinVersion: tls.VersionTLS13}
	i.server.StartTLS()
	return i
}

func (i *impostor) close() {
	i.server.Close()
	i.toNode.CloseIdleConnections()
}

// advance shows the true transactions of the next stage, and then a lie.
func (i *impostor) advance(m deceive) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.at++
	i.requests = nil
	i.cover = m.Cover
	i.spare = i.recorded.stages[i.at].spare
	for _, change := range i.recorded.stages[i.at].feed {
		i.showAt(change.TransactionID, change.Writes...)
	}
	if m.Lie != "" {
		lies[m.Lie](i, i.recorded.effectOf(m.Aim))
	}
}

// show invents a transaction.
func (i *impostor) show(writes ...client.ChangedValue) {
	i.showAt(i.spare[0], writes...)
	i.spare = i.spare[1:]
}

func (i *impostor) showAt(id synod.TxID, writes ...client.ChangedValue) {
	i.feed = append(i.feed, client.Change{TransactionID: id, Writes: slices.Clone(writes)})
	i.apply(writes)
}

// apply changes the digests.
func (i *impostor) apply(writes []client.ChangedValue) {
	for _, w := range writes {
		if i.rows[w.Map] == nil {
			i.rows[w.Map] = map[string][]byte{}
		}
		i.rows[w.Map][string(w.Key)] = w.Value
		if w.Deleted {
			delete(i.rows[w.Map], string(w.Key))
		}
	}
}

// responds reports false for a request that it leaves to the node, and may have changed.
func (i *impostor) responds(w http.ResponseWriter, request *http.Request) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	root, path, query := i.recorded.stages[i.at].watch.Root, request.URL.Path, request.URL.Query()
	i.requests = append(i.requests, path)
	var body any
	switch {
	case request.Method != http.MethodGet: // the keeper's report
		body = object{}
	case path == "/node/root":
		body = i.rootSince(query.Get("since"))
	case path == "/node/watch":
		body = i.watch()
	case path == "/node/changes":
		i.serveFeed(w, request)
		return true
	case strings.HasSuffix(path, "/join-policy"):
		body = json.RawMessage(i.recorded.laxPolicy)
	case path == state.FoundingPath && i.recovery != nil:
		body = i.recovery
	case path == "/node/consistency" && i.cover == falseProofs:
		size := synod.SeqNo(testkit.Must(strconv.ParseUint(query.Get("from"), 10, 64)))
		if size > i.recorded.stages[i.at-1].watch.Root.TxID.SeqNo { // the keeper still gets the proof of its last root
			query.Set("from", fmt.Sprint(size-1))
			request.URL.RawQuery = query.Encode()
		}
		return false
	default:
		return false
	}
	w.Header().Set("content-type", "application/json")
	w.Header().Set("x-ms-ccf-transaction-id", root.TxID.String())
	_, _ = w.Write(testkit.Must(json.Marshal(body))) // the keeper may have left
	return true
}

// rootSince returns the root of the stage, with the node's proof from an earlier size, which may be "".
func (i *impostor) rootSince(size string) nodewire.Root {
	r := i.recorded
	shown := nodewire.Root{Root: r.stages[i.at].watch.Root}
	if size != "" {
		_, _ = r.current.direct.Get(r.ctx, fmt.Sprintf("/node/consistency?from=%s&to=%d", size, shown.Root.TxID.SeqNo), &shown) // the keeper misses the proof
	}
	return shown
}

// watch has the digests and the last writes that fit its lies. It withholds the rows, without which a keeper verifies less.
func (i *impostor) watch() founding.Watch {
	w := *i.recorded.stages[i.at].watch
	w.Rows = nil
	if i.cover == showRows {
		w.Rows = founding.RowsOf(i.rows)
	}
	w.Anchor.Hardware = i.cover != claimVirtual
	digests, shown := founding.RuleDigests(i.rows), &w.Anchor.Tables
	shown.Constitution = digests[founding.GroupConstitution]
	shown.Members = digests[founding.GroupMembers]
	shown.JoinPolicy = digests[founding.GroupJoinPolicy]
	shown.Application = digests[founding.GroupApplication]
	if i.cover == staleWrites {
		w.Written = i.recorded.stages[i.at-1].watch.Written
		return w
	}
	groups := map[string][]string{founding.GroupRequests: {tables.COSEHistory}}
	maps.Copy(groups, founding.RuleTables)
	w.Written = maps.Clone(w.Written)
	for group, names := range groups {
		w.Written[group] = maps.Clone(w.Written[group])
		for _, change := range i.feed {
			for _, write := range writesTo(change.Writes, names...) {
				w.Written[group][write.Map] = change.TransactionID.SeqNo
			}
		}
	}
	return w
}

func (i *impostor) serveFeed(w http.ResponseWriter, request *http.Request) {
	if i.cover == brokenFeed {
		http.NotFound(w, request)
		return
	}
	w.Header().Set("content-type", "text/event-stream")
	send := func(change client.Change) {
		_, _ = fmt.Fprintf(w, "id: %s\ndata: %s\n\n", change.TransactionID, testkit.Must(json.Marshal(change))) // the keeper may have left
	}
	since := testkit.Must(synod.ParseTxID(request.Header.Get("last-event-id")))
	names := strings.Split(request.URL.Query().Get("maps"), ",")
	for _, change := range i.feed {
		change.Writes = writesTo(change.Writes, names...)
		if change.TransactionID.SeqNo > since.SeqNo && len(change.Writes) > 0 && i.cover != emptyFeed {
			send(change)
		}
	}
	send(client.Change{TransactionID: i.recorded.stages[i.at].watch.Root.TxID}) // or the keeper would wait for what is withheld
}
