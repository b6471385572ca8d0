package portal

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"synod/internal/managed/api"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
)

// networkView is a network as the portal shows it: nothing that may hold a
// secret of its user's.
type networkView struct {
	ResourceID   string            `json:"resourceId"`
	Subscription string            `json:"subscription"`
	Group        string            `json:"group"`
	Name         string            `json:"name"`
	Location     string            `json:"location"`
	Tags         map[string]string `json:"tags" null:"true"`
	ETag         string            `json:"etag"`

	NodeCount    int      `json:"nodeCount"`
	Zones        []string `json:"zones" null:"true"`
	Members      int      `json:"members"`
	RunningState string   `json:"runningState"`
	api.Settings          // without Backup, which the next fields describe
	BackupEvery  int64    `json:"backupEverySeconds"`
	BackupKeep   int      `json:"backupKeep"`   // scheduled ones; 0: all
	BackupTarget bool     `json:"backupTarget"` // whether one was given; its address may hold a token
	Continuous   bool     `json:"backupContinuous"`

	Status    model.Status   `json:"status"`
	Operation *operationView `json:"operation"` // that runs, or null
	// OpenProposals is set in the list of networks only. It can be some seconds old.
	OpenProposals int `json:"openProposals,omitempty"`
	// Refused has the rights that the user lacks on the network, each with the reason.
	Refused map[model.Right]string `json:"refused,omitempty" enum:"govern,operate,write,delete,grant"`
	// Personal says that the portal runs without a server.
	Personal bool `json:"personal,omitempty"`

	CreatedAt  time.Time `json:"createdAt"`
	CreatedBy  string    `json:"createdBy"`
	ModifiedAt time.Time `json:"modifiedAt"`
}

func (p *Portal) viewOf(n model.Network) networkView {
	v := networkView{
		ResourceID: n.ID.ResourceID(), Subscription: n.ID.Subscription, Group: n.ID.Group, Name: n.ID.Name, Location: n.Location,
		Tags: n.Tags, ETag: n.ETag, NodeCount: n.NodeCount(), Zones: n.Desired.Zones, Members: len(n.Desired.Members),
		RunningState: n.Desired.RunningState, Settings: api.SettingsOf(n),
		BackupEvery: int64(n.Desired.Backup.Every / time.Second),
		BackupKeep:  n.Desired.Backup.Keep, BackupTarget: n.Desired.Backup.Target != "", Continuous: n.Desired.Backup.Continuous, Status: n.Status,
		CreatedAt: n.CreatedAt, CreatedBy: n.CreatedBy, ModifiedAt: n.ModifiedAt, Personal: p.c.Personal,
	}
	v.Backup = nil
	if b := n.Status.LastBackup; b != nil {
		shown := *b
		shown.Target = ""
		v.Status.LastBackup = &shown
	}
	return v
}

// operationView is an operation without its input, which may hold a secret.
type operationView struct {
	ID              string                `json:"id"`
	Network         model.NetworkID       `json:"network"`
	Kind            string                `json:"kind"`
	Status          string                `json:"status"`
	Ended           bool                  `json:"ended"`
	Steps           []model.OperationStep `json:"steps" null:"true"`
	Message         string                `json:"message,omitempty"`
	Error           *azure.Error          `json:"error,omitempty"`
	StartedAt       time.Time             `json:"startedAt"`
	EndedAt         time.Time             `json:"endedAt,omitzero"`
	RequestedBy     string                `json:"requestedBy"`
	CancelRequested bool                  `json:"cancelRequested"`
}

func operationOf(op model.Operation) operationView {
	v := operationView{
		ID: op.ID, Network: op.Network, Kind: op.Kind, Status: op.Status, Ended: op.Ended(), Steps: op.Steps, Error: azure.ErrorOf(op.Error),
		StartedAt: op.StartedAt, EndedAt: op.EndedAt, RequestedBy: op.RequestedBy, CancelRequested: op.CancelRequested,
	}
	var result model.MessageResult
	if json.Unmarshal(op.Result, &result) == nil {
		v.Message = result.Message
	}
	return v
}

// Bounds of the views.
const (
	// operationsMax is how many operations of a network are shown.
	operationsMax = 50
	// activityMax is how many lines of the audit log one response has.
	activityMax = 200
)

type summary struct {
	Networks []networkView          `json:"networks"`
	Now      time.Time              `json:"now"`
	Refused  map[model.Right]string `json:"refused" enum:"govern,operate,write,delete,grant"`
	// VirtualNodes says that new networks run without confidential hardware.
	VirtualNodes bool `json:"virtualNodes,omitempty"`
	// MayAttach says that the user can attach the server to a service that others run.
	MayAttach bool `json:"mayAttach,omitempty"`
}

