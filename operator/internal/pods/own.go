package pods

import (
	"context"
	"fmt"
	"reflect"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/operator/api/v1alpha1"
)

// A namespace also has the objects of other controllers, and they can have the names that a network needs.
// The cache does not show them, so these functions ask the API server.

// checkFree returns an error if somebody else's object has a name. kind is an empty object of the type.
func (d *Driver) checkFree(ctx context.Context, k key, name string, kind client.Object) error {
	if err := d.o.Direct.Get(ctx, k.object(name), kind); err != nil || k.owns(kind) {
		return client.IgnoreNotFound(err)
	}
	return taken(k, name, kind)
}

// removeOwn deletes the object with a name, unless it is somebody else's.
func (d *Driver) removeOwn(ctx context.Context, k key, name string, kind client.Object) error {
	if err := d.o.Direct.Get(ctx, k.object(name), kind); err != nil || !k.owns(kind) {
		return client.IgnoreNotFound(err)
	}
	return d.remove(ctx, kind)
}

func (k key) owns(o client.Object) bool { return o.GetLabels()[v1alpha1.LabelNetwork] == k.name }

// taken is the error for an object that belongs to somebody else, or to another network.
func taken(k key, name string, kind client.Object) error {
	return fmt.Errorf("the %s %s exists already, and is not this network's: delete it, or give the network another name",
		reflect.TypeOf(kind).Elem().Name(), k.object(name))
}
