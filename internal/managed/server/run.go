package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/redact"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/managed/alerts"
	"synod/internal/managed/armclient"
	"synod/internal/managed/attach"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/browse"
	"synod/internal/managed/decisions"
	"synod/internal/managed/departures"
	"synod/internal/managed/history"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/portal"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/endpoint"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/observe"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/release"
	"synod/internal/managed/server/credentials"
	"synod/internal/managed/telemetry"
	"synod/internal/managed/votes"
	"synod/internal/store/wholefile"
)

// Limits of the server's connections.
const (
	// connectionsMax bounds the open connections.
	connectionsMax = 2000
	headerTimeout  = 10 * time.Second
	readTimeout    = 60 * time.Second
	writeTimeout   = 5 * time.Minute
	idleTimeout    = 2 * time.Minute
	// headerBytesMax bounds a request's headers, in bytes.
	headerBytesMax = 64 << 10
	// stopWait is how long running requests may continue after the server begins to stop.
	stopWait = 10 * time.Second
)

// running has the parts of a running server.
type running struct {
	redact.Struct

	log       *slog.Logger
	store     *model.Store
	history   *history.Store
	alerts    *alerts.Alerts
	votes     *votes.Watcher
	members   *departures.Watcher
	notifier  *notify.Notifier
	decisions *decisions.Store
	tables    *browse.Store
	authority *credentials.Authority
	tls       *tls.Config
	clientCA  []byte // PEM
	token     string // "" without a static token
	url       string
	used      usedHosts
	shared    *endpoint.SharedPort // nil if networks have only ports of their own
	networks  *Networks
	driver    *process.Driver // nil if another process runs the nodes
	virtual   bool            // nodes are known to run without confidential hardware
	api       *azure.Server
	portal    *portal.Portal      // nil if it is disabled
	exporter  *telemetry.Exporter // nil if logs are not exported

	listens     string // host:port
	proxyOrigin string // "" unless clients reach the server through a proxy
}

// Run starts the server, calls started and serves until ctx ends. Nodes keep running
// afterwards, unless the server is temporary.
func (s *Server) Run(ctx context.Context, started func(*armclient.Info) error) (err error) {
	if s.Temporary {
		if s.Data, err = os.MkdirTemp("", "synod-server-"); err != nil {
			return fmt.Errorf("data directory: %w", err)
		}
	}
	lock, err := s.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", s.Config.Listen)
	if errors.Is(err, os.ErrPermission) {
		return hint.Add(fmt.Errorf("listen: %w", err), "this user may not use ports below 1024: name another port, such as 8400, in --public-url or --listen")
	}
	if err != nil {
		return hint.Add(fmt.Errorf("listen: %w", err), "another process uses this port: pass another address with --listen, or run synod server doctor")
	}
	defer listener.Close()
	r := &running{url: s.url(listener.Addr()), listens: listener.Addr().String(), log: s.log}
	r.proxyOrigin = s.proxyOrigin(listener.Addr())
	config, err := s.open(ctx, r)
	defer func() { err = errors.Join(err, r.close()) }()
	if err != nil {
		return err
	}
	s.fillReserve(ctx)
	info, err := s.info(r)
	if err != nil {
		return err
	}
	defer os.Remove(s.path(armclient.InfoFile)) //nolint:errcheck // the next start writes it again
	if err := started(info); err != nil {
		return err
	}
	own := r.shared.Split(ctx, listener) // before the limit, because each network has a limit of its own
	defer own.Close()
	err = s.serve(ctx, r, tls.NewListener(netutil.LimitListener(own, connectionsMax), config))
	if s.Temporary {
		err = errors.Join(err, r.driver.StopAll(context.WithoutCancel(ctx)), os.RemoveAll(s.Data)) // made above, so all in it is ours
	}
	return err
}

// close closes the stores that open has opened.
func (r *running) close() (err error) {
	if r.decisions != nil {
		err = errors.Join(r.decisions.Close(), r.tables.Close())
	}
	if r.store != nil {
		err = errors.Join(err, r.store.Close())
	}
	return err
}

