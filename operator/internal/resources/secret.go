package resources

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

const (
	// labelKeys marks the Secrets that the store has made for addresses with keys.
	labelKeys = v1alpha1.Group + "/backup-keys"
	// keysFor is how long the keys of a backup store are used before they are read again.
	keysFor = time.Minute
	// keysTimeout bounds the time for reading a Secret.
	keysTimeout = 10 * time.Second
	// keysMax bounds the number of Secrets in memory.
	keysMax = 10_000
)

type keys struct {
	backupstore.Keys
	read time.Time
}

// Keys returns the keys of a backup store, for backupstore.Policy. name is the parameter credentials of its
// address.
func (s *Store) Keys(name string) (backupstore.Keys, error) {
	s.mu.Lock()
	known, ok := s.keys[name]
	s.mu.Unlock()
	if ok && s.now().Sub(known.read) < keysFor {
		return known.Keys, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), keysTimeout)
	defer cancel()
	namespace, short, _ := strings.Cut(name, "/")
	found := new(corev1.Secret)
	if err := s.direct.Get(ctx, types.NamespacedName{Namespace: namespace, Name: short}, found); err != nil {
		if apierrors.IsNotFound(err) {
			return backupstore.Keys{}, fmt.Errorf("the Secret %s in the namespace %s does not exist: create it with the keys %s and %s", short, namespace, KeyAccess, KeySecret)
		}
		if ok && !apierrors.IsForbidden(err) { // a running backup must outlast a restart of the API server
			return s.keepKeys(name, known.Keys), nil
		}
		return backupstore.Keys{}, explain("read Secret "+name, err)
	}
	// Secrets that are made from files have line ends.
	value := func(key string) string { return strings.TrimSpace(string(found.Data[key])) }
	k := backupstore.Keys{Access: value(KeyAccess), Secret: value(KeySecret), SessionToken: value(KeySessionToken)}
	if k.Access == "" || k.Secret == "" {
		return backupstore.Keys{}, fmt.Errorf("the Secret %s in the namespace %s needs the keys %s and %s", short, namespace, KeyAccess, KeySecret)
	}
	return s.keepKeys(name, k), nil
}

// keepKeys keeps the keys of a Secret for keysFor, and returns them.
func (s *Store) keepKeys(name string, k backupstore.Keys) backupstore.Keys {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.keys) >= keysMax {
		clear(s.keys)
	}
	s.keys[name] = keys{k, s.now()}
	return k
}

// hide returns an address for a resource of a network. It moves keys in the address to a Secret.
func (s *Store) hide(ctx context.Context, network types.NamespacedName, address string) (string, error) {
	uri, written := addressKeys(address)
	switch {
	case address == "" || strings.HasPrefix(address, "store:"):
		return address, nil
	case !strings.HasPrefix(address, "s3:"):
		return "", &model.Error{
			Code: model.CodeInvalidBackupStore, Target: model.TargetAddress,
			Message: "Unsupported address of a backup store. On Kubernetes, use store:NAME or s3://BUCKET/PREFIX.",
		}
	case written.Access == "" && written.Secret == "":
		return localAddress(network.Namespace, uri), nil
	}
	o := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: network.Namespace, Name: keysName(network.Name, uri, written.Access),
			Labels: map[string]string{labelKeys: "true", v1alpha1.LabelNetwork: network.Name},
		},
		Data: map[string][]byte{KeyAccess: []byte(written.Access), KeySecret: []byte(written.Secret)},
	}
	if written.SessionToken != "" {
		o.Data[KeySessionToken] = []byte(written.SessionToken)
	}
	err := s.ownKeys(ctx, o, network)
	if err != nil {
		return "", err
	}
	err = s.direct.Create(ctx, o, owner)
	if apierrors.IsAlreadyExists(err) { // the secret key of this access key is new, or nothing is
		err = s.direct.Update(ctx, o, owner)
	}
	if err != nil {
		return "", explain("store keys in a Secret", err)
	}
	s.mu.Lock()
	delete(s.keys, network.Namespace+"/"+o.Name)
	s.mu.Unlock()
	return joinAddress(uri, network.Namespace, o.Name), nil
}

// keysName returns the name of the Secret with the keys for an address. A repeated request gets the same
// name. It does not depend on the secret key, which nobody must be able to guess from it.
func keysName(network, uri, access string) string {
	sum := sha256.Sum256([]byte(uri + "\x00" + access))
	return network + "-keys-" + hex.EncodeToString(sum[:5])
}

// ownKeys makes a network the owner of a Secret, so that Kubernetes removes both. It does nothing if the
// network does not exist yet.
func (s *Store) ownKeys(ctx context.Context, secret *corev1.Secret, network types.NamespacedName) error {
	o := new(v1alpha1.Network)
	if err := s.client.Get(ctx, network, o); err != nil {
		return client.IgnoreNotFound(err)
	}
	return controllerutil.SetOwnerReference(o, secret, s.client.Scheme())
}

// hideDesired moves the keys in the addresses of a desired state to Secrets.
func (s *Store) hideDesired(ctx context.Context, network types.NamespacedName, d *model.Desired) error {
	var err error
	if d.Backup.Target, err = s.hide(ctx, network, d.Backup.Target); err != nil || d.RestoreFrom == nil {
		return err
	}
	from := *d.RestoreFrom
	from.Target, err = s.hide(ctx, network, from.Target)
	d.RestoreFrom = &from
	return err
}

// OwnKeys makes networks the owners of the Secrets that the store has made for them. The management API
// calls it now and then: a process that ended while it created a network may have left one without owner.
func (s *Store) OwnKeys(ctx context.Context) error {
	all, err := s.list(ctx, "")
	for i := range all {
		err = errors.Join(err, s.ownKeysOf(ctx, &all[i]))
	}
	return err
}

func (s *Store) ownKeysOf(ctx context.Context, o *v1alpha1.Network) error {
	d, err := desiredOf(o)
	if err != nil {
		return err
	}
	addresses := []string{d.Backup.Target}
	if d.RestoreFrom != nil {
		addresses = append(addresses, d.RestoreFrom.Target)
	}
	for _, address := range addresses {
		_, name := SplitAddress(address)
		if !strings.HasPrefix(name.Name, o.Name+"-keys-") {
			continue
		}
		secret := new(corev1.Secret)
		if err := s.direct.Get(ctx, name, secret); err != nil {
			if client.IgnoreNotFound(err) != nil {
				return explain("read Secret", err)
			}
			continue
		}
		if secret.Labels[labelKeys] == "" || len(secret.OwnerReferences) > 0 {
			continue
		}
		if err := s.ownKeys(ctx, secret, client.ObjectKeyFromObject(o)); err != nil {
			return err
		}
		if err := s.direct.Update(ctx, secret, owner); client.IgnoreNotFound(err) != nil {
			return explain("set the owner of a Secret", err)
		}
	}
	return nil
}
