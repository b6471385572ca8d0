package resources

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/pods"
)

// A GitOps tool creates a deleted Network again by itself, also in a new namespace or cluster. Its clients would then
// find an empty service under the old address. So such a Network waits until a person has decided.

const (
	// earlierPause is the time between two searches for the data of earlier networks. They can ask a backup store.
	earlierPause = 30 * time.Second
	// earlierTimeout bounds the wait for one store. Other networks wait for the same workers.
	earlierTimeout = 5 * time.Second
)

// earlierData returns why a new Network must not start, or "".
func (s *Store) earlierData(ctx context.Context, o *v1alpha1.Network) (why string, err error) {
	from := o.Spec.RestoreFrom
	if pods.IgnoresEarlier(o) || from != nil && from.Retained == o.Name {
		return "", nil
	}
	disks, err := pods.EarlierDisks(ctx, s.direct, o)
	if err != nil || disks.Found {
		return "", err
	}
	anyway := " To start without that data, run: " + pods.IgnoreCommand(o)
	names := slices.Concat(disks.Claims, disks.Volumes)
	if len(names) > 0 {
		return fmt.Sprintf("a deleted network with this name has left the disks %s. %s", strings.Join(names, " "), disks.Advice(o)) + anyway, nil
	}
	if from != nil {
		return "", nil
	}
	addresses, err := s.storesOf(ctx, o)
	if err != nil {
		return "", err
	}
	for _, address := range addresses {
		share, err := s.lastBackupName(ctx, o, address)
		if err != nil {
			return fmt.Sprintf("the backup store cannot be read, and may have the data of a deleted network with this name: %v.", err) + anyway, nil
		}
		if share != "" {
			return fmt.Sprintf("the backup store has backups of a network with this name, such as %s. "+
				"To continue from one, delete this Network, and create it with spec.restoreFrom.", share) + anyway, nil
		}
	}
	return "", nil
}

// storesOf returns the addresses to which a network and its schedules send backups.
func (s *Store) storesOf(ctx context.Context, o *v1alpha1.Network) (addresses []string, err error) {
	own := o.Spec.Backup
	if own != nil && own.URI != "" {
		addresses = append(addresses, targetAddress(o.Namespace, &own.BackupTarget))
	}
	var schedules v1alpha1.ScheduledBackupList
	err = s.client.List(ctx, &schedules, client.InNamespace(o.Namespace))
	if err != nil {
		return nil, explain("list schedules", err)
	}
	for _, one := range schedules.Items {
		if one.Spec.Network == o.Name && one.Spec.Target != nil && one.Spec.Target.URI != "" {
			addresses = append(addresses, targetAddress(o.Namespace, one.Spec.Target))
		}
	}
	if s.hasDefaultStore && (own == nil || own.URI == "") {
		addresses = append(addresses, "")
	}
	return addresses, nil
}

// lastBackupName returns the last name of a backup of networks with the name of o, or "".
func (s *Store) lastBackupName(ctx context.Context, o *v1alpha1.Network, address string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, earlierTimeout)
	defer cancel()
	st, err := s.stores.Open(address)
	if err != nil {
		return "", err
	}
	names, err := StoreIn(st, o.Namespace).Dirs(ctx)
	for _, name := range slices.Backward(names) {
		if strings.EqualFold(model.ParseBackupName(name).Network, o.Name) {
			return name, nil
		}
	}
	return "", err
}
