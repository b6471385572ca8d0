package azure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
	"synod/internal/member/seats"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// attachedURLsMax bounds the addresses of an attachment.
const attachedURLsMax = 16

// forAttached has the routes of one network that work if it is attached. All others are refused, also new ones.
var forAttached = []string{
	"GET ", "HEAD ", "PATCH ", "DELETE ", "POST /attach", "POST /backup",
	"GET /operations", "GET /incidents", "GET /metrics", "GET /metrics/history", "GET /audit",
	"GET /invitations", "POST /invitations", "DELETE /invitations/{invitation}",
}

func (s *Server) refuseForAttached(c *call) error {
	isOfNetwork := c.params["group"] != "" && c.params["name"] != ""
	if !isOfNetwork || slices.Contains(forAttached, c.route.method+" "+strings.TrimPrefix(c.route.path, networkPath)) {
		return nil
	}
	n, err := s.Store.Network(c.r.Context(), c.id())
	switch {
	case errors.Is(err, model.ErrNotFound):
		return nil
	case err != nil:
		return err
	case n.IsAttached():
		return notForAttached(n)
	}
	return nil
}

func notForAttached(n model.Network) error {
	return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "",
		"The network %q is attached: its hosts run the nodes, and this server only reads it. Members change the nodes with synod seat add and synod seat remove, "+
			"renew with synod identity renew, and recover with synod recovery approve. Hosts upgrade and restore: see docs/operate/seats.md.", n.ID.Name)
}

// checkAttachedChange lets a request change only what the server itself does for an attached network.
func checkAttachedChange(before model.Desired, n model.Network) error {
	if !n.IsAttached() {
		return nil
	}
	before.Backup, before.DeleteProtection = n.Desired.Backup, n.Desired.DeleteProtection
	if !reflect.DeepEqual(before, n.Desired) {
		return notForAttached(n)
	}
	return checkHasFiles(n.Desired)
}

func checkHasFiles(d model.Desired) error {
	if d.Attached.FilesURL == "" && d.Backup.IsAutomatic() {
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "filesUrl",
			"A backup schedule needs the network's ledger files. Attach the network with --files-url, or end the schedule.")
	}
	return nil
}

// attach makes a network for a service that others run, or gives such a network other addresses and another trust file.
// After a rollback or a fork, that accepts the service's present history.
func (s *Server) attach(c *call) (*api.Network, error) {
	ctx := c.r.Context()
	// The server connects to the given addresses, so a role on a part of it is not enough.
	err := s.Allow(ctx, c.principal, model.Grant, c.route.action, "/")
	if err != nil {
		return nil, err
	}
	if s.ProveAttachment == nil {
		return nil, errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The Kubernetes operator attaches to no service. Run synod server for that.")
	}
	var in model.Attachment
	err = c.decode(&in)
	if err != nil {
		return nil, err
	}
	err = checkAttachment(&in)
	if err != nil {
		return nil, err
	}
	n, cond, err := s.networkToAttach(c, in)
	if err != nil {
		return nil, err
	}
	proven, err := s.ProveAttachment(ctx, in)
	if err != nil {
		return nil, errorf(http.StatusConflict, model.CodeOperationNotAllowed, "urls", "Nothing was attached: %.2000s.", err)
	}
	err = s.checkIsOwnService(ctx, n, proven)
	if err != nil {
		return nil, err
	}
	n.Status.ServiceCertificate = proven.ServiceCertificate // the store takes the status only of a new network
	stored, err := s.Store.PutDesired(ctx, n, cond, nil)
	if err == nil && cond.NoneMatch {
		err = s.endEarlierRoles(context.WithoutCancel(ctx), c.principal, stored.ID)
	}
	if err != nil {
		return nil, err
	}
	return new(s.output(c, stored)), nil
}

func checkAttachment(a *model.Attachment) error {
	var f api.Faults
	normalize := func(url *string, target string) {
		*url = strings.TrimSuffix(*url, "/")
		if *url == "" || seats.URLOf(model.AddressOf(*url)) != *url {
			f.Add(target, "Invalid address: %.100q. Use https://HOST:PORT.", *url)
		}
	}
	if len(a.URLs) == 0 || len(a.URLs) > attachedURLsMax {
		f.Add("urls", "Name the addresses of 1 to %d nodes.", attachedURLsMax)
		a.URLs = nil
	}
	for i := range a.URLs {
		normalize(&a.URLs[i], "urls")
	}
	if a.FilesURL != "" {
		normalize(&a.FilesURL, "filesUrl")
	}
	policy, err := evidence.ParsePolicy([]byte(a.TrustFile))
	if err != nil || policy.Consortium == nil {
		f.Add("trustFile", "This is no trust file. Send the file that synod seat found or synod trust write has written.")
	}
	return f.Err()
}

