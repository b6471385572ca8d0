package resources

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/pods"
)

const (
	// writesMax bounds the attempts of a write that conflicts with others.
	writesMax = 20
	// writePause is the longest pause before the second attempt. It grows with each attempt.
	writePause    = 5 * time.Millisecond
	writePauseMax = 320 * time.Millisecond
	// effectMax is how long a read of an ended operation waits until the cache has its effect.
	effectMax = 5 * time.Second
)

// owner names the controller in the managed fields of what it writes.
const owner = client.FieldOwner("synod-operator")

// Options configure a Store.
type Options struct {
	Log *slog.Logger
	// Now is the clock for records; nil is time.Now.
	Now func() time.Time
	// HasDefaultStore: the configuration names the backup store "default".
	HasDefaultStore bool
}

// Store keeps networks, operations and incidents as resources. It implements provision.Store and
// azure.NetworkStore. Several goroutines, and several processes, may use it.
type Store struct {
	client client.Client // reads from the cache, and waits until the cache has this process's writes
	direct client.Client // reads from the API server
	events events.EventRecorder
	log    *slog.Logger
	now    func() time.Time

	hasDefaultStore bool
	stores          backupstore.Policy // of AddControllers

	releases pods.Releases
	watchers model.Watchers

	mu       sync.Mutex
	reported map[types.UID]reported // guarded by mu, by network
	keys     map[string]keys        // the same, by Secret
}

// New returns a store on the resources of a cluster. A manager is a cluster. Call New before the
// cluster starts: its cache gets the store's indexes. Methods of the store wait until it has started.
func New(ctx context.Context, c cluster.Cluster, o Options) (*Store, error) {
	if err := v1alpha1.AddToScheme(c.GetScheme()); err != nil {
		return nil, err
	}
	options := client.Options{HTTPClient: c.GetHTTPClient(), Scheme: c.GetScheme(), Mapper: c.GetRESTMapper()}
	direct, err := client.New(c.GetConfig(), options)
	if err != nil {
		return nil, fmt.Errorf("client of the API server: %w", err)
	}
	options.Cache = &client.CacheOptions{Reader: c.GetCache(), EnableReadYourWritesConsistency: ptr.To(true)}
	cached, err := client.New(c.GetConfig(), options)
	if err != nil {
		return nil, fmt.Errorf("client of the API server: %w", err)
	}
	return NewWith(ctx, Clients{Cached: cached, Direct: direct, Cache: c.GetCache(), Events: c.GetEventRecorder("synod-operator")}, o)
}

// Clients are what a Store needs of a cluster.
type Clients struct {
	Cached, Direct client.Client // Cached reads from Cache, and sees its own writes
	Cache          cache.Informers
	Events         events.EventRecorder
}

