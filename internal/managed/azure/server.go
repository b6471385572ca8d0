package azure

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/textfile"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// OwnVersion is the api-version with the properties and operations that Azure's versions do not
// have.
const OwnVersion = "2026-11-01-synod"

// versions are the api-versions of networks: all of Azure's versions with this type, which get the
// same responses, and OwnVersion.
var versions = []string{
	"2022-09-08-preview", "2023-01-26-preview", "2023-06-28-preview", "2024-07-09-preview", "2024-09-19-preview", "2025-06-10-preview", OwnVersion,
}

// Limits of requests.
const (
	// BodyMax bounds the body of a request, in bytes.
	BodyMax = 1 << 20
	// DefaultPageSize is the default number of elements on a page of a list.
	DefaultPageSize = 100
	// DefaultNetworksMax is the default limit of networks in a subscription.
	DefaultNetworksMax = 200
	// DefaultWritesMax is the default number of writes that one caller may make at once. After
	// that, writesPerSecond are allowed.
	DefaultWritesMax = 1200
	// writesPerSecond is the number of further writes that one caller may make each second.
	writesPerSecond = 20
	// refusalsMax is the number of rejected requests of one caller that the audit log records at
	// once. After that, it records refusalsPerSecond, so that a caller cannot fill the disk.
	refusalsMax       = 100
	refusalsPerSecond = 1.0 / 60
	// guessesMax is the number of wrong credentials that one address may show at once. After that,
	// guessesPerSecond are allowed.
	guessesMax       = 30
	guessesPerSecond = 0.5
)

// Config configures a Server.
type Config struct {
	Store Store
	Auth  *Auth
	Now   func() time.Time
	Log   *slog.Logger

	// PublicURL is the server's address in permanent links, https://host:port. Other links have the
	// host name of the caller's request.
	PublicURL string
	// PortalURL is the portal's address, which ends with a slash, or "" without a portal.
	PortalURL string
	// IsMember reports whether a key is a member of a network. If it is nil, no key is.
	IsMember func(n model.Network, memberID string) bool
	// Locations are the allowed locations of networks. If it is empty, any is allowed.
	Locations []string
	// NetworksMax is the limit of networks in a subscription. 0 stands for DefaultNetworksMax.
	NetworksMax int
	// WritesMax is the number of writes that one caller may make at once. 0 stands for
	// DefaultWritesMax.
	WritesMax int
	// PageSize is the number of elements on a page of a list. 0 stands for DefaultPageSize.
	PageSize int

	// CheckTarget returns an error if the server cannot use the address of a backup store. The
	// error must not contain the address, which may have a secret. nil allows any address.
	CheckTarget func(address string) error
	// ListBackups returns the backups in a store, newest first. FindBackup returns one of them, or
	// model.ErrNotFound. They are nil if the server has no backups.
	ListBackups func(ctx context.Context, address string) ([]model.BackupRecord, error)
	FindBackup  func(ctx context.Context, address, name string) (model.BackupRecord, error)
	// BackupFiles is nil if the server has no backups.
	BackupFiles BackupFiles
	// BackupPolicy is that of a new network.
	BackupPolicy model.BackupPolicy
	// Deleted lists the deleted networks. It is nil if deletions keep no final backup.
	Deleted func(ctx context.Context) ([]model.Deleted, error)
	// AllowCopy is called before an owner of the network from restores its service as the network to. from is
	// zero if the caller owns all networks. It is nil if the reconciler needs no such record.
	AllowCopy func(ctx context.Context, from, to model.NetworkID, service string) error
	// ProveAttachment returns what a service has proven against a trust file. It is nil if the server attaches to nothing.
	ProveAttachment func(ctx context.Context, a model.Attachment) (client.State, error)
	// MakeRoom is called before a deletion, which must be recorded even if the disk is full. It may be nil.
	MakeRoom func()
	// EntraTenant is the tenant of the principals of a ledger that name none, or "".
	EntraTenant string
	// CheckRelease returns an error if the server does not have a release for a kind of network. nil allows any.
	CheckRelease func(name, kind string) error
	// CheckApplication returns an error if a network's desired release cannot run its application. nil allows any.
	CheckApplication func(ctx context.Context, n model.Network) error
	// Logs returns the log lines that a query selects. If it is nil, there are none.
	Logs func(ctx context.Context, n model.Network, query url.Values) (*LogPage, error)
	// Measurements returns the recorded metrics that a query selects. If it is nil, there are none.
	Measurements func(ctx context.Context, n model.Network, query url.Values) (*model.MetricRange, error)
	// MetricLabels names a network in metrics. Scraper adds the metrics of nodes, and Exporter those of the
	// log export. Each may be nil.
	MetricLabels telemetry.Labels
	Scraper      *telemetry.Scraper
	Exporter     *telemetry.Exporter
}

