package managedcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/contexts"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// NetworkFinder has the flags with which synod context names a managed network.
type NetworkFinder struct{ network networkName }

// FoundNetwork is what a server says about a network.
type FoundNetwork struct {
	Managed    *contexts.Managed
	URL        string
	Service    trusted.Identity
	Recovering bool
}

// NewNetworkFinder adds --network, and the flags that name its server.
func NewNetworkFinder(env *command.Env, c *cobra.Command) *NetworkFinder {
	n := newControl(env, c)
	f := &NetworkFinder{networkName{control: n}}
	c.Flags().StringVar(&f.network.name, "network", "", "`name` of a network of a managed service")
	n.addGroup(c)
	timeout := c.Flags().Lookup("timeout")
	timeout.Usage, timeout.DefValue, n.timeout = "time limit", command.DefaultTimeout.String(), command.DefaultTimeout
	return f
}

// Wanted reports whether the user has named a network.
func (f *NetworkFinder) Wanted() bool { return f.network.name != "" }

// Timeout returns the value of --timeout.
func (f *NetworkFinder) Timeout() time.Duration { return f.network.timeout }

// Find asks the server for the network.
func (f *NetworkFinder) Find(c *cobra.Command) (FoundNetwork, error) {
	net, err := f.network.get(c.Context())
	if err != nil {
		return FoundNetwork{}, err
	}
	props := &net.Properties
	if props.AppURI == "" || props.ServiceCertificate == "" {
		return FoundNetwork{}, hint.Add(fmt.Errorf("the network %s has no address or no certificate yet", f.network.name), "wait for it with synod network wait")
	}
	f.network.noteIdentity(f.network.name, props.AppURI, string(props.ServiceCertificate))
	found := FoundNetwork{Managed: f.network.managed(f.network.resourceID()), URL: props.AppURI}
	found.Recovering = props.Waiting != nil && props.Waiting.For != model.WaitingForSuccessions
	found.Service, err = trusted.Parse([]byte(props.ServiceCertificate))
	return found, err
}

func (n *networkName) get(ctx context.Context) (*networkResource, error) {
	ctx, cl, done, err := n.dial(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	net := &networkResource{}
	_, err = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: n.resourceID()}, net)
	return net, err
}

// managed describes the network with a resource ID for a context. The value of SYNOD_TOKEN is never saved.
func (n *control) managed(id string) *contexts.Managed {
	subscription, _, _ := strings.Cut(strings.TrimPrefix(id, "/subscriptions/"), "/")
	m := &contexts.Managed{Network: path.Base(id), Group: groupOf(id), Subscription: subscription, Server: n.url, ServerCA: n.ca, TokenFile: n.tokenFile}
	// A directory that was not needed may be that of another server, whose token later commands would send to this one.
	if n.needsData() && fileExists(n.data) {
		m.Data = n.data
	}
	return m
}

// takeFromContext names the context's network, unless the user has chosen another group or subscription.
func (n *networkName) takeFromContext(c *cobra.Command) {
	m := n.env.ContextNetwork()
	if m == nil || c.Flags().Changed("name") {
		return
	}
	differs := func(flag, variable, value string) bool {
		given := c.Flags().Changed(flag) || n.env.Getenv(variable) != ""
		return given && c.Flag(flag).Value.String() != value
	}
	if differs("resource-group", "SYNOD_GROUP", m.Group) || differs("subscription", "SYNOD_SUBSCRIPTION", m.Subscription) {
		return
	}
	n.name, n.group, n.subscription = m.Network, m.Group, m.Subscription
	command.Note(n.env, "the context names the network %s", m.Network)
}

// Reported is what a server reports about the state of a network.
type Reported struct {
	Name       string
	Conditions []model.Condition   // each has a severity
	LastBackup *model.BackupRecord // nil if there is none
	Reboot     *model.Reboot       // nil if the server does not say
}

// AskServer asks the server of a context about its network.
func AskServer(ctx context.Context, env *command.Env, c *contexts.Context) (*Reported, error) {
	m := c.Managed
	own := *env
	if m.HasToken() || cmp.Or(env.Getenv("SYNOD_SERVER"), m.Server) != m.Server {
		own.Getenv = func(name string) string {
			if name == "SYNOD_TOKEN" { // it may be that of another server
				return ""
			}
			return env.Getenv(name)
		}
	}
	n := networkName{name: m.Network, control: &control{
		env: &own, data: command.ServerVariables(env, c)["SYNOD_SERVER_DATA"], url: m.Server, ca: m.ServerCA, tokenFile: m.TokenFile,
		subscription: m.Subscription, group: m.Group,
	}}
	net, err := n.get(ctx)
	if err != nil {
		return nil, err
	}
	conditions := net.Properties.Conditions
	for i := range conditions {
		conditions[i].Severity = severityOf(conditions[i])
	}
	return &Reported{Name: net.Name, Conditions: conditions, LastBackup: net.Properties.LastBackup, Reboot: net.Properties.Reboot}, nil
}

// saveContext prefers the trust file, which follows recoveries.
func (u *networkUp) saveContext(ctx context.Context, props *networkProperties, member, serviceCert string) error {
	c := &contexts.Context{URL: props.AppURI, Policy: u.trustFile, Members: []string{member}, Managed: u.managed(u.path)}
	if c.Policy == "" {
		c.ServiceCert = serviceCert
	}
	if props.Kind == model.KindLedger {
		c.User = member
	}
	return u.saver.Save(ctx, c)
}
