package portal

import (
	"context"
	"crypto/cipher"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/redact"
	"synod/internal/managed/alerts"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/browse"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

// Config is what New needs.
type Config struct {
	redact.Struct

	Store Store // required
	// ARM serves the paths of Azure Resource Manager, and decides who may do what.
	// Required.
	ARM *azure.Server
	// Files are the files of package dist; nil: the portal serves only its API.
	Files fs.FS
	// Token is the bearer token that a one-time code stands for; empty: the portal
	// makes no codes.
	Token string
	// Key encrypts sessions; zero: New makes a key, and sessions end with the process.
	Key [32]byte
	// Certificate returns the server's TLS certificate; nil: keys cannot sign in through a [Local] portal.
	Certificate func() *x509.Certificate
	// ProxyOrigin is the configured address of a proxy in front of the server, as armclient.Origin spells it, or "".
	ProxyOrigin string
	// Ledger returns the source of a network's ledger files; nil: pages do not show ledgers.
	Ledger func(ctx context.Context, n model.Network) (nodefiles.Source, error)
	// AskNode reads a path of a node as a member; nil: pages show no requests, tables and versions.
	AskNode func(ctx context.Context, n model.Network, address, path string) ([]byte, error)
	// Polling returns the options that mark a client's reads as the server's own; nil: there are none.
	Polling func(context.Context) []client.Option
	// Tables has the indexes of public tables; nil: pages show no tables and versions.
	Tables *browse.Store
	// Logs returns files with the log lines of a network's nodes, by ordinal; nil: pages do not show
	// logs.
	Logs func(ctx context.Context, n model.Network) (map[int]string, error)
	// Measurements returns the recorded metrics that a query selects; nil: pages do not show metrics.
	Measurements func(ctx context.Context, n model.Network, query url.Values) (*model.MetricRange, error)
	// Alerts and Notifier have the alert rules and the notification channels; nil: pages do not show them.
	Alerts   *alerts.Alerts
	Notifier *notify.Notifier
	// Decisions has the history of proposals; nil: pages show what the nodes still list.
	Decisions *decisions.Store
	// OpenProposals counts the proposals of a network that wait for votes; nil: the list of networks
	// does not show them.
	OpenProposals func(model.NetworkID) int
	// VirtualNodes says that new networks run without confidential hardware.
	VirtualNodes bool
	// URL is the portal's address, which ends with a slash.
	URL string
	// BackupStore opens the store of a network's backups; nil: pages offer no downloads.
	BackupStore func(n model.Network) (backupstore.Store, error)
	// Releases returns the releases that a network can run, newest first; nil: pages do not list them.
	Releases func(n model.Network) []Release
	// Backups lists the backups of a network, newest first; nil: only the last backup
	// is known.
	Backups func(ctx context.Context, n model.Network) ([]model.BackupRecord, error)
	// PublicAudits lets people without a session get what the address of a network serves to everyone.
	PublicAudits bool
	// Personal gives every request the session of Token. The caller must admit only its own account: see personal.go.
	Personal bool
	// Version is the release that pages show.
	Version string
	// Now is the clock; nil: time.Now.
	Now    func() time.Time
	Logger *slog.Logger // required
}

// Portal is an http.Handler for all paths below /portal/. It redirects / there.
type Portal struct {
	keyCodes sync.Map // a *waitingCode for each principal that has asked for one

	c     Config
	seal  cipher.AEAD
	files fs.FS // nil without a portal
	mux   *http.ServeMux

	ledgers  ledgerFiles
	tunnels  tunnels
	records  records
	previews chan struct{} // has one value for each preview that is being calculated

	mu      sync.Mutex
	codes   map[[32]byte]time.Time // guarded by mu: digests of one-time codes, and until when
	spent   map[string]time.Time   // guarded by mu: challenges that a key has answered, and until when they are valid
	streams map[string]int         // guarded by mu: of events, by user
	conns   map[string]*conn       // guarded by mu: by network key
}

// New makes the handler.
func New(c Config) (*Portal, error) {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Key == [32]byte{} {
		_, _ = rand.Read(c.Key[:]) // never fails
	}
	seal, err := newSeal(c.Key)
	if err != nil {
		return nil, err
	}
	p := &Portal{c: c, seal: seal, files: c.Files, mux: http.NewServeMux(), codes: map[[32]byte]time.Time{}, spent: map[string]time.Time{}, conns: map[string]*conn{}, streams: map[string]int{}, previews: make(chan struct{}, previewsMax)}
	p.records.kept = map[string]record{}
	p.addRoutes()
	return p, nil
}

// contentSecurityPolicy rules out everything that the portal does not do. The
// style's hash is that of the one block that React Aria writes (touch-action).
const contentSecurityPolicy = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; " +
	"style-src 'self' 'sha256-" + ariaStyleHash + "'; img-src 'self' data:; font-src 'self'; " +
	"connect-src 'self'; worker-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'"

// ServeHTTP responds with the headers that every response has.
func (p *Portal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	securityHeaders(h)
	if strings.HasPrefix(r.URL.Path, "/portal/v1/") {
		h.Set("Cache-Control", "no-store")
		if err := sameOrigin(r); err != nil && !hasBearerToken(r) {
			fail(w, err)
			return
		}
	}
	if p.needsServer(r) {
		fail(w, errNeedsServer)
		return
	}
	p.mux.ServeHTTP(w, r)
}

// hasBearerToken says whether a request shows a bearer token, which no page can have its
// visitor's browser send. It can have it send Basic, by a name and a password in an
// address.
func hasBearerToken(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ")
}

func securityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Permissions-Policy", "camera=(), geolocation=(), microphone=(), payment=(), usb=()")
}