// Server is the REST API. It is an http.Handler.
type Server struct {
	Config
	throttle throttle // of writes
	refusals throttle // of refusals in the audit log
	guesses  throttle // of wrong credentials, by address
	counts   counts
}

// NewServer returns a server. It adds the default subscription to the store.
func NewServer(ctx context.Context, c Config) (*Server, error) {
	s := &Server{Config: c, counts: newCounts()}
	s.NetworksMax = cmp.Or(s.NetworksMax, DefaultNetworksMax)
	s.WritesMax = cmp.Or(s.WritesMax, DefaultWritesMax)
	s.PageSize = cmp.Or(s.PageSize, DefaultPageSize)
	s.throttle = throttle{max: s.WritesMax, perSecond: writesPerSecond, now: c.Now}
	s.refusals = throttle{max: refusalsMax, perSecond: refusalsPerSecond, now: c.Now}
	s.guesses = throttle{max: guessesMax, perSecond: guessesPerSecond, now: c.Now}
	s.PublicURL = strings.TrimSuffix(s.PublicURL, "/")
	return s, s.Store.AddSubscription(ctx, model.DefaultSubscription)
}

// call is a request that is being served.
type call struct {
	w         http.ResponseWriter
	r         *http.Request
	route     *route
	params    map[string]string // of the path, in the caller's case
	query     url.Values        // names in lower case
	version   string            // api-version
	principal Principal
	requestID string
	target    string              // ID of the resource, if it does not follow from the path
	success   int                 // status for the handler's result, if it is not the usual one of the route
	status    int                 // status of the response, once it is sent
	audited   *model.PendingAudit // audit entry of a write
}

// ServeHTTP responds to one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := &call{w: w, r: r, requestID: model.NewGUID()}
	c.headers()
	started := s.Now()
	err := s.serve(c)
	code := ""
	if err != nil {
		code = s.fail(c, err)
	}
	s.counts.add(c, s.Now().Sub(started))
	if c.route != nil && (c.route.writes() || c.status == http.StatusForbidden) && c.principal.Name != "" && (c.audited == nil || !c.audited.Written) {
		s.audit(c, code)
	}
}

func (s *Server) serve(c *call) error {
	found, params, allowed := findRoute(c.r.Method, c.r.URL.EscapedPath())
	c.route, c.params = found, params
	if found == nil || found.right != open {
		var known bool
		var err error
		if c.principal, known = c.r.Context().Value(principalKey{}).(Principal); !known {
			c.principal, err = s.authenticate(c.r)
		}
		if err != nil {
			return err
		}
		s.warnOfCallersEnd(c)
	}
	if found == nil {
		return noRoute(c, allowed)
	}
	if err := c.readQuery(); err != nil {
		return err
	}
	if err := c.readVersion(); err != nil {
		return err
	}
	if found.right != open {
		if err := s.allow(c); err != nil {
			return err
		}
	}
	if found.writes() {
		var ctx context.Context
		ctx, c.audited = model.WithAudit(c.r.Context(), c.auditEntry("accepted"))
		c.r = c.r.WithContext(ctx)
	}
	if c.r.Method == http.MethodDelete && s.MakeRoom != nil {
		s.MakeRoom()
	}
	c.r.Body = http.MaxBytesReader(c.w, c.r.Body, BodyMax)
	err := s.refuseForAttached(c)
	if err != nil {
		return err
	}
	return found.handler.serve(s, c)
}