// networkToAttach returns the network of the path with an attachment, and the condition for storing it.
func (s *Server) networkToAttach(c *call, a model.Attachment) (n model.Network, cond model.Precondition, err error) {
	id := c.id()
	g, err := s.groupForNetwork(c, id)
	if err != nil {
		return n, cond, err
	}
	n, err = s.Store.Network(c.r.Context(), id)
	cond.Match = n.ETag
	switch {
	case errors.Is(err, model.ErrNotFound) && g.Deleting:
		return n, cond, errorf(http.StatusConflict, model.CodeGroupBeingDeleted, "", "The resource group %q is being deleted.", g.Name)
	case errors.Is(err, model.ErrNotFound):
		cond = model.Precondition{NoneMatch: true, NetworksMax: s.NetworksMax}
		n = s.newAttached(id, g)
	case err != nil:
		return n, cond, err
	case !n.IsAttached() || n.Desired.Deleted:
		return n, cond, errorf(http.StatusConflict, model.CodeAlreadyExists, "", "The network %q already exists. Choose another name.", n.ID.Name)
	}
	if n.HasLostHistory() && !n.AcceptsLoss() {
		err = checkNewTrustFile(n, a)
		if err != nil {
			return n, cond, err
		}
		n.Desired.LossAcceptedAt = s.Now().UTC()
	}
	hadFiles := n.IsAttached() && n.Desired.Attached.FilesURL != ""
	if a.FilesURL != "" && !hadFiles {
		n.Desired.Backup.Every = s.BackupPolicy.Every
		n.Desired.Backup.Keep = cmp.Or(n.Desired.Backup.Keep, s.BackupPolicy.Keep)
	}
	n.Desired.Attached, n.ModifiedBy = &a, c.principal.Name
	return n, cond, checkHasFiles(n.Desired)
}

// checkNewTrustFile lets only a newly written file accept a loss. The network's own file may allow the shorter history too.
func checkNewTrustFile(n model.Network, a model.Attachment) error {
	old, oldErr := evidence.ParsePolicy([]byte(n.Desired.Attached.TrustFile))
	next, nextErr := evidence.ParsePolicy([]byte(a.TrustFile))
	err := errors.Join(oldErr, nextErr)
	if err != nil {
		return err
	}
	isKnown := func(m succession.Member) bool {
		return slices.ContainsFunc(old.Consortium.Members, func(known succession.Member) bool { return known.Key == m.Key })
	}
	switch {
	case next.Consortium.Floor.Root == old.Consortium.Floor.Root:
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "trustFile",
			"The network %q has lost transactions, and this trust file is from before that. If the members accept the loss, write a new one with synod trust write.", n.ID.Name)
	case !slices.ContainsFunc(next.Consortium.Members, isKnown):
		return errorf(http.StatusConflict, model.CodeOperationNotAllowed, "trustFile",
			"This trust file has no member of the network %q. If it is of another service, choose another name.", n.ID.Name)
	}
	return nil
}

// newAttached returns a network that still lacks its attachment.
func (s *Server) newAttached(id model.NetworkID, g model.Group) model.Network {
	id.Group = g.Name
	n := model.Network{ID: id, Location: g.Location, Desired: s.newDesired()}
	n.Desired.Backup = model.BackupPolicy{}
	n.Status = model.Status{ProvisioningState: model.StateSucceeded, MadeAt: s.Now().UTC()}
	return n
}

// checkIsOwnService refuses a service that another network has, and one that does not continue this network's.
func (s *Server) checkIsOwnService(ctx context.Context, n model.Network, proven client.State) error {
	all, err := s.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	key := model.ServiceKey(proven.ServiceCertificate)
	refusal := ""
	for _, other := range all {
		if other.ID.Key() != n.ID.Key() && other.Status.HasHad(key) {
			refusal = fmt.Sprintf("This server already has the service, as the network %q.", other.ID.Name)
		}
	}
	switch {
	case n.AcceptsLoss() && !namesKey(n.Desired.Attached, key):
		refusal = "The trust file is from before the service's last recovery, so it accepts no loss. Write a new one with synod trust write."
	case !n.AcceptsLoss() && n.EverServed() && !n.Status.HasHad(key):
		refusal = fmt.Sprintf("The service has a key that the network %q has not had. If members have restored the service, repeat this when the network's health "+
			"reports HistoryLost. If it never does, delete the network, attach it again, and repeat its backup schedule and its subscriptions.", n.ID.Name)
	}
	if refusal != "" {
		return errorf(http.StatusConflict, model.CodeAlreadyExists, "urls", "%s", refusal)
	}
	return nil
}

func namesKey(a *model.Attachment, key string) bool {
	policy, err := evidence.ParsePolicy([]byte(a.TrustFile))
	return err == nil && model.ServiceKey(policy.Consortium.ServiceCertificate) == key
}