var errOtherOrigin = &problem{http.StatusForbidden, "OtherOrigin", "The request comes from another origin. Send it from a page of the portal."}

// sameOrigin refuses requests that another site's page may have made. Processes at
// other ports of this host, such as networks' applications, are other sites too, to
// whose pages a browser gives the cookie.
func sameOrigin(r *http.Request) error {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		if azure.FromOtherSite(r) {
			return errOtherOrigin
		}
		return nil
	}
	if r.Header.Get("Origin") != originOf(r) {
		return errOtherOrigin
	}
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); r.Method != http.MethodDelete &&
		kind != "application/json" && kind != "application/cose" {
		return &problem{http.StatusUnsupportedMediaType, "UnsupportedContentType", "Unsupported content type. Send application/json or application/cose."}
	}
	return nil
}

// originOf returns the origin to which a request was sent.
func originOf(r *http.Request) string {
	if r.TLS == nil {
		return "http://" + r.Host
	}
	return "https://" + r.Host
}

// problem is an error of the portal's own, safe to show.
type problem struct {
	status  int
	code    string
	message string
}

func (e *problem) Error() string { return e.code + ": " + e.message }

var (
	errNoSuchPage = &problem{http.StatusNotFound, "NotFound", "The portal has no page at this address."}
	errSignIn     = &problem{http.StatusUnauthorized, "SignIn", "No session, or the session has expired. Sign in."}
)

// failure is the body of a response with an error status.
type failure struct {
	Error struct {
		Code      string `json:"code"`
		Message   string `json:"message"`
		RequestID string `json:"requestId"`
	} `json:"error"`
}

// fail writes an error in the format of ARM and of the nodes.
func fail(w http.ResponseWriter, err error) {
	own := problemOf(err)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(own.status)
	var body failure
	body.Error.Code, body.Error.Message, body.Error.RequestID = own.code, own.message, w.Header().Get("X-Request-Id")
	_ = json.NewEncoder(w).Encode(body)
}

func respond(w http.ResponseWriter, v any) error {
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(v)
}

// signedIn runs a handler for requests with a session, and writes its error.
func (p *Portal) signedIn(h func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Request-Id", requestID())
		s, err := p.sessionOf(r)
		if err == nil {
			s.request = w.Header().Get("X-Request-Id")
			err = h(w, r.WithContext(context.WithValue(r.Context(), sessionKey{}, s)))
		}
		if err != nil && r.Context().Err() == nil {
			p.failed(w, r, err)
		}
	}
}

// failed writes an error, and logs it if it is not for clients.
func (p *Portal) failed(w http.ResponseWriter, r *http.Request, err error) {
	if !errors.As(err, new(*problem)) && azure.ErrorOf(err) == nil {
		if w.Header().Get("X-Request-Id") == "" {
			w.Header().Set("X-Request-Id", requestID())
		}
		p.c.Logger.ErrorContext(r.Context(), "portal request failed", "path", r.URL.Path, "request_id", w.Header().Get("X-Request-Id"), "error", err)
	}
	fail(w, err)
}

func requestID() string {
	var b [8]byte
	_, _ = rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// problemOf returns what users are told about an error, which is not nil.
func problemOf(err error) *problem {
	if refused := azure.ErrorOf(err); refused != nil {
		return &problem{refused.Status, refused.Code, refused.Message}
	}
	if own, ok := errors.AsType[*problem](err); ok {
		return own
	}
	return &problem{http.StatusInternalServerError, "InternalError", "Internal error. The log of the managed service has the cause, under the request ID."}
}