func noRoute(c *call, allowed []string) error {
	if len(allowed) == 0 {
		return errorf(http.StatusNotFound, CodeNoSuchPath, "", "Path not found. Networks are at /%s.", networkPath)
	}
	c.w.Header().Set("Allow", strings.Join(allowed, ", "))
	return errorf(http.StatusMethodNotAllowed, CodeMethodNotAllowed, "", "The method %s is not allowed for this path. Allowed: %s.", c.r.Method, strings.Join(allowed, ", "))
}

// allow checks the caller's rights and, of a write, its rate.
func (s *Server) allow(c *call) error {
	if c.route.writes() {
		if err := s.CountWrite(c.w, c.principal); err != nil {
			return err
		}
	}
	right := c.route.right
	if slices.Contains(membersMay, c.route.action) {
		right = model.Govern
	}
	c.principal.needs = c.r.Header.Get(api.HeaderRole)
	return s.Allow(c.r.Context(), c.principal, right, c.route.action, scope(c.params))
}

// CountWrite counts a write of a caller, and returns an *Error with status 429 if there were too
// many in a short time. It sets the headers for rate limits.
func (s *Server) CountWrite(w http.ResponseWriter, p Principal) error {
	left, wait := s.throttle.allow(p.Name)
	w.Header().Set("x-ms-ratelimit-remaining-subscription-writes", strconv.Itoa(left))
	if wait > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(wait/time.Second)+1))
		return errorf(http.StatusTooManyRequests, CodeTooManyRequests, "", "Too many changes by %s: more than %d in a short time. Retry later.", p.Name, s.WritesMax)
	}
	return nil
}

var (
	wellFormedVersion = regexp.MustCompile(`^\d{4}-\d{2}-\d{2}(-[a-z]{1,20})?$`)
	// wellFormedID matches the request IDs of clients that the response repeats.
	wellFormedID = regexp.MustCompile(`^[A-Za-z0-9._-]{1,128}$`)
)

func (c *call) readVersion() error {
	c.version = c.query.Get("api-version")
	known, rule := c.route.versions(), "The supported api-versions are "
	switch c.route.version {
	case versionNone:
		return nil
	case versionOwn:
		known, rule = []string{OwnVersion}, "Azure does not have this operation. Its api-version is "
	case versionAny:
		if wellFormedVersion.MatchString(c.version) {
			return nil
		}
	case versionNetwork:
	}
	if c.version == "" {
		return errorf(http.StatusBadRequest, CodeMissingAPIVersion, "api-version",
			"The api-version query parameter (?api-version=) is required for all requests. %s%s.", rule, strings.Join(known, ", "))
	}
	if i := slices.IndexFunc(known, func(v string) bool { return strings.EqualFold(v, c.version) }); i >= 0 {
		c.version = known[i]
		return nil
	}
	return errorf(http.StatusBadRequest, CodeInvalidAPIVersion, "api-version", "The api-version %.40q is invalid. %s%s.", c.version, rule, strings.Join(known, ", "))
}

// isOwnVersion reports whether the request has the api-version OwnVersion.
func (c *call) isOwnVersion() bool { return c.version == OwnVersion }

// headers sets the headers that every response has.
func (c *call) headers() {
	h := c.w.Header()
	h.Set("x-ms-request-id", c.requestID)
	correlation := c.r.Header.Get("x-ms-correlation-request-id")
	if !wellFormedID.MatchString(correlation) {
		correlation = c.requestID
	}
	h.Set("x-ms-correlation-request-id", correlation)
	if id := c.r.Header.Get("x-ms-client-request-id"); wellFormedID.MatchString(id) {
		h.Set("x-ms-client-request-id", id)
	}
	h.Set("Cache-Control", "no-cache")
	h.Set("Pragma", "no-cache")
	h.Set("Expires", "-1")
	h.Set("X-Content-Type-Options", "nosniff")
	if host, _, _ := strings.Cut(c.r.Host, ":"); host != "localhost" { // a browser would apply it to all servers on this machine
		h.Set("Strict-Transport-Security", "max-age=31536000; includeSubDomains")
	}
}