// NewWith is New for a caller that has the clients.
func NewWith(ctx context.Context, c Clients, o Options) (*Store, error) {
	s := &Store{client: c.Cached, direct: c.Direct, events: c.Events, log: o.Log, now: o.Now, reported: map[types.UID]reported{}, keys: map[string]keys{}}
	if s.now == nil {
		s.now = time.Now
	}
	s.hasDefaultStore = o.HasDefaultStore
	s.releases = pods.Releases{Client: s.client, Log: o.Log}
	for index, value := range map[string]func(*v1alpha1.Operation) string{
		indexID: operationID,
		indexNetwork: func(o *v1alpha1.Operation) string {
			if !hasStarted(o) {
				return ""
			}
			return o.Spec.Network
		},
		indexOpen: func(o *v1alpha1.Operation) string {
			if !isOpen(o) {
				return ""
			}
			return "true"
		},
		indexPending: func(o *v1alpha1.Operation) string {
			if hasStarted(o) {
				return ""
			}
			return o.Spec.Network
		},
	} {
		err := c.Cache.IndexField(ctx, &v1alpha1.Operation{}, index, func(o client.Object) []string {
			if v := value(o.(*v1alpha1.Operation)); v != "" { //nolint:forcetypeassert // the index is for operations
				return []string{v}
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("index operations: %w", err)
		}
	}
	return s, s.watch(ctx, c.Cache)
}

// watch notifies the watchers of changes of any process.
func (s *Store) watch(ctx context.Context, c cache.Informers) error {
	networks, err := c.GetInformer(ctx, &v1alpha1.Network{}, cache.BlockUntilSynced(false))
	if err != nil {
		return fmt.Errorf("watch networks: %w", err)
	}
	changed := func(kind string, o *v1alpha1.Network) {
		s.watchers.Notify(model.Change{Kind: kind, Network: identify(&o.ObjectMeta, o.Name)})
	}
	if _, err := networks.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		AddFunc: func(o any) { changed(model.ChangeNetwork, o.(*v1alpha1.Network)) }, //nolint:forcetypeassert // the informer is for networks
		UpdateFunc: func(a, b any) {
			before, after := a.(*v1alpha1.Network), b.(*v1alpha1.Network) //nolint:forcetypeassert // the same
			if etag(before) != etag(after) || adopted(before) != adopted(after) || !before.DeletionTimestamp.Equal(after.DeletionTimestamp) {
				changed(model.ChangeNetwork, after)
			} else if string(recordText(before)) != string(recordText(after)) || len(before.Status.Incidents) != len(after.Status.Incidents) {
				changed(model.ChangeStatus, after)
			}
		},
		DeleteFunc: func(o any) {
			if gone, ok := last[*v1alpha1.Network](o); ok {
				s.mu.Lock()
				delete(s.reported, gone.UID)
				s.mu.Unlock()
				changed(model.ChangeNetwork, gone)
			}
		},
	}); err != nil {
		return fmt.Errorf("watch networks: %w", err)
	}
	operations, err := c.GetInformer(ctx, &v1alpha1.Operation{}, cache.BlockUntilSynced(false))
	if err != nil {
		return fmt.Errorf("watch operations: %w", err)
	}
	worked := func(o *v1alpha1.Operation) {
		if hasStarted(o) {
			s.watchers.Notify(model.Change{Kind: model.ChangeOperation, Network: identify(&o.ObjectMeta, o.Spec.Network), Operation: operationID(o)})
		}
	}
	if _, err := operations.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		AddFunc: func(o any) { worked(o.(*v1alpha1.Operation)) }, //nolint:forcetypeassert // the informer is for operations
		UpdateFunc: func(a, b any) {
			if a.(*v1alpha1.Operation).ResourceVersion != b.(*v1alpha1.Operation).ResourceVersion { //nolint:forcetypeassert // the same
				worked(b.(*v1alpha1.Operation)) //nolint:forcetypeassert // the same
			}
		},
	}); err != nil {
		return fmt.Errorf("watch operations: %w", err)
	}
	return nil
}

// last returns the object of a deletion.
func last[T any](o any) (T, bool) {
	if unknown, ok := o.(toolscache.DeletedFinalStateUnknown); ok {
		o = unknown.Obj
	}
	t, ok := o.(T)
	return t, ok
}

// Watch implements provision.Store. It returns the changes of all processes.
func (s *Store) Watch(ctx context.Context) <-chan model.Change { return s.watchers.Watch(ctx) }

// retry repeats a write that conflicts with others. live is false for the first attempt: the write can
// begin with the state in the cache.
func (s *Store) retry(ctx context.Context, write func(live bool) error) error {
	for n := 0; ; n++ {
		err := write(n > 0)
		if !isConflict(err) || n == writesMax {
			return explain("write resource", err)
		}
		if err := ctxtime.Sleep(ctx, rand.N(backoff.Pause(n, writePause, writePauseMax))); err != nil { //nolint:gosec // no secret
			return err
		}
	}
}

// explain returns the error for the user of a request that the API server has refused, and other errors
// with their context.
func explain(what string, err error) error {
	var own *model.Error
	switch {
	case err == nil, errors.As(err, &own), errors.Is(err, model.ErrNotFound), errors.Is(err, model.ErrOperationEnded):
		return err
	case apierrors.IsNotFound(err):
		return model.ErrNotFound
	case apierrors.IsInvalid(err):
		return refusal(err)
	case apierrors.HasStatusCause(err, "NamespaceTerminating"):
		return &model.Error{Code: model.CodeGroupBeingDeleted, Message: "The namespace of this resource group is being deleted."}
	case apierrors.IsForbidden(err) && strings.Contains(err.Error(), "exceeded quota"):
		return &model.Error{Code: model.CodeQuotaExceeded, Message: "Kubernetes refused the change: " + err.Error() + "."}
	}
	return fmt.Errorf("%s: %w", what, err)
}

// refusal returns the error for a resource that its schema does not allow.
func refusal(err error) error {
	var status apierrors.APIStatus
	all := &model.Error{Code: model.CodeInvalidContent, Message: "Kubernetes refused the network: " + err.Error() + "."}
	if !errors.As(err, &status) || status.Status().Details == nil {
		return all
	}
	var details []model.Error
	for _, cause := range status.Status().Details.Causes {
		_, message, _ := strings.Cut(cause.Message, ": ") // before it: Invalid value, which may be long
		if cause.Type == metav1.CauseTypeFieldValueInvalid && message != "" {
			if i := strings.LastIndex(message, `": `); i >= 0 {
				message = message[i+3:]
			}
			details = append(details, model.Error{Code: model.CodeInvalidContent, Target: cause.Field, Message: message + "."})
		}
	}
	if len(details) == 1 {
		return &details[0]
	}
	if len(details) > 1 {
		all.Message, all.Details = "Several properties are invalid.", details
	}
	return all
}

