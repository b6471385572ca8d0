package resources

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// In package model, the address of a backup store is one text. The keys of an s3: address are in a
// Secret, which the parameter credentials names, as NAMESPACE/SECRET. The namespace is always that
// of the network, whatever a resource says.

// Keys of the Secret with the credentials of a backup store.
const (
	KeyAccess = "access-key"
	KeySecret = "secret-key"
	// KeySessionToken is only in a Secret with temporary credentials.
	KeySessionToken = "session-token"
)

const credentials = "credentials"

// SplitAddress returns the address of a backup store without the parameter credentials, and the
// Secret that the parameter names. The Secret has no name if there is none.
func SplitAddress(address string) (uri string, secret types.NamespacedName) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "s3" {
		return address, secret
	}
	q := u.Query()
	if !q.Has(credentials) {
		return address, secret
	}
	secret.Namespace, secret.Name, _ = strings.Cut(q.Get(credentials), "/")
	q.Del(credentials)
	u.RawQuery = q.Encode()
	return u.String(), secret
}

// joinAddress returns the address of a backup store whose keys are in a Secret of a namespace.
func joinAddress(uri, namespace, secret string) string {
	uri, _ = SplitAddress(uri)
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "s3" || secret == "" {
		return uri
	}
	q := u.Query()
	q.Set(credentials, namespace+"/"+secret)
	u.RawQuery = q.Encode()
	return u.String()
}

// targetAddress returns the address of a target in a resource of a namespace.
func targetAddress(namespace string, t *v1alpha1.BackupTarget) string {
	if t == nil {
		return ""
	}
	if t.Credentials == nil {
		return joinAddress(t.URI, "", "")
	}
	return joinAddress(t.URI, namespace, t.Credentials.Name)
}

// targetOf returns the target with an address that has no keys.
func targetOf(address string) v1alpha1.BackupTarget {
	uri, secret := SplitAddress(address)
	t := v1alpha1.BackupTarget{URI: uri}
	if secret.Name != "" {
		t.Credentials = &corev1.LocalObjectReference{Name: secret.Name}
	}
	return t
}

// localAddress returns an address from a resource. It names no Secret of another namespace.
func localAddress(namespace, address string) string {
	uri, secret := SplitAddress(address)
	return joinAddress(uri, namespace, cmp.Or(secret.Name, secret.Namespace)) // people write the name alone
}

// localInput applies localAddress to the input of an operation.
func localInput(namespace, kind string, input json.RawMessage) (json.RawMessage, error) {
	return mapAddresses(kind, input, func(address string) (string, error) { return localAddress(namespace, address), nil })
}

// shortAddress returns an address for a resource: its Secret is in the namespace of the resource.
func shortAddress(address string) string {
	uri, secret := SplitAddress(address)
	if secret.Name == "" {
		return uri
	}
	u, err := url.Parse(uri)
	if err != nil {
		return uri
	}
	q := u.Query()
	q.Set(credentials, secret.Name)
	u.RawQuery = q.Encode()
	return u.String()
}

// addressKeys returns the keys in an address, and the address without them.
func addressKeys(address string) (uri string, keys backupstore.Keys) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "s3" || u.User == nil {
		return address, backupstore.Keys{}
	}
	keys = backupstore.KeysIn(u)
	u.User = nil
	q := u.Query()
	if q.Has(backupstore.SessionTokenParameter) {
		q.Del(backupstore.SessionTokenParameter)
		u.RawQuery = q.Encode()
	}
	return u.String(), keys
}

// mapAddresses applies change to each address in the input of an operation.
func mapAddresses(kind string, input json.RawMessage, change func(string) (string, error)) (json.RawMessage, error) {
	if len(input) == 0 {
		return nil, nil
	}
	one := func(address *string) error {
		if *address == "" {
			return nil
		}
		changed, err := change(*address)
		*address = changed
		return err
	}
	decode := func(into any) error {
		if err := json.Unmarshal(input, into); err != nil {
			return fmt.Errorf("input of the operation: %w", err)
		}
		return nil
	}
	switch kind {
	case model.KindBackup:
		var in model.BackupInput
		if err := decode(&in); err != nil {
			return nil, err
		}
		if err := one(&in.URI); err != nil {
			return nil, err
		}
		return json.Marshal(in)
	case model.KindRestore, model.KindRehearse:
		var in model.RestoreInput
		if err := decode(&in); err != nil {
			return nil, err
		}
		if err := one(&in.Target); err != nil {
			return nil, err
		}
		return json.Marshal(in)
	case model.KindUpdate:
		var in model.UpdateInput
		if err := decode(&in); err != nil {
			return nil, err
		}
		if in.Before == nil {
			return input, nil
		}
		if err := one(&in.Before.Backup.Target); err != nil {
			return nil, err
		}
		if from := in.Before.RestoreFrom; from != nil {
			if err := one(&from.Target); err != nil {
				return nil, err
			}
		}
		return json.Marshal(in)
	}
	return input, nil
}