func (p *Portal) summary(_ http.ResponseWriter, r *http.Request) (*summary, error) {
	if err := p.allow(r.Context(), model.Anywhere, actionRead, "/"); err != nil {
		return nil, err // without any role, an empty list would be misleading
	}
	networks, err := p.c.Store.Networks(r.Context(), model.Filter{})
	if err != nil {
		return nil, err
	}
	running, err := p.c.Store.RunningOperations(r.Context())
	if err != nil {
		return nil, err
	}
	views := []networkView{}
	for _, n := range networks {
		if p.allow(r.Context(), model.Read, actionRead, n.ID.ResourceID()) != nil {
			continue
		}
		v := p.viewOf(n)
		if p.c.OpenProposals != nil {
			v.OpenProposals = p.c.OpenProposals(n.ID)
		}
		v.Operation = operationIn(running, n.ID)
		views = append(views, v)
	}
	// The portal creates networks in the default subscription.
	refused, err := p.refusals(r.Context(), "/subscriptions/"+model.DefaultSubscription)
	if err != nil {
		return nil, err
	}
	mayAttach := !p.c.Personal && p.c.ARM.ProveAttachment != nil && p.allow(r.Context(), model.Grant, actionRead, "/") == nil
	return &summary{Networks: views, Now: p.c.Now().UTC(), Refused: refused, VirtualNodes: p.c.VirtualNodes, MayAttach: mayAttach}, nil
}

// named finds the network of a request's path, for those who may read it.
func (p *Portal) named(ctx context.Context, name string) (model.Network, error) {
	n, err := p.c.Store.NetworkNamed(ctx, name)
	if missing(err) {
		return n, &problem{http.StatusNotFound, "NetworkNotFound", "No network " + strconv.Quote(name) + "."}
	}
	if err != nil {
		return n, err
	}
	return n, p.allowRead(ctx, actionRead, n.ID.ResourceID())
}

// The actions that refusals and roles name.
const (
	actionRead   = "Microsoft.ConfidentialLedger/managedCCFs/read"
	govern       = "Microsoft.ConfidentialLedger/managedCCFs/govern/"
	actionGovern = govern + "action"
	actionAudit  = "Microsoft.ConfidentialLedger/managedCCFs/audit/read"
)

func missing(err error) bool {
	e := azure.ErrorOf(err)
	return errors.Is(err, model.ErrNotFound) || e != nil && e.Status == http.StatusNotFound
}

func (p *Portal) network(_ http.ResponseWriter, r *http.Request, n model.Network) (*networkView, error) {
	v := p.viewOf(n)
	running, err := p.c.Store.RunningOperations(r.Context())
	if err != nil {
		return nil, err
	}
	v.Operation = operationIn(running, n.ID)
	v.Refused, err = p.refusals(r.Context(), n.ID.ResourceID())
	if err != nil {
		return nil, err
	}
	return &v, nil
}

// operationIn returns the running operation of a network, or nil. A backup beside another operation does not hide it.
func operationIn(running []model.Operation, id model.NetworkID) (found *operationView) {
	for _, op := range running {
		if op.Network.Key() == id.Key() && (found == nil || !op.OnlyReads()) {
			found = new(operationOf(op))
		}
	}
	return found
}

type operationViews struct {
	Operations []operationView `json:"operations"`
}

func (p *Portal) operationsOf(_ http.ResponseWriter, r *http.Request, n model.Network) (*operationViews, error) {
	ops, err := p.c.Store.Operations(r.Context(), n.ID, operationsMax)
	if err != nil {
		return nil, err
	}
	views := []operationView{}
	for _, op := range ops {
		views = append(views, operationOf(op))
	}
	return &operationViews{views}, nil
}

// Release is a release that a network can run.
type Release struct {
	Name    string    `json:"name"`
	AddedAt time.Time `json:"addedAt,omitzero"`
	Digest  string    `json:"digest,omitempty"` // SHA-256 of the binary, in hex
	Notes   string    `json:"notes,omitempty"`  // what changes
	Current bool      `json:"current"`          // for new networks
	Newer   bool      `json:"newer"`            // than the network's own
}

type releaseList struct {
	Releases []Release `json:"releases"`
}

// releases responds with the releases that a network can run.
func (p *Portal) releases(_ http.ResponseWriter, r *http.Request, n model.Network) (*releaseList, error) {
	all := []Release{}
	if p.c.Releases != nil {
		all = append(all, p.c.Releases(n)...)
	}
	return &releaseList{all}, nil
}

// measurements responds with the recorded metrics of a network.
func (p *Portal) measurements(_ http.ResponseWriter, r *http.Request, n model.Network) (*model.MetricRange, error) {
	if p.c.Measurements == nil {
		return nil, &problem{http.StatusNotFound, "NoMetrics", "The managed service does not record metrics."}
	}
	return p.c.Measurements(r.Context(), n, r.URL.Query())
}

type backupList struct {
	Backups []model.BackupRecord `json:"backups"`
	// FinalBackupDays is how long a deletion keeps a final backup, or 0 if it makes none.
	FinalBackupDays int `json:"finalBackupDays"`
}