// open creates the parts of the server and connects them.
func (s *Server) open(ctx context.Context, r *running) (*tls.Config, error) {
	var err error
	if r.store, err = model.OpenStore(ctx, s.path("server.db"), time.Now); err != nil {
		return nil, err
	}
	if r.store.EarlierCopy() != "" {
		s.log.LogAttrs(ctx, slog.LevelInfo, "updated server.db to this release, and kept a copy for a rollback", slog.String("file", r.store.EarlierCopy()))
	}
	if r.history, err = history.Open(s.path("metrics"), s.log); err != nil {
		return nil, err
	}
	r.tables = browse.New(s.path("tables"))
	if r.decisions, err = decisions.Open(ctx, s.path("proposals.db"), s.log); err != nil {
		return nil, err
	}
	if err := s.openAlerts(ctx, r); err != nil {
		return nil, err
	}
	if r.used, err = s.rememberHosts(ctx, r); err != nil {
		return nil, err
	}
	certs := credentials.ServerTLS{Hosts: s.hosts(r.used), CertFile: s.Config.TLS.Certificate, KeyFile: s.Config.TLS.Key, Now: time.Now, Log: s.log}
	certs.Check = func(cert *x509.Certificate) error { return checkCoverage(r.shared, cert) }
	if certs.CertFile == "" {
		life := credentials.Lifetimes{Authority: seconds(s.Config.Certificates.CASeconds), Server: seconds(s.Config.Certificates.ServerSeconds)}
		r.authority, err = life.OpenAuthority(s.Data, time.Now)
		if err != nil {
			return nil, err
		}
		certs.Authority = r.authority
	}
	if name := s.Config.TLS.ClientCA; name != "" {
		if certs.ClientCA, err = textfile.ReadPEM(name); err != nil {
			return nil, fmt.Errorf("CA of clients: %w", err)
		}
	}
	config, err := certs.Config()
	if err != nil {
		return nil, err
	}
	r.tls, r.clientCA = config, certs.ClientCA
	if on(s.Config.StaticToken) {
		if r.token, err = credentials.OpenToken(s.path("token")); err != nil {
			return nil, err
		}
	}
	signIn := azure.SignIn{ClientID: s.Config.OIDC.ClientID, Name: s.Config.OIDC.Name, Scopes: s.Config.OIDC.Scopes}
	if name := s.Config.OIDC.ClientSecretFile; name != "" {
		secret, err := textfile.Read(name)
		if err != nil {
			return nil, fmt.Errorf("configuration: oidc.clientSecretFile: %w", err)
		}
		signIn.Secret = strings.TrimSpace(string(secret))
	}
	toIssuer, err := s.Config.issuerClient()
	if err != nil {
		return nil, err
	}
	auth, err := azure.NewAuth(azure.AuthConfig{
		SignIn: signIn, CLIClientID: s.Config.OIDC.CLIClientID, CLIClientSecret: s.Config.OIDC.CLIClientSecret, Client: toIssuer,
		Token: r.token, Issuer: s.Config.OIDC.Issuer, Audience: s.Config.OIDC.Audience, GroupsClaim: s.Config.OIDC.GroupsClaim, Now: time.Now,
		Serves: func(host string) bool { return credentials.ServesHost(config, host) }, ClientCertificates: s.Config.TLS.ClientCA != "",
	})
	if err != nil {
		return nil, err
	}
	if r.networks = s.Networks; r.networks == nil {
		s.warnOfUnrecordedDisks(ctx, r.store)
		if r.networks, err = s.openProvision(ctx, r); err != nil {
			return nil, err
		}
	}
	if err := r.openDepartures(ctx); err != nil {
		return nil, err
	}
	n := r.networks
	portalURL := ""
	if on(s.Config.Portal) {
		portalURL = r.url + "/portal/"
	}
	r.api, err = azure.NewServer(ctx, azure.Config{
		Store: struct {
			azure.NetworkStore
			azure.AccountStore
		}{n.recent(), n.accounts(r.store)},
		Auth: auth, Now: time.Now, Log: s.log, PublicURL: r.url, PortalURL: portalURL, IsMember: r.members.IsMember,
		Locations: s.Config.Locations, NetworksMax: s.Config.NetworksMax, WritesMax: s.Config.WritesMax, EntraTenant: s.Config.Entra.Tenant,
		CheckTarget: func(address string) error {
			_, err := n.Stores.Open(address)
			return err
		},
		Logs: r.logs, Measurements: r.measurements,
		MetricLabels: n.MetricLabels, Scraper: telemetry.NewScraper(n.MetricLabels), Exporter: r.exporter,
		ListBackups: n.ListBackups, FindBackup: n.FindBackup, BackupFiles: n.BackupFiles, AllowCopy: n.AllowCopy, BackupPolicy: n.BackupPolicy, Deleted: n.Deleted,
		CheckRelease:     func(name, kind string) error { return s.checkRelease(n.Releases, name, kind) },
		CheckApplication: checkApplication, ProveAttachment: n.ProveAttachment, MakeRoom: s.makeRoom,
	})
	if err != nil {
		return nil, err
	}
	return config, s.openPortal(r, config)
}