// decode decodes the JSON body into v. Without a body, v stays unchanged. As in ARM, unknown
// properties are ignored.
func (c *call) decode(v any) error {
	if t := reflect.TypeOf(v).Elem(); t != c.route.handler.request {
		return fmt.Errorf("the handler reads %v, but its route declares %v", t, c.route.handler.request)
	}
	body, err := io.ReadAll(c.r.Body)
	if large := new(http.MaxBytesError); errors.As(err, &large) {
		return errorf(http.StatusRequestEntityTooLarge, CodeContentTooLarge, "", "The request body is too large. The limit is %d bytes.", large.Limit)
	}
	if err != nil {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "", "The request body is incomplete.")
	}
	if len(body) == 0 {
		return nil
	}
	if kind, _, err := mime.ParseMediaType(c.r.Header.Get("Content-Type")); c.r.Header.Get("Content-Type") != "" &&
		(err != nil || kind != "application/json" && kind != "application/merge-patch+json") {
		return errorf(http.StatusUnsupportedMediaType, CodeUnsupportedMediaType, "Content-Type", "Unsupported content type. Send application/json.")
	}
	return decodeJSON(body, v)
}

// decodeJSON decodes one JSON value into v. The error names the position of a mistake, but never
// contains a value of the request.
func decodeJSON(body []byte, v any) error {
	body, err := textfile.Decode(body)
	if err != nil {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "", "The request body is not UTF-8 text: %s.", err)
	}
	// A gateway or a reviewer may take the first value, and encoding/json would take the last.
	_, err = textfile.CheckKeys(body, v)
	if twice, ok := errors.AsType[*textfile.KeyError](err); ok {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "",
			"The key %.100q appears twice in the request body: line %d, column %d. Remove one.", twice.Key, twice.Line, twice.Column)
	}
	err = json.Unmarshal(body, v)
	var kind *json.UnmarshalTypeError
	var syntax *json.SyntaxError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &kind):
		return wrongType(kind)
	case errors.As(err, &syntax):
		line, column := textfile.Position(body, int(syntax.Offset)-1)
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "", "Invalid JSON in the request body: line %d, column %d.", line, column)
	default:
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, "", "The request body has an invalid value.")
	}
}

// wrongType returns an error that names the required JSON type.
func wrongType(e *json.UnmarshalTypeError) error {
	field := textfile.FieldOf(e)
	what := "The request body"
	if field != "" {
		what = fmt.Sprintf("The property %q", field)
	}
	first, _, _ := strings.Cut(field, ".") // since Go 1.27, the tag's name follows
	if first == "tags" && e.Type.Kind() == reflect.String {
		field, what = first, "Each value in tags"
	}
	want, found := jsonName(e.Type.Kind()), jsonWords[e.Value]
	if found == "" { // e.Value also has the value, such as "number 3.5"
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, field, "%s must be %s.", what, want)
	}
	return errorf(http.StatusBadRequest, model.CodeInvalidContent, field, "%s must be %s, not %s.", what, want, found)
}

// jsonWords are JSON's types as encoding/json calls them, with their articles.
var jsonWords = map[string]string{"object": "an object", "array": "an array", "bool": "a boolean", "string": "a string", "number": "a number"}

// jsonName returns the JSON type, with its article, that is decoded into a Go type.
func jsonName(kind reflect.Kind) string {
	switch kind {
	case reflect.Struct, reflect.Map:
		return "an object"
	case reflect.Slice, reflect.Array:
		return "an array"
	case reflect.Bool:
		return "a boolean"
	case reflect.String:
		return "a string"
	default:
		return "a whole number"
	}
}

