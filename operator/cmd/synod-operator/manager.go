package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/member"
	managed "synod/internal/managed/server"
	"synod/internal/net/transport"
	"synod/internal/store/wholefile"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/pods"
	"synod/operator/internal/resources"
)

// lease is the name of the lease that the working operator holds.
const lease = v1alpha1.Lease

// presignedFor is how long the signed addresses of a backup are valid. Package pods renews them.
const presignedFor = 12 * time.Hour

// errLeaseLost is the error of controller-runtime for a lease that another operator has taken.
const errLeaseLost = "leader election lost"

// flags are the flags of the command manager.
type flags struct {
	config, logLevel, scratch string
	metrics, health           string
	namespaces                []string
	namespace, image          string
	clusterDomain             string
	assignedUser              bool
	pullSecrets               []string
	copyPullSecrets           bool
	nodeMetrics               bool
}

// copies returns the directory for temporary copies of backups and snapshots.
func (f flags) copies() string { return filepath.Join(f.scratch, "backups") }

func newManager() *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use:   "manager",
		Short: "Keep all networks in their desired state",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			level := slog.LevelInfo
			if err := level.UnmarshalText([]byte(f.logLevel)); err != nil {
				return fmt.Errorf("--log-level: %w", err)
			}
			return runManager(cmd.Context(), f, newLog(cmd.ErrOrStderr(), level))
		},
	}
	c.Flags().StringVar(&f.config, "config", "", "configuration `file`, JSON")
	c.Flags().StringVar(&f.logLevel, "log-level", "info", "debug, info, warn or error")
	c.Flags().StringSliceVar(&f.namespaces, "namespaces", nil, "`namespaces` with networks, separated by commas; default: all")
	c.Flags().StringVar(&f.metrics, "metrics", ":8080", "`address` for GET /metrics; 0 for none")
	c.Flags().BoolVar(&f.nodeMetrics, "node-metrics", true, "GET /metrics also reads the metrics of all nodes")
	c.Flags().StringVar(&f.health, "health", ":8081", "`address` for GET /healthz and /readyz")
	c.Flags().StringVar(&f.scratch, "scratch", "/var/lib/synod", "`directory` for temporary copies of backups")
	c.Flags().StringVar(&f.namespace, "namespace", "", "`namespace` of the operator; default: that of its pod")
	c.Flags().StringVar(&f.image, "image", "", "`image` of the operator; default: that of its pod")
	c.Flags().StringVar(&f.clusterDomain, "cluster-domain", "cluster.local", "`domain` of the cluster's Services, for the nodes' certificates")
	c.Flags().BoolVar(&f.assignedUser, "assigned-user", false, "let the cluster choose the user and group of pods, as OpenShift does")
	c.Flags().StringSliceVar(&f.pullSecrets, "pull-secrets", nil, "`names` of the Secrets with which pods fetch their images, separated by commas")
	c.Flags().BoolVar(&f.copyPullSecrets, "copy-pull-secrets", false, "copy these Secrets from the operator's namespace to those of networks")
	return c
}

// newLog returns the process's log. The libraries of Kubernetes use it too.
func newLog(out io.Writer, level slog.Level) *slog.Logger {
	handler := slog.NewJSONHandler(out, &slog.HandlerOptions{Level: level})
	libraries := logr.FromSlogHandler(handler)
	ctrl.SetLogger(libraries)
	klog.SetLogger(libraries)
	return slog.New(handler)
}