func (p *Portal) backups(_ http.ResponseWriter, r *http.Request, n model.Network) (*backupList, error) {
	all := []model.BackupRecord{}
	if b := n.Status.LastBackup; b != nil {
		all = append(all, *b)
	}
	var err error
	if p.c.Backups != nil {
		if all, err = p.c.Backups(r.Context(), n); err != nil {
			return nil, err
		}
	}
	if all, err = p.c.ARM.ReadableBackups(r.Context(), sessionIn(r.Context()).who, all); err != nil {
		return nil, err
	}
	made, err := p.made(r.Context(), n.ID)
	if err != nil {
		return nil, err
	}
	if last := n.Status.LastBackup; last != nil && !last.VerifiedAt.IsZero() {
		made[last.Share] = *last // its operation may be too old
	}
	deleted, err := p.c.ARM.DeletedNetworks(r.Context())
	if err != nil {
		return nil, err
	}
	own := []model.BackupRecord{}
	for _, b := range all {
		isOfPredecessor := b.NetworkDeleted && b.Service != "" && n.Status.BlocksErasure(b, deleted)
		// By the network: another's name may begin with this one's.
		if strings.EqualFold(b.Network, n.ID.ResourceID()) || isOfPredecessor {
			if then, ok := made[b.Share]; ok && b.Damage == "" && b.Seqno == then.Seqno {
				b.View, b.VerifiedAt = then.View, then.VerifiedAt
			}
			if !strings.HasPrefix(b.Target, "store:") {
				b.Target = "" // may hold a token
			}
			own = append(own, b)
		}
	}
	return &backupList{own, p.c.ARM.FinalBackupDays()}, nil
}

// made returns the backups of a network as the operations that made them knew them, by their
// names: a store does not know the view, nor when a backup was verified.
func (p *Portal) made(ctx context.Context, id model.NetworkID) (map[string]model.BackupRecord, error) {
	ops, err := p.c.Store.Operations(ctx, id, -1) // all: the store keeps a bounded number
	if err != nil {
		return nil, err
	}
	by := map[string]model.BackupRecord{}
	for _, op := range ops {
		var result model.MessageResult
		if op.Kind == model.KindBackup && json.Unmarshal(op.Result, &result) == nil && result.Backup != nil {
			by[result.Backup.Share] = *result.Backup
		}
	}
	return by, nil
}

func (p *Portal) operation(_ http.ResponseWriter, r *http.Request) (*operationView, error) {
	op, err := p.c.Store.Operation(r.Context(), r.PathValue("id"))
	if missing(err) {
		return nil, &problem{http.StatusNotFound, "OperationNotFound", "No such operation. Old operations are deleted."}
	}
	if err != nil {
		return nil, err
	}
	if err := p.allowRead(r.Context(), actionRead, op.Network.ResourceID()); err != nil {
		return nil, err
	}
	return new(operationOf(op)), nil
}

type activity struct {
	Entries []model.AuditEntry `json:"entries"`
}

func (p *Portal) activity(_ http.ResponseWriter, r *http.Request) (*activity, error) {
	q := r.URL.Query()
	before, _ := strconv.ParseInt(q.Get("before"), 10, 64) // 0 is the newest
	scope := cmp.Or(q.Get("target"), "/")
	if err := p.allowRead(r.Context(), actionAudit, scope); err != nil {
		return nil, err
	}
	entries, err := p.c.Store.Audit(r.Context(), model.AuditFilter{Before: before, Target: q.Get("target"), Limit: activityMax})
	if err != nil {
		return nil, err
	}
	if entries == nil {
		entries = []model.AuditEntry{}
	}
	return &activity{entries}, nil
}

// resource sends the address of an ARM resource to its page.
func (p *Portal) resource(w http.ResponseWriter, r *http.Request) {
	parts := strings.Split(strings.Trim(strings.TrimPrefix(r.URL.Path, "/id"), "/"), "/")
	name := parts[len(parts)-1]
	if len(parts) != 8 || !strings.EqualFold(parts[6], "managedCCFs") {
		fail(w, errNoSuchPage)
		return
	}
	http.Redirect(w, r, "/portal/networks/"+name, http.StatusFound) //nolint:gosec // the prefix keeps it on this server
}

// arm hands a request to the ARM API in the name of the session's user.
func (p *Portal) arm(w http.ResponseWriter, r *http.Request) error {
	path := "/" + r.PathValue("path")
	if !strings.HasPrefix(strings.ToLower(path), "/subscriptions") && !strings.HasPrefix(strings.ToLower(path), "/providers/") {
		return errNoSuchPage
	}
	to := r.Clone(azure.As(r.Context(), sessionIn(r.Context()).who))
	to.URL.Path, to.URL.RawPath, to.RequestURI = path, "", ""
	to.Header.Del("Cookie")
	to.Header.Del("Authorization")
	to.Body = http.MaxBytesReader(w, r.Body, bodyMax)
	p.c.ARM.ServeHTTP(w, to)
	return nil
}
