package azure

import (
	"context"
	"crypto/sha256"
	"time"

	"synod/internal/managed/model"
)

// Store keeps all data of the API. [model.Store] is the store of a managed service on one machine,
// and describes the methods and their errors. The server calls them from several goroutines.
type Store interface {
	NetworkStore
	AccountStore
}

// NetworkStore keeps the networks with their operations and incidents.
type NetworkStore interface {
	Networks(ctx context.Context, filter model.Filter) ([]model.Network, error)
	Network(ctx context.Context, id model.NetworkID) (model.Network, error)
	NetworkNamed(ctx context.Context, name string) (model.Network, error)
	DeletedNetwork(ctx context.Context, id model.NetworkID) (model.Network, time.Time, error)
	PutDesired(ctx context.Context, n model.Network, cond model.Precondition, op *model.Operation) (model.Network, error)

	Operation(ctx context.Context, id string) (model.Operation, error)
	Operations(ctx context.Context, id model.NetworkID, limit int) ([]model.Operation, error)
	RunningOperation(ctx context.Context, id model.NetworkID) (*model.Operation, error)
	RunningOperations(ctx context.Context) ([]model.Operation, error)
	StartOperation(ctx context.Context, op *model.Operation) error
	RequestCancel(ctx context.Context, id string) error

	Incidents(ctx context.Context, id model.NetworkID) ([]model.Incident, error)
}

// AccountStore keeps what belongs to no single network: subscriptions, resource groups, roles,
// access tokens, invitations and the audit log.
type AccountStore interface {
	AddSubscription(ctx context.Context, id string) error
	Subscriptions(ctx context.Context) ([]model.Subscription, error)
	PutGroup(ctx context.Context, g model.Group) (created bool, err error)
	Group(ctx context.Context, subscription, name string) (model.Group, error)
	Groups(ctx context.Context, subscription string) ([]model.Group, error)
	MarkGroup(ctx context.Context, g model.Group, deleting bool) error
	Registration(ctx context.Context, subscription, name string) (string, error)
	Register(ctx context.Context, subscription, name, state string) error

	RoleAssignments(ctx context.Context, principals ...string) ([]model.RoleAssignment, error)
	AddRole(ctx context.Context, a model.RoleAssignment) error
	RemoveRole(ctx context.Context, a model.RoleAssignment) error
	RemoveRoleAs(ctx context.Context, a model.RoleAssignment, names []string) error
	AppendAudit(ctx context.Context, e model.AuditEntry) error
	Audit(ctx context.Context, f model.AuditFilter) ([]model.AuditEntry, error)

	AddToken(ctx context.Context, t model.AccessToken, digest [sha256.Size]byte) error
	Tokens(ctx context.Context, owner string) ([]model.AccessToken, error)
	TokenWith(ctx context.Context, digest [sha256.Size]byte) (model.AccessToken, error)
	MarkTokenUsed(ctx context.Context, id string) error
	RenewToken(ctx context.Context, t model.AccessToken) error
	RevokeToken(ctx context.Context, id string) error

	AddInvitation(ctx context.Context, i model.Invitation, digest [sha256.Size]byte) error
	Invitations(ctx context.Context, network string) ([]model.Invitation, error)
	InvitationWith(ctx context.Context, digest [sha256.Size]byte) (model.Invitation, error)
	InvitationOf(ctx context.Context, memberID string) (model.Invitation, error)
	AcceptInvitation(ctx context.Context, digest [sha256.Size]byte, name, memberID, certificate, encryptionKey string) (model.Invitation, error)
	WithdrawInvitation(ctx context.Context, network, id string) error

	// Prune removes old records.
	Prune(ctx context.Context) error
}