func runManager(ctx context.Context, f flags, log *slog.Logger) error {
	settings, err := managed.ReadConfig(f.config) // the management API uses the other keys
	if err != nil {
		return err
	}
	api, err := config.GetConfig()
	if err != nil {
		return err
	}
	api.QPS, api.Burst = 50, 100 // for all networks together
	cluster, err := kubernetes.NewForConfig(api)
	if err != nil {
		return err
	}
	self, err := findSelf(ctx, cluster, f)
	if err != nil {
		return err
	}
	lock, err := newAlone(cluster, self.namespace, f.namespaces)
	if err != nil {
		return err
	}
	m, err := newCluster(api, f, lock)
	if err != nil {
		return err
	}
	lock.warn = func(why string) {
		log.ErrorContext(ctx, "another operator works", "err", why)
		if self.pod != "" { // kubectl describe shows it
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: self.namespace, Name: self.pod, UID: self.uid}}
			m.GetEventRecorder(lease).Eventf(pod, nil, corev1.EventTypeWarning, "AnotherOperator", "Start", "%s", why)
		}
	}
	store, err := resources.New(ctx, m, resources.Options{Log: log, HasDefaultStore: settings.Backup.Stores["default"] != ""})
	if err != nil {
		return err
	}
	stores, err := store.Stores(settings.Backup.Stores)
	if err != nil {
		return err
	}
	if err := errors.Join(store.AddControllers(m, stores), metrics.Registry.Register(store.Metrics(m.Elected(), f.nodeMetrics))); err != nil {
		return err
	}
	nodes, err := newDriver(ctx, m, cluster, f, self, stores, log)
	if err != nil {
		return err
	}
	operator, err := loadOperator(ctx, cluster, self.namespace, f.scratch)
	if err != nil {
		return err
	}
	scratch := f.copies()
	if err := wholefile.MkdirAll(scratch, 0o700); err != nil {
		return fmt.Errorf("--scratch: %w", err)
	}
	entra, err := settings.EntraCloud()
	if err != nil {
		return err
	}
	networks, err := provision.New(provision.Options{
		Store: store, Driver: nodes, Endpoints: nodes.Endpoints(), Operator: operator, Releases: store.Releases(), Log: log,
		Key: resources.Key, Stores: stores, Scratch: scratch, Owners: store.Owners(self.namespace), Entra: entra,
		LastRecords: store.LastRecords, HasSchedule: store.HasSchedule,
	})
	if err != nil {
		return err
	}
	// Only the holder of the lease runs it.
	if err := m.Add(manager.RunnableFunc(func(ctx context.Context) error {
		log.InfoContext(ctx, "this operator works", "pod", self.pod)
		return networks.Run(ctx)
	})); err != nil {
		return err
	}
	err = m.Start(ctx)
	if err != nil && err.Error() == errLeaseLost {
		log.InfoContext(ctx, "another operator has taken over; this process ends")
		return nil
	}
	return err
}

// newCluster returns the connection to Kubernetes: a cache, the lease, metrics and health.
func newCluster(api *rest.Config, f flags, lock *alone) (manager.Manager, error) {
	ours, err := labels.NewRequirement(v1alpha1.LabelNetwork, selection.Exists, nil)
	if err != nil {
		return nil, err
	}
	only := cache.ByObject{Label: labels.NewSelector().Add(*ours)}
	options := cache.Options{
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Pod{}: only, &corev1.PersistentVolumeClaim{}: only, &corev1.PersistentVolume{}: only, &corev1.Service{}: only, &corev1.ConfigMap{}: only,
			&policyv1.PodDisruptionBudget{}: only, &networkingv1.NetworkPolicy{}: only,
			&corev1.Node{}: {Transform: pods.TrimMachine},
		},
	}
	m, err := newControllerManager(api, f.namespaces, manager.Options{
		Cache:   options,
		Metrics: server.Options{BindAddress: f.metrics}, HealthProbeBindAddress: f.health,
		LeaderElection: true, LeaderElectionResourceLockInterface: lock, LeaderElectionReleaseOnCancel: true,
	})
	if err != nil {
		return nil, err
	}
	return m, errors.Join(m.AddHealthzCheck("process", healthz.Ping), m.AddReadyzCheck("alone", func(*http.Request) error { return lock.ready() }))
}

// newControllerManager adds to o what the commands manager and api share. Without namespaces, it reads all.
func newControllerManager(api *rest.Config, namespaces []string, o manager.Options) (manager.Manager, error) {
	o.Scheme = runtime.NewScheme()
	if err := errors.Join(clientscheme.AddToScheme(o.Scheme), v1alpha1.AddToScheme(o.Scheme)); err != nil {
		return nil, err
	}
	o.Cache.DefaultTransform = cache.TransformStripManagedFields()
	if len(namespaces) > 0 {
		o.Cache.DefaultNamespaces = map[string]cache.Config{}
		for _, namespace := range namespaces {
			o.Cache.DefaultNamespaces[namespace] = cache.Config{}
		}
	}
	// The reconciler would start a node twice if it did not see the first one.
	o.Client.Cache = &client.CacheOptions{EnableReadYourWritesConsistency: ptr.To(true)}
	return manager.New(api, o)
}

func newDriver(ctx context.Context, m manager.Manager, cluster kubernetes.Interface, f flags, self self, stores backupstore.Policy, log *slog.Logger) (*pods.Driver, error) {
	if err := pods.Index(ctx, m.GetFieldIndexer()); err != nil {
		return nil, err
	}
	logs, warnings := pods.Reports(cluster)
	d := pods.New(pods.Options{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Logs: logs, Warnings: warnings, Events: m.GetEventRecorder(lease), Log: log,
		SplitAddress: resources.SplitAddress,
		Presign: func(ctx context.Context, network, address, share string) ([]byte, error) {
			store, err := stores.Open(address)
			if err != nil {
				return nil, err
			}
			namespace, _, _ := strings.Cut(network, "/")
			return backup.PresignBackup(ctx, resources.StoreIn(store, namespace), share, presignedFor)
		},
		Scratch: f.copies(), Image: self.image, Namespace: self.namespace, Namespaces: f.namespaces, Labels: self.labels, Proxy: transport.ProxyEnvironment(),
		ClusterDomain: f.clusterDomain, AssignedUser: f.assignedUser, PullSecrets: f.pullSecrets, CopyPullSecrets: f.copyPullSecrets,
	})
	err := d.AddControllers(m)
	if err != nil {
		return nil, fmt.Errorf("controller of volumes: %w", err)
	}
	informer, err := m.GetCache().GetInformer(ctx, &corev1.Pod{}, cache.BlockUntilSynced(false))
	if err != nil {
		return nil, err
	}
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		UpdateFunc: func(before, after any) { d.PodChanged(before.(*corev1.Pod), after.(*corev1.Pod)) }, //nolint:forcetypeassert // the informer is for pods
		DeleteFunc: func(o any) {
			if unknown, ok := o.(toolscache.DeletedFinalStateUnknown); ok {
				o = unknown.Obj
			}
			if pod, ok := o.(*corev1.Pod); ok {
				d.PodChanged(pod, nil)
			}
		},
	})
	return d, err
}