// respond writes a JSON body.
func (c *call) respond(status int, body any) error {
	b, err := json.Marshal(body)
	if err != nil {
		return err
	}
	c.w.Header().Set("Content-Type", "application/json; charset=utf-8")
	return c.send(status, b)
}

func (c *call) send(status int, body []byte) error {
	c.status = status
	c.w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	c.w.WriteHeader(status)
	if c.r.Method != http.MethodHead {
		_, _ = c.w.Write(body) // the client went away
	}
	return nil
}

// empty writes a response without a body.
func (c *call) empty(status int) error {
	c.status = status
	c.w.WriteHeader(status)
	return nil
}

// fail responds with an error and returns its code. An error that is not meant for clients is
// logged, and the response is an internal error.
func (s *Server) fail(c *call, err error) string {
	e := ErrorOf(err)
	if e == nil {
		if c.r.Context().Err() == nil {
			s.Log.ErrorContext(c.r.Context(), "request failed", "request", c.requestID, "method", c.r.Method, "path", c.r.URL.Path, "err", err)
		}
		e = errorf(http.StatusInternalServerError, CodeInternalServerError, "", "Internal error. For the cause, search the server's log for request %s.", c.requestID)
		if errors.Is(err, model.ErrDiskFull) {
			e = errorf(http.StatusInsufficientStorage, CodeInsufficientStorage, "",
				"The server's disk is full. Nothing was changed. Free space for the data directory (check it with synod server doctor), then retry.")
		}
	}
	if e.Status == http.StatusUnauthorized {
		c.w.Header().Set("WWW-Authenticate", s.challenge(c))
	}
	if e.Status == http.StatusUnauthorized && s.Auth.config.cliClient() != "" {
		c.w.Header().Set(api.HeaderLogin, "true")
	}
	c.w.Header().Set("x-ms-error-code", e.Code)
	_ = c.respond(e.Status, api.ErrorResponse{Error: e}) // an Error is JSON
	return e.Code
}

// link returns the full address of a path, with the host name of the caller's request.
func (c *call) link(path string) string { return "https://" + c.r.Host + path }

func (c *call) auditEntry(result string) model.AuditEntry {
	target := cmp.Or(c.target, scope(c.params))
	return model.AuditEntry{Principal: c.principal.Name, Action: c.route.action, Target: target, Result: result, RequestID: c.requestID}
}

// describe gives the audit entry of a write the target and the details that its path does not have.
func (c *call) describe(target, details string) {
	c.target = target
	if c.audited != nil { // a read has no entry
		c.audited.Entry = c.auditEntry("accepted: " + details)
	}
}

// audit writes the audit entry of a request that changed nothing.
func (s *Server) audit(c *call, code string) {
	result := strconv.Itoa(c.status)
	if code != "" {
		result += " " + code
	}
	s.RecordResult(c.r.Context(), c.status, c.auditEntry(result))
}

// RecordResult writes the result of a request to the audit log, even if the client has closed the
// connection. It limits the entries for rejected requests of one caller.
func (s *Server) RecordResult(ctx context.Context, status int, e model.AuditEntry) {
	if status == http.StatusForbidden || status == http.StatusTooManyRequests {
		if _, wait := s.refusals.allow(e.Principal); wait > 0 {
			return
		}
	}
	ctx = model.WithoutAudit(context.WithoutCancel(ctx))
	if err := s.Store.AppendAudit(ctx, e); err != nil {
		s.Log.ErrorContext(ctx, "failed to write audit log", "request", e.RequestID, "err", err)
	}
}

// pruneInterval is the time between two removals of old operations.
const pruneInterval = time.Hour

// Run removes old operations from the store at regular intervals, until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	for ctxtime.SleepSteady(ctx, pruneInterval, s.Now) == nil {
		if err := s.Store.Prune(ctx); err != nil && ctx.Err() == nil {
			s.Log.ErrorContext(ctx, "failed to remove old operations", "err", err)
		}
	}
	return nil
}