// get returns the resource of a network, or model.ErrNotFound.
func (s *Store) get(ctx context.Context, id model.NetworkID, live bool) (*v1alpha1.Network, error) {
	var from client.Reader = s.client
	if live {
		from = s.direct
	}
	o := new(v1alpha1.Network)
	if err := from.Get(ctx, keyOf(id), o); err != nil {
		return nil, explain("read network", err)
	}
	if !isNetwork(id, o) {
		return nil, model.ErrNotFound
	}
	return o, nil
}

// list returns the networks of a namespace, or of all if it is "". They are parts of the cache: callers
// must not change them.
func (s *Store) list(ctx context.Context, namespace string) ([]v1alpha1.Network, error) {
	var all v1alpha1.NetworkList
	if err := s.client.List(ctx, &all, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, explain("list networks", err)
	}
	return all.Items, nil
}

// network returns a network with its latest status.
func (s *Store) network(ctx context.Context, o *v1alpha1.Network) (model.Network, error) {
	n, err := toModel(o)
	if o.Spec.Backup == nil {
		n.Desired.Backup = s.DefaultBackup()
	}
	if err != nil {
		return n, err
	}
	if n.Status, err = s.status(o); err != nil {
		return n, err
	}
	// The reconciler writes the status first, and then the end of the operation. A client that sees a
	// final state must be able to begin the next operation.
	c, claimed := readClaim(o)
	if state := n.Status.ProvisioningState; claimed && c.State != "" && (state == model.StateSucceeded || state == model.StateFailed || state == model.StateCanceled) {
		op, err := s.unlessEnded(ctx, o, c)
		if err != nil {
			return n, err
		}
		if op != nil {
			n.Status.ProvisioningState = c.State
			if c.State == model.StateAccepted {
				n.Status.ProvisioningState = model.StateCreating
			}
		}
	}
	return n, nil
}

// Networks implements provision.Store.
func (s *Store) Networks(ctx context.Context, filter model.Filter) ([]model.Network, error) {
	namespace := ""
	if filter.Group != "" {
		namespace = Namespace(filter.Subscription, filter.Group)
	}
	found, err := s.list(ctx, namespace)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(found, func(a, b v1alpha1.Network) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Namespace, b.Namespace))
	})
	name, after := strings.ToLower(filter.Name), strings.ToLower(filter.After)
	var all []model.Network
	for i := range found {
		o := &found[i]
		id := identify(&o.ObjectMeta, o.Name)
		if name != "" && o.Name != name || o.Name <= after ||
			filter.Subscription != "" && !strings.EqualFold(id.Subscription, filter.Subscription) || filter.Group != "" && !strings.EqualFold(id.Group, filter.Group) {
			continue
		}
		if filter.Limit > 0 && len(all) >= filter.Limit && !strings.EqualFold(o.Name, all[len(all)-1].ID.Name) {
			break
		}
		n, err := s.network(ctx, o.DeepCopy())
		if err != nil {
			s.log.ErrorContext(ctx, "failed to read network", "namespace", o.Namespace, "network", o.Name, "err", err.Error())
			continue // a damaged network must not hide the others
		}
		all = append(all, n)
	}
	return all, nil
}

// Network implements azure.NetworkStore.
func (s *Store) Network(ctx context.Context, id model.NetworkID) (model.Network, error) {
	o, err := s.get(ctx, id, false)
	if err != nil {
		return model.Network{}, err
	}
	return s.network(ctx, o)
}

// Releases returns the releases of the cluster.
func (s *Store) Releases() pods.Releases { return s.releases }

// NetworkWithKey returns the network with a key: see Key.
func (s *Store) NetworkWithKey(ctx context.Context, key string) (model.Network, error) {
	namespace, name, _ := strings.Cut(key, "/")
	o := new(v1alpha1.Network)
	if err := s.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o); err != nil {
		return model.Network{}, explain("read network", err)
	}
	return s.network(ctx, o)
}