// openProvision creates the parts that run nodes.
func (s *Server) openProvision(ctx context.Context, r *running) (*Networks, error) {
	stores, err := s.backupPolicy()
	if err != nil {
		return nil, err
	}
	if err := wholefile.MkdirAll(s.path("scratch"), 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	operator, err := member.Load(member.Options{
		Dir: s.path("operator"), Command: s.Config.Operator.Command, HandOff: s.Config.Operator.HandOff,
	}, time.Now)
	if err != nil {
		return nil, err
	}
	releases, err := release.Open(s.path("releases"))
	if err != nil {
		return nil, err
	}
	nodes, err := s.openDriver(ctx, r, releases)
	if err != nil {
		return nil, err
	}
	at := s.Config.Endpoint
	portsFrom, portsTo := s.Config.ports()
	options := provision.Options{
		Store: r.store, Driver: nodes, Operator: operator, Releases: releases, Log: s.log, Sizes: r.history.Sizes,
		EndpointBind: at.Bind, EndpointHost: at.Host, Hosts: r.used.Networks, SharedPort: r.shared, PortsFrom: portsFrom, PortsTo: portsTo,
		Stores: stores, Scratch: s.path("scratch"), Deleted: r.store.DeletedNetworks, MinimumTCB: s.Config.Nodes.Machine.MinimumTCB,
		Lifetimes:   plan.Lifetimes{Node: seconds(s.Config.Certificates.NodeSeconds), Service: seconds(s.Config.Certificates.ServiceSeconds)},
		IdentityURI: func(id model.NetworkID) string { return r.url + "/ledgerIdentity/" + id.Name },
	}
	if options.Entra, err = s.Config.EntraCloud(); err != nil {
		return nil, err
	}
	if otlp := s.Config.Logs.OTLP; otlp.Endpoint != "" {
		r.exporter = &telemetry.Exporter{Endpoint: otlp.Endpoint, Headers: otlp.Headers, Sources: r.allLogs, State: s.path("exported.json"), Log: s.log}
		options.LogExport = r.exporter.Failing
	}
	manager, err := provision.New(options)
	if err != nil {
		return nil, err
	}
	backups := manager.Backups()
	attached := attach.Options{
		Store: r.store, Backups: backups, Dir: s.path("attached"), Log: s.log, Notify: r.notifier.Send,
		NewWatcher: func(name string) *observe.Watcher { return observe.NewWatcher(name, operator) },
	}
	return &Networks{
		Store: r.store, Releases: releases, Stores: stores, ListBackups: backups.List, FindBackup: backups.Find, BackupFiles: backups, Ledger: backups.LedgerNow,
		LogFiles: func(_ context.Context, n model.Network) (map[int]string, error) { return r.logFiles(n.ID.Name) }, Run: manager.Run, AskNode: backups.AskNode,
		Polling: func(context.Context) []client.Option { return operator.Polling() }, Freshness: ownFreshness(),
		BackupPolicy: model.DefaultBackupPolicy(), Deleted: r.store.DeletedNetworks,
		ProveAttachment: attach.Prove, FollowAttached: attached.Run,
	}, nil
}

// backupPolicy opens the backup stores of the configuration, and the server's own directory as the
// store "default".
func (s *Server) backupPolicy() (backupstore.Policy, error) {
	policy := backupstore.Policy{Named: map[string]backupstore.Store{}, Roots: s.Config.Backup.Roots, S3: s.Config.Backup.S3}
	own, err := backupstore.OpenDir(s.path("backups"))
	if err != nil {
		return policy, err
	}
	policy.Named["default"] = own
	for name, address := range s.Config.Backup.Stores {
		anything := backupstore.Policy{Roots: []string{"/"}, S3: true, Ambient: true} // the configuration may use any address
		st, err := anything.Open(address)
		if err != nil {
			return policy, fmt.Errorf("backup store %s: %w", name, err)
		}
		policy.Named[name] = st
	}
	return policy, nil
}

func (s *Server) openPortal(r *running, config *tls.Config) error {
	if !on(s.Config.Portal) {
		return nil
	}
	key, err := model.OpenKey(s.path("portal.key"))
	if err != nil {
		return err
	}
	r.portal, err = portal.New(portal.Config{
		Store: r.networks.portalStore(r.store), ARM: r.api, Token: r.token, Key: key, Version: s.Version, Logger: s.log, PublicAudits: s.Config.PublicAudits,
		Files:        s.PortalFiles,
		VirtualNodes: r.virtual,
		Personal:     s.personal,
		ProxyOrigin:  r.proxyOrigin,
		Certificate:  func() *x509.Certificate { return credentials.Served(config) },
		Ledger:       r.networks.Ledger, Logs: r.networks.LogFiles, Measurements: r.measurements, AskNode: r.networks.AskNode, Polling: r.networks.Polling, Tables: r.tables,
		BackupStore: func(n model.Network) (backupstore.Store, error) {
			st, err := r.networks.Stores.Open(n.Desired.Backup.Target)
			if err != nil {
				return nil, err
			}
			return backupjob.StoreOf(st, n.ID), nil
		},
		Releases: r.networks.releasesFor, Alerts: r.alerts, Notifier: r.notifier, Decisions: r.decisions, OpenProposals: r.votes.Open, URL: r.url + "/portal/",
		Backups: r.networks.backupsFor,
	})
	return err
}

// info describes the running server and writes server.json.
func (s *Server) info(r *running) (*armclient.Info, error) {
	info := &armclient.Info{URL: r.url, Data: s.Data, Subscription: model.DefaultSubscription, BehindProxy: r.proxyOrigin != ""}
	if info.BehindProxy {
		info.Listens = r.listens
	}
	if s.Config.TLS.Certificate != "" {
		file, err := filepath.Abs(s.Config.TLS.Certificate)
		if err != nil {
			return nil, err
		}
		info.Certificate = file
	}
	if r.authority != nil {
		info.CA, info.Fingerprint = s.path("ca.pem"), r.authority.Digest()
		root, err := r.authority.BrowserRoot(s.hosts(r.used))
		if err != nil {
			return nil, err
		}
		info.BrowserCA, info.BrowserFingerprint = s.path(credentials.BrowserRootFile), sha256hex.Sum(root.Raw)
	}
	if r.token != "" {
		info.TokenFile = s.path("token")
	}
	if r.portal != nil {
		info.Portal = r.url + "/portal/"
	}
	// The sign-in code is only for the person at the terminal, so the file does not have it.
	if err := wholefile.WriteJSON(s.path(armclient.InfoFile), info); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if r.portal != nil {
		if code := r.portal.NewCode(); code != "" {
			info.Portal += "#code=" + code
		}
	}
	return info, nil
}

// serve runs the parts until ctx ends or one of them fails. Running requests may continue for
// stopWait.
func (s *Server) serve(ctx context.Context, r *running, listener net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	web := &http.Server{
		Handler: refuseNetworks(r.shared, allowSlowUploads(r.handler())), ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
		ReadHeaderTimeout: headerTimeout, ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: headerBytesMax,
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	if s.Networks != nil {
		web.Handler = refuseReuse(s.hosts(r.used), web.Handler)
	}
	if s.personal {
		keepPersonal(web, r.portal, listener.Addr())
	}
	all := []func() error{
		func() error {
			r.networks.recent().awaitFirstStatus(ctx)
			return web.Serve(listener)
		},
		func() error { return r.networks.Run(ctx) },
		func() error { return r.api.Run(ctx) },
		func() error { return r.exportLogs(ctx) },
		func() error { return r.record(ctx) },
		func() error { return r.networks.recent().watch(ctx, r.alerts.Check, r.store.AnnounceStatus) },
		func() error { return r.notifier.Run(ctx) },
		func() error { return r.votes.Run(ctx) },
		func() error { return r.members.Run(ctx) },
		func() error { return s.renewAuthority(ctx, r) },
		func() error { return s.remind(ctx, r) },
		func() error { return s.keepReserve(ctx) },
	}
	if r.networks.FollowAttached != nil {
		all = append(all, func() error { return r.networks.FollowAttached(ctx) })
	}
	if r.portal != nil {
		all = append(all, func() error { return r.portal.Erase(ctx) })
	}
	ends := make(chan error, len(all))
	var parts sync.WaitGroup
	for _, part := range all {
		// Goroutines: one for each part. The first that ends cancels the others. The caller waits.
		parts.Go(func() { ends <- part() })
	}
	var err error
	select {
	case <-ctx.Done():
	case err = <-ends:
	}
	cancel()
	stopping, done := context.WithTimeout(context.WithoutCancel(ctx), stopWait)
	defer done()
	if web.Shutdown(stopping) != nil {
		err = errors.Join(err, web.Close())
	}
	parts.Wait()
	close(ends)
	for end := range ends {
		err = errors.Join(err, end)
	}
	if errors.Is(err, http.ErrServerClosed) || errors.Is(err, context.Canceled) {
		err = removeStops(err)
	}
	return err
}

// removeStops removes the errors that only mean that the server was stopped.
func removeStops(err error) error {
	joined, ok := err.(interface{ Unwrap() []error }) //nolint:errorlint // the join itself is looked at
	if !ok {
		if errors.Is(err, http.ErrServerClosed) || errors.Is(err, context.Canceled) {
			return nil
		}
		return err
	}
	var left []error
	for _, one := range joined.Unwrap() {
		left = append(left, removeStops(one))
	}
	return errors.Join(left...)
}

// handler passes each request to the API or to the portal.
func (r *running) handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if r.portal != nil && !azure.IsPath(q.URL.Path) {
			r.portal.ServeHTTP(w, q)
			return
		}
		r.api.ServeHTTP(w, q)
	})
}
