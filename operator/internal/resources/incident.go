package resources

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// Limits of the incidents in the status of a network. The oldest are removed first.
const (
	incidentsMax = 20
	// incidentBytesMax bounds the records of all incidents of a network, in bytes. The last one is always
	// kept.
	incidentBytesMax = 128 << 10
)

func readIncidents(o *v1alpha1.Network) ([]model.Incident, error) {
	var all []model.Incident
	for _, one := range o.Status.Incidents {
		var i model.Incident
		if one.Record == nil {
			continue
		}
		if err := json.Unmarshal(one.Record.Raw, &i); err != nil {
			return nil, fmt.Errorf("network %s: status.incidents: %w", o.Name, err)
		}
		all = append(all, i)
	}
	return all, nil
}

// Incidents implements azure.NetworkStore.
func (s *Store) Incidents(ctx context.Context, id model.NetworkID) ([]model.Incident, error) {
	o, err := s.get(ctx, id, false)
	if errors.Is(err, model.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return readIncidents(o)
}

// OpenIncident implements provision.Store.
func (s *Store) OpenIncident(ctx context.Context, id model.NetworkID) (*model.Incident, error) {
	all, err := s.Incidents(ctx, id)
	if err != nil || len(all) == 0 || !all[0].EndedAt.IsZero() {
		return nil, err
	}
	return &all[0], nil
}

// PutIncident implements provision.Store. The beginning and the end are also events of the network.
func (s *Store) PutIncident(ctx context.Context, id model.NetworkID, i *model.Incident) error {
	i.Nodes = i.Nodes[max(len(i.Nodes)-model.IncidentNodesMax, 0):]
	i.Steps = i.Steps[max(len(i.Steps)-model.IncidentStepsMax, 0):]
	return s.retry(ctx, func(live bool) error {
		o, err := s.get(ctx, id, live)
		if err != nil {
			return err
		}
		all, err := readIncidents(o)
		if err != nil {
			return err
		}
		put, began := *i, i.ID == 0
		at := 0
		if began {
			if len(all) > 0 {
				put.ID = all[0].ID
				if all[0].EndedAt.IsZero() {
					return fmt.Errorf("network %s already has an open incident (%d)", o.Name, put.ID)
				}
			}
			put.ID++
			o.Status.Incidents = append([]v1alpha1.Incident{{}}, o.Status.Incidents...)
		} else {
			if at = slices.IndexFunc(all, func(one model.Incident) bool { return one.ID == put.ID }); at < 0 {
				return model.ErrNotFound
			}
		}
		text, err := json.Marshal(put)
		if err != nil {
			return err
		}
		entry := v1alpha1.Incident{BeganAt: metav1.NewTime(put.BeganAt), Message: describeIncident(put), Record: &runtime.RawExtension{Raw: text}}
		if !put.EndedAt.IsZero() {
			entry.EndedAt = ptr.To(metav1.NewTime(put.EndedAt))
		}
		o.Status.Incidents[at] = entry
		o.Status.Incidents = o.Status.Incidents[:keptIncidents(o.Status.Incidents)]
		if err := s.client.Status().Update(ctx, o, owner); err != nil {
			return err
		}
		*i = put
		switch {
		case began:
			s.events.Eventf(o, nil, corev1.EventTypeWarning, "NodesLost", "Replace", "%s", entry.Message)
		case !put.EndedAt.IsZero():
			s.events.Eventf(o, nil, corev1.EventTypeNormal, "NodesReplaced", "Replace", "%s", clip("the network has all nodes again: "+entry.Message))
		}
		return nil
	})
}

// keptIncidents returns how many of the newest incidents are kept.
func keptIncidents(all []v1alpha1.Incident) int {
	size := 0
	for i, one := range all {
		if size += len(one.Record.Raw); i == incidentsMax || i > 0 && size > incidentBytesMax {
			return i
		}
	}
	return len(all)
}

// describeIncident names the lost nodes, for people.
func describeIncident(i model.Incident) string {
	var lost []string
	for _, n := range i.Nodes {
		lost = append(lost, fmt.Sprintf("node %d: %s", n.Ordinal, cmp.Or(n.Why, "lost")))
	}
	return clip(strings.Join(lost, "; "))
}