// NetworkNamed implements azure.NetworkStore. If networks in several namespaces have the name, it
// returns the oldest.
func (s *Store) NetworkNamed(ctx context.Context, name string) (model.Network, error) {
	found, err := s.Networks(ctx, model.Filter{Name: name, Limit: 1})
	if err != nil || len(found) == 0 {
		return model.Network{}, cmp.Or(err, model.ErrNotFound)
	}
	return found[0], nil
}

// NetworkAndOperation implements provision.Store. It does not return networks that the controllers have
// not adopted yet.
func (s *Store) NetworkAndOperation(ctx context.Context, id model.NetworkID) (model.Network, *model.Operation, error) {
	o, err := s.get(ctx, id, false)
	if errors.Is(err, model.ErrNotFound) {
		op, lost := s.remaining(ctx, keyOf(id))
		return model.Network{}, op, cmp.Or(lost, err)
	}
	if err != nil {
		return model.Network{}, nil, err
	}
	if !adopted(o) {
		return model.Network{}, nil, model.ErrNotFound
	}
	op, err := s.running(ctx, o)
	if err != nil {
		return model.Network{}, nil, err
	}
	n, err := s.network(ctx, o)
	return n, op, err
}

// versionOf returns OperationStatus.After for an operation that ends now.
func (s *Store) versionOf(ctx context.Context, id model.NetworkID) (string, error) {
	o, err := s.get(ctx, id, false)
	if errors.Is(err, model.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return o.ResourceVersion, nil
}

const gone = "gone "

// awaitEffect waits until the cache has the effect of an ended operation. Clients that see the end read
// the network next. The caches of both resources are updated independently.
func (s *Store) awaitEffect(ctx context.Context, o *v1alpha1.Operation) error {
	if o.Status.After == "" || !hasStarted(o) || isOpen(o) {
		return nil
	}
	return s.awaitCache(ctx, &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: o.Spec.Network}}, o.Status.After)
}

// awaitCache waits until the cache has a state of a network: see OperationStatus.After.
func (s *Store) awaitCache(ctx context.Context, o *v1alpha1.Network, after string) error {
	ctx, cancel := context.WithTimeout(ctx, effectMax)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		n := new(v1alpha1.Network)
		err := s.client.Get(ctx, client.ObjectKeyFromObject(o), n)
		if apierrors.IsNotFound(err) {
			return nil
		}
		if err != nil {
			return explain("read network", err)
		}
		if uid, ok := strings.CutPrefix(after, gone); ok && uid != string(n.UID) {
			return nil
		} else if !ok {
			if order, err := resourceversion.CompareResourceVersion(n.ResourceVersion, after); err != nil || order >= 0 {
				return nil //nolint:nilerr // somebody has changed the field
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the watch of the API server is late: %w", ctx.Err())
		case <-tick.C:
		}
	}
}

// lastState is OperationStatus.Last.
type lastState struct {
	Location string            `json:"location"`
	Tags     map[string]string `json:"tags,omitempty"`
	Desired  model.Desired     `json:"desired"`
	Status   model.Status      `json:"status"`
	At       time.Time         `json:"at"`
}

// DeletedNetwork implements azure.NetworkStore. The last state of a network is in the operation that
// deleted it.
func (s *Store) DeletedNetwork(ctx context.Context, id model.NetworkID) (model.Network, time.Time, error) {
	key := keyOf(id)
	found, err := s.findOperations(ctx, key.Namespace, indexNetwork, key.Name)
	if err != nil {
		return model.Network{}, time.Time{}, err
	}
	var newest lastState
	for i := range found {
		var l lastState
		if found[i].Status.Last != nil && json.Unmarshal(found[i].Status.Last.Raw, &l) == nil && l.At.After(newest.At) {
			newest = l
		}
	}
	if newest.At.IsZero() {
		return model.Network{}, time.Time{}, model.ErrNotFound
	}
	return model.Network{ID: id, Location: newest.Location, Tags: newest.Tags, Desired: newest.Desired, Status: newest.Status}, newest.At, nil
}

// LastRecords is provision.Options.LastRecords. The records go with their namespace.
func (s *Store) LastRecords(ctx context.Context) ([]model.Network, error) {
	var operations v1alpha1.OperationList
	err := s.client.List(ctx, &operations, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, explain("list operations", err)
	}
	var all []model.Network
	for i := range operations.Items {
		op := &operations.Items[i]
		stored := op.Status.Last
		if stored == nil {
			continue
		}
		var last lastState
		err = json.Unmarshal(stored.Raw, &last)
		if err == nil { // one damaged record must not block the restores of all namespaces
			all = append(all, model.Network{ID: identify(&op.ObjectMeta, op.Spec.Network), Desired: last.Desired, Status: last.Status})
		}
	}
	return all, nil
}
