package management

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/server"
	"synod/internal/store/wholefile"
	"synod/operator/internal/resources"
)

// Options configure the server.
type Options struct {
	// Cluster is the connection to Kubernetes. Run starts it.
	Cluster manager.Manager
	// Pods reads the logs of nodes.
	Pods kubernetes.Interface
	// Operator reads the keys with which the operator signs. Nodes send their ledgers to members only.
	Operator func(ctx context.Context) (*member.Operator, error)
	// Namespace returns the namespace of the operator, which has its records.
	Namespace func() (string, error)

	Data    string // directory for the store, the certificate authority and the token
	Config  string // file, or ""
	Listen  string // host:port
	Service string // NAME.NAMESPACE of the Service that leads here, or ""
	Port    int    // of this Service
	Version string
	Log     io.Writer
	Logger  *slog.Logger

	ClusterDomain string // of the Service; default cluster.local
	PortalFiles   fs.FS  // as in server.Options
}

// errUnused names keys of the configuration that are for servers with nodes of their own.
const errUnused = "configuration %s: the key %s is not for Kubernetes"

// readConfig reads the configuration file. It has the keys of synod server, except those for nodes on the
// server's own machine.
func readConfig(name string) (server.Config, error) {
	c, err := server.ReadConfig(name)
	if err != nil {
		return c, err
	}
	text, err := json.Marshal(c)
	if err != nil {
		return c, err
	}
	none, err := json.Marshal(server.Config{})
	if err != nil {
		return c, err
	}
	var have, zero map[string]any
	if err := errors.Join(json.Unmarshal(text, &have), json.Unmarshal(none, &zero)); err != nil {
		return c, err
	}
	for _, key := range []string{"listen", "nodeBinary", "endpoint", "operator", "nodes", "logs", "certificates"} {
		if fmt.Sprint(have[key]) != fmt.Sprint(zero[key]) {
			return c, fmt.Errorf(errUnused, name, key)
		}
	}
	if len(c.Backup.Roots) > 0 {
		return c, fmt.Errorf(errUnused, name, "backup.roots")
	}
	return c, nil
}

// Run serves until ctx ends. started is called when the server accepts requests.
func Run(ctx context.Context, o Options, started func(*armclient.Info) error) error {
	config, err := readConfig(o.Config)
	if err != nil {
		return err
	}
	config.Listen = o.Listen
	if name, namespace, ok := strings.Cut(o.Service, "."); ok {
		short := name + "." + namespace
		config.Hosts = append(config.Hosts, name, short, short+".svc", short+".svc."+cmp.Or(o.ClusterDomain, "cluster.local"))
		config.PublicURL = cmp.Or(config.PublicURL, fmt.Sprintf("https://%s.svc:%d", short, o.Port))
	}
	config.PublicURL = strings.TrimSuffix(config.PublicURL, ":443")
	store, err := resources.New(ctx, o.Cluster, resources.Options{Log: o.Logger, HasDefaultStore: config.Backup.Stores["default"] != ""})
	if err != nil {
		return err
	}
	stores, err := store.Stores(config.Backup.Stores)
	if err != nil {
		return err
	}
	scratch, copies := filepath.Join(o.Data, "scratch"), filepath.Join(o.Data, "logs")
	if err := errors.Join(os.RemoveAll(copies), wholefile.MkdirAll(scratch, 0o700)); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	f := &files{member: o.Operator, options: backupjob.Options{
		Store: store, Driver: running{store: store}, Log: o.Logger, Key: resources.Key, Stores: stores, Scratch: scratch,
	}}
	backups := backupjob.New(f.options)
	l := &logs{dir: copies, pods: o.Pods, networks: map[string]*networkLogs{}}
	// Clients put keys into the address. They must not name Secrets, which may be of other networks.
	given := backupstore.Policy{Named: stores.Named, S3: true}
	networks := &audited{Store: store}
	lease := &operatorLease{cluster: o.Cluster.GetAPIReader(), namespace: o.Namespace}
	run := func(ctx context.Context) error {
		var following sync.WaitGroup
		defer following.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		// Goroutine: reads the lease until the context ends. The caller waits.
		following.Go(func() { lease.follow(ctx) })
		// Goroutine: ends with the context too.
		following.Go(func() { networks.followRoles(ctx, o.Logger) })
		return l.tidy(ctx)
	}
	s, err := server.New(server.Options{
		Data: o.Data, Config: config, Version: o.Version, Log: o.Log, PortalFiles: o.PortalFiles,
		Networks: &server.Networks{
			Store: networks, Freshness: lease.freshness, Releases: store.Releases(), Stores: given, BackupPolicy: store.DefaultBackup(),
			Accounts: func(own *model.Store) azure.AccountStore {
				networks.own = own
				return &groups{AccountStore: own, own: own, networks: store, namespaces: o.Cluster.GetClient()}
			},
			ListBackups: backups.List, FindBackup: backups.Find, BackupFiles: backups, Ledger: f.ledger, AskNode: f.askNode, Polling: f.polling, LogFiles: l.files, Run: run,
			MetricLabels: resources.MetricLabels,
			AllowCopy: func(ctx context.Context, from, to model.NetworkID, service string) error {
				namespace, err := o.Namespace()
				if err != nil {
					return err
				}
				return store.Owners(namespace).Grant(ctx, from, to, service)
			},
		},
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cluster := make(chan error, 1)
	go func() {
		defer cancel()
		cluster <- o.Cluster.Start(ctx)
	}()
	if err = awaitCache(ctx, o.Cluster); err == nil {
		err = s.Run(ctx, started)
	}
	cancel()
	return errors.Join(err, <-cluster)
}

// awaitCache waits until the cache has all networks. Until then, the server would respond that there are none.
func awaitCache(ctx context.Context, m manager.Manager) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if !m.GetCache().WaitForCacheSync(ctx) {
		return errors.New("cannot read the networks from the API server within a minute: check the rights of the service account, and that the custom resources are installed")
	}
	return nil
}
