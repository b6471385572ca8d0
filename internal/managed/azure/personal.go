package azure

import (
	"context"

	"synod/internal/managed/model"
)

// AttachPersonal attaches the only network of a personal portal, whose store is new.
func (s *Server) AttachPersonal(ctx context.Context, name string, a model.Attachment) error {
	group := model.Group{Subscription: model.DefaultSubscription, Name: "default", Location: "local"}
	id := model.NetworkID{Subscription: group.Subscription, Group: group.Name, Name: name}
	err := checkID(id)
	if err != nil {
		return err
	}
	err = checkAttachment(&a)
	if err != nil {
		return err
	}
	proven, err := s.ProveAttachment(ctx, a)
	if err != nil {
		return err
	}
	_, err = s.Store.PutGroup(ctx, group)
	if err != nil {
		return err
	}
	n := s.newAttached(id, group)
	n.Desired.Attached, n.Status.ServiceCertificate = &a, proven.ServiceCertificate
	_, err = s.Store.PutDesired(ctx, n, model.Precondition{NoneMatch: true}, nil)
	return err
}
