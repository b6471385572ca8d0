package entries

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/internal/net/transport"
	"synod/internal/verify/report"
)

// loadingPause is the time before a node that is still loading is asked again.
const loadingPause = 20 * time.Millisecond

var errNoEntry = errors.New("wrote no entry")

// Ledger is a connection to a ledger.
type Ledger struct {
	*client.Service
	*verifier
	timeout time.Duration
	about   wire.About

	// EarlierIDs are those that the caller had before its certificate was renewed or replaced, the newest first.
	// An import continues what they have written.
	EarlierIDs []string
}

// Open makes sure that the service is a ledger, so that no other application gets an entry.
// The Ledger takes over s, which is closed after an error. address is for messages. timeout limits
// each read; 0 means no limit.
func Open(ctx context.Context, s *client.Service, address string, timeout time.Duration) (*Ledger, error) {
	services, err := trusted.ParseList(s.Client().ServiceCertificate())
	if err != nil {
		s.Close()
		return nil, err
	}
	l := &Ledger{Service: s, verifier: &verifier{services: services}, timeout: timeout}
	err = l.read(ctx, path("ledger", url.Values{}), &l.about)
	switch status := refusal(err).Status; {
	case err == nil && l.about.LedgerType != "":
		return l, nil
	case status == http.StatusUnauthorized && tokenFault(err) != "":
		err = fmt.Errorf("%w %s", err, tokenFault(err))
	case status == http.StatusUnauthorized:
		err = hint.Add(err, "name a user of the ledger with --as, SYNOD_USER or --token-file. An administrator adds users with `synod entry user add`")
	case status == http.StatusNotFound, status == http.StatusMethodNotAllowed, err == nil, errors.As(err, new(*json.SyntaxError)):
		err = hint.Add(fmt.Errorf("the service at %s is not a ledger: it runs another application", address),
			"check --url, or create a ledger with `synod network up NAME --kind ledger` or `synod sandbox --kind ledger`")
	}
	s.Close()
	return nil, err
}

// Private reports whether the node says that it encrypts the entries.
func (l *Ledger) Private() bool { return l.about.LedgerType == wire.Private }

// HorizonIn returns the horizon if a query may select entries that retention has removed, and else 0.
func (l *Ledger) HorizonIn(ctx context.Context, query url.Values) synod.SeqNo {
	if l.about.Horizon == 0 || seqnoOf(query.Get("fromTransactionId")) > l.about.Horizon {
		return 0
	}
	if !query.Has("since") {
		return l.about.Horizon
	}
	// The times of removed entries are gone too. But they are before the range if an entry that is left is before it.
	hasEarlier := false
	earlier := url.Values{"allCollections": {"true"}, "until": {query.Get("since")}, "maxpagesize": {"1"}}
	err := l.Pages(ctx, earlier, func(page []wire.Entry) (bool, error) {
		hasEarlier = len(page) > 0
		return !hasEarlier, nil
	})
	if err == nil && hasEarlier {
		return 0
	}
	return l.about.Horizon
}

// TrustedFingerprint returns the fingerprint of the user's first service certificate.
func (l *Ledger) TrustedFingerprint() string { return l.services[0].Fingerprint() }

// Newest returns the transaction ID of a collection's newest entry.
func (l *Ledger) Newest(ctx context.Context, collection string) (string, error) {
	res, err := l.Read(ctx, path("transactions/current", url.Values{"collectionId": {collection}}), nil)
	if err != nil {
		return "", err
	}
	return res.Header.Get(wire.WrittenHeader), nil
}

// refusal returns the service's error in err, or an empty one.
func refusal(err error) *synod.Error {
	if refused, ok := errors.AsType[*synod.Error](err); ok {
		return refused
	}
	return &synod.Error{}
}

// tokenFault returns why a node has refused the caller's token, or "". As in CCF, only the details say that.
func tokenFault(err error) string {
	for _, d := range refusal(err).Details {
		if d.AuthPolicy == "jwt" && !strings.HasPrefix(d.Message, "Missing authorization header") {
			return printable.OneLine(printable.Escape(d.Message))
		}
	}
	return ""
}

// isGone reports whether a request has asked for what the members have let go.
func isGone(err error) bool { return refusal(err).Code == synod.CodeHistoryGone }

func path(route string, query url.Values) string {
	query.Set("api-version", wire.APIVersion)
	return "/app/" + route + "?" + strings.ReplaceAll(query.Encode(), "+", "%20")
}