// self is this process, as Kubernetes sees it.
type self struct {
	namespace, pod, image string
	uid                   types.UID // of the pod
	labels                map[string]string
}

// namespaceFile has the namespace of a pod.
const namespaceFile = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

// findSelf reads the pod of this process. Outside of a cluster, flags replace it.
func findSelf(ctx context.Context, cluster kubernetes.Interface, f flags) (self, error) {
	s := self{namespace: f.namespace, image: f.image}
	if s.namespace == "" {
		text, err := os.ReadFile(namespaceFile)
		if err != nil {
			return s, fmt.Errorf("this process runs in no pod: set --namespace and --image: %w", err)
		}
		s.namespace = strings.TrimSpace(string(text))
	}
	if s.image != "" {
		return s, nil
	}
	var err error
	if s.pod, err = os.Hostname(); err != nil {
		return s, err
	}
	pod, err := cluster.CoreV1().Pods(s.namespace).Get(ctx, s.pod, metav1.GetOptions{})
	if err != nil {
		return s, fmt.Errorf("read the pod of this process: %w", err)
	}
	// A webhook may have put a sidecar first.
	own := max(0, slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == "operator" }))
	s.image, s.labels, s.uid = pod.Spec.Containers[own].Image, pod.Labels, pod.UID
	delete(s.labels, "pod-template-hash")
	return s, nil
}

// keySecret is the name of the Secret with the keys of the operator member of all networks. Without it,
// no operator can govern them: back it up.
const keySecret = "synod-operator-member" //nolint:gosec // a name, and no secret

// loadOperator reads the operator's keys from their Secret. It creates the keys and the Secret at the
// first start.
func loadOperator(ctx context.Context, cluster kubernetes.Interface, namespace, scratch string) (*member.Operator, error) {
	dir, err := os.MkdirTemp(memoryDir(scratch), "member-")
	if err != nil {
		return nil, fmt.Errorf("directory for the operator's keys: %w", err)
	}
	secrets := cluster.CoreV1().Secrets(namespace)
	known, err := secrets.Get(ctx, keySecret, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		if known, err = makeKeys(dir, namespace); err != nil {
			return nil, err
		}
		_, err = secrets.Create(ctx, known, metav1.CreateOptions{})
		if apierrors.IsAlreadyExists(err) { // another operator started at the same time
			known, err = secrets.Get(ctx, keySecret, metav1.GetOptions{})
		}
	}
	if err != nil {
		return nil, fmt.Errorf("secret %s/%s with the operator's keys: %w", namespace, keySecret, err)
	}
	for name, content := range known.Data {
		if err := wholefile.Write(filepath.Join(dir, name), content, 0o600); err != nil {
			return nil, fmt.Errorf("operator's keys: %w", err)
		}
	}
	operator, err := member.Load(member.Options{Dir: dir}, time.Now)
	if err != nil {
		return nil, fmt.Errorf("secret %s/%s: %w", namespace, keySecret, err)
	}
	return operator, nil
}

// makeKeys makes the operator's keys in a directory, and returns a Secret with them.
func makeKeys(dir, namespace string) (*corev1.Secret, error) {
	if _, err := member.Load(member.Options{Dir: dir}, time.Now); err != nil {
		return nil, err
	}
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: keySecret, Namespace: namespace}, Data: map[string][]byte{}}
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if s.Data[f.Name()], err = os.ReadFile(filepath.Join(dir, f.Name())); err != nil { //nolint:gosec // a file in the operator's own directory
			return nil, err
		}
	}
	return s, nil
}

// memoryDir returns a directory in memory, so that keys never reach the machine's disk. Containers have
// one; elsewhere it is fallback.
func memoryDir(fallback string) string {
	const memory = "/dev/shm"
	if info, err := os.Stat(memory); err == nil && info.IsDir() {
		return memory
	}
	return fallback
}
