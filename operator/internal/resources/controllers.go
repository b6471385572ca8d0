package resources

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

const (
	// workersMax is the number of resources of one kind that the controllers work on at once.
	workersMax = 4
	// conflictPause is the pause after a conflict with another write.
	conflictPause = 50 * time.Millisecond
	// pruneInterval is the time between two removals of old operations.
	pruneInterval = time.Hour
)

// AddControllers adds the controllers of the store to a manager. They turn what people change with
// kubectl into operations, make the backups of schedules, and remove old records. Only one process may
// run them: the manager starts them when it is the leader. stores are the allowed backup stores.
func (s *Store) AddControllers(m manager.Manager, stores backupstore.Policy) error {
	options := controller.Options{MaxConcurrentReconciles: workersMax, SkipNameValidation: ptr.To(true)}
	add := func(name string, o client.Object, run func(context.Context, types.NamespacedName) (time.Duration, error), operations handler.MapFunc, of ...predicate.Predicate) error {
		err := builder.ControllerManagedBy(m).Named(name).WithOptions(options).For(o, builder.WithPredicates(of...)).
			Watches(&v1alpha1.Operation{}, handler.EnqueueRequestsFromMapFunc(operations), builder.WithPredicates(steps)).
			Complete(reconcile.Func(func(ctx context.Context, r reconcile.Request) (reconcile.Result, error) {
				return result(run(ctx, r.NamespacedName))
			}))
		if err != nil {
			return fmt.Errorf("controller of %s: %w", name, err)
		}
		return nil
	}
	to := func(namespace, name string) []reconcile.Request {
		if name == "" {
			return nil
		}
		return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: namespace, Name: name}}}
	}
	s.stores = stores
	schedules := &schedules{Store: s}
	return errors.Join(
		add("networks", &v1alpha1.Network{}, s.Reconcile, func(_ context.Context, o client.Object) []reconcile.Request {
			return to(o.GetNamespace(), o.(*v1alpha1.Operation).Spec.Network) //nolint:forcetypeassert // the watch is for operations
		}, predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{})),
		add("backups", &v1alpha1.Backup{}, s.reconcileBackup, func(_ context.Context, o client.Object) []reconcile.Request {
			return to(o.GetNamespace(), o.GetAnnotations()[annotationBackup])
		}),
		add("schedules", &v1alpha1.ScheduledBackup{}, schedules.reconcile, func(context.Context, client.Object) []reconcile.Request { return nil },
			predicate.GenerationChangedPredicate{}),
		m.Add(manager.RunnableFunc(s.pruneRegularly)),
	)
}

// steps lets only the events of an operation pass that can matter for others: its start, its end, the request
// to cancel it, and a wait for members, beside which a pending backup can start.
var steps = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	before, after := e.ObjectOld.(*v1alpha1.Operation), e.ObjectNew.(*v1alpha1.Operation) //nolint:forcetypeassert // the watch is for operations
	if admitsBackup(after) && !admitsBackup(before) {
		return true
	}
	return hasStarted(before) != hasStarted(after) || isOpen(before) != isOpen(after) || before.Spec.Cancel != after.Spec.Cancel
}}

func admitsBackup(o *v1alpha1.Operation) bool {
	r, _ := storedRecord(o)
	return model.Operation{Kind: model.KindBackup}.RunsBeside(model.Operation{Kind: o.Spec.Kind, Steps: r.Steps})
}

// result returns the result of a reconcile. A conflict is no error: the next attempt reads the new state.
func result(again time.Duration, err error) (reconcile.Result, error) {
	var busy *model.Error
	if isConflict(err) || errors.As(err, &busy) && busy.Code == model.CodeOperationNotAllowed {
		return ctrl.Result{RequeueAfter: conflictPause}, nil
	}
	return ctrl.Result{RequeueAfter: again}, err
}

func (s *Store) pruneRegularly(ctx context.Context) error {
	for ctxtime.SleepSteady(ctx, pruneInterval, s.now) == nil {
		if err := s.Prune(ctx); err != nil && ctx.Err() == nil {
			s.log.ErrorContext(ctx, "failed to remove old operations", "err", err.Error())
		}
	}
	return nil
}