// appendRequest returns the request that appends an entry.
func appendRequest(e wire.Entry, query url.Values) client.Request {
	query.Set("collectionId", e.CollectionID)
	if len(e.Tags) > 0 {
		query.Set("tags", strings.Join(e.Tags, ","))
	}
	return client.Request{
		Method: http.MethodPost, Path: path("transactions", query),
		Header: http.Header{"Content-Type": {"application/json"}}, Body: jsonLine(wire.Record{Contents: &e.Contents}),
	}
}

// read gets what is committed already. Service.Read outlasts failures, but also waits for the
// writes of other users, so it comes second.
func (l *Ledger) read(ctx context.Context, path string, out any) error {
	_, err := l.readLoading(ctx, path, out)
	return err
}

// readLoading is read. If the response has the state Loading, it also returns the node's reason. It fails if that
// state lasts until an operator acts.
func (l *Ledger) readLoading(ctx context.Context, path string, out any) (reason string, _ error) {
	ctx, cancel := ctxtime.WithTimeout(ctx, l.timeout)
	defer cancel()
	var header http.Header
	resp, err := l.Client().Get(ctx, path, out)
	if err == nil {
		header = resp.Header
	}
	refused := refusal(err)
	unreachable := errors.As(err, new(*client.UnansweredError)) || transport.IsNetworkError(err)
	if unreachable || (refused.Status >= http.StatusInternalServerError && refused.Code != wire.CodeNotSetUp) {
		var res *client.Result
		res, err = l.Read(ctx, path, out)
		if err == nil {
			header = res.Header
		}
	}
	missing, _ := strconv.Unquote(header.Get(wire.MissingHeader)) // empty without the header
	if missing != "" {
		return "", hint.Add(errors.New(missing), "until then, ask only for the transactions before or after that file")
	}
	reason, _ = strconv.Unquote(header.Get(wire.LoadingHeader))
	return reason, err
}

// Prove fetches the receipt of r.TransactionID into r, verifies r, and returns its entry.
func (l *Ledger) Prove(ctx context.Context, r *wire.Record) (Proven, error) {
	ctx, cancel := ctxtime.WithTimeout(ctx, l.timeout)
	defer cancel()
	id := r.TransactionID
	for r.Receipt == nil {
		err := l.read(ctx, path("transactions/"+url.PathEscape(id)+"/receipt", url.Values{"metadata": {"true"}}), &r.Proof)
		if err == nil && r.Receipt == nil {
			err = ctxtime.Sleep(ctx, loadingPause)
		}
		if err != nil {
			return Proven{}, fmt.Errorf("receipt of %s: %w", id, err)
		}
	}
	if len(r.ApplicationClaims) == 0 {
		return Proven{}, hint.Add(fmt.Errorf("transaction %s %w", id, errNoEntry), "`synod entry list` shows the transaction of each entry")
	}
	r.TransactionID = id // not the one in the response
	e, err := l.verify(*r)
	if err != nil {
		return e, report.Unverified(fmt.Errorf("transaction %s: %w", id, err))
	}
	return e, nil
}

// newestTransaction returns a committed transaction that follows all earlier writes. Only the primary serves sources.
func (l *Ledger) newestTransaction(ctx context.Context) (synod.TxID, error) {
	now, err := l.Read(ctx, path("sources", url.Values{"source": {"none"}}), nil)
	if err != nil {
		return synod.TxID{}, err
	}
	return now.TxID, nil
}

// seqnoOf returns 0 for a text that is no transaction ID.
func seqnoOf(transaction string) synod.SeqNo {
	id, _ := synod.ParseTxID(transaction)
	return id.SeqNo
}

// Pages passes each page with entries to do, until do returns false. It changes query.
func (l *Ledger) Pages(ctx context.Context, query url.Values, do func([]wire.Entry) (more bool, _ error)) error {
	if !query.Has("toTransactionId") {
		// The list must end while others write, and have all earlier writes, also on a follower.
		now, err := l.newestTransaction(ctx)
		if err != nil || seqnoOf(query.Get("fromTransactionId")) > now.SeqNo {
			return err
		}
		query.Set("toTransactionId", now.String())
	}
	advanced := time.Now()
	for link := path("transactions", query); link != ""; {
		var page wire.Page
		reason, err := l.readLoading(ctx, link, &page)
		if err != nil {
			return err
		}
		if len(page.Entries) > 0 {
			if more, err := do(page.Entries); err != nil || !more {
				return err
			}
		}
		if page.NextLink != link {
			link = page.NextLink
			advanced = time.Now()
		} else if l.timeout > 0 && time.Since(advanced) > l.timeout {
			return fmt.Errorf("the node is still loading the entries (%s): %w", cmp.Or(reason, "it gives no reason"), context.DeadlineExceeded)
		} else if err := ctxtime.Sleep(ctx, loadingPause); err != nil {
			return err
		}
	}
	return nil
}
