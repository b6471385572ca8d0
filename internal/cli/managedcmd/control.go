package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// control is how a command reaches a managed service.
type control struct {
	env                      *command.Env
	cmd                      *cobra.Command // nil if no flags name the server
	data, url, ca, tokenFile string
	subscription, group      string
	timeout                  time.Duration
	timeoutGiven             func() bool
}

// defaultTimeout is the time limit without --timeout. It begins again whenever an operation advances.
const defaultTimeout = 10 * time.Minute

// limitKey is the key of the function that lets a default time limit begin again.
type limitKey struct{}

// defaultGroup is the default resource group.
const defaultGroup = "default"

const serverCAHelp = "CA certificate of the server, PEM, unless this machine trusts that CA (SYNOD_SERVER_CA)"

// newControl adds the flags that name a managed service.
func newControl(env *command.Env, c *cobra.Command) *control {
	f := c.Flags()
	n := &control{env: env, cmd: c, timeoutGiven: func() bool { return f.Changed("timeout") || f.Changed("timeout-seconds") }}
	f.StringVar(&n.data, "data", command.ServerData(env), "the server's data directory, with the CA certificate and token that are used by default (SYNOD_SERVER_DATA)")
	f.StringVar(&n.url, "server", env.Getenv("SYNOD_SERVER"), "address of the managed service (default: the server of --data) (SYNOD_SERVER)")
	f.StringVar(&n.ca, "server-ca", env.Getenv("SYNOD_SERVER_CA"), serverCAHelp)
	f.StringVar(&n.tokenFile, "token-file", "", "file with the token to sign in with, or the token itself in SYNOD_TOKEN")
	f.StringVar(&n.subscription, "subscription", cmp.Or(env.Getenv("SYNOD_SUBSCRIPTION"), model.DefaultSubscription), "subscription (SYNOD_SUBSCRIPTION)")
	f.DurationVar(&n.timeout, "timeout", defaultTimeout, "time limit, by default without progress; the operation itself continues")
	return n
}

// newTokenlessControl is newControl for a command that sends no token.
func newTokenlessControl(env *command.Env, c *cobra.Command) *control {
	n := newControl(env, c)
	for _, unused := range []string{"token-file", "subscription"} {
		c.Flags().Lookup(unused).Hidden = true
	}
	return n
}

// newNetworkControl adds the flags that name one network, too. Its name is
// also taken as an argument.
func newNetworkControl(env *command.Env, c *cobra.Command) (*control, *networkName) {
	n := newControl(env, c)
	name := &networkName{control: n}
	n.addGroup(c)
	c.Flags().StringVarP(&name.name, "name", "n", "", "name of the network; can also be an argument")
	c.Flags().StringVar(&name.id, "ids", "", "resource ID; replaces name, group and subscription")
	return n, name
}

func (n *control) addGroup(c *cobra.Command) {
	c.Flags().StringVarP(&n.group, "resource-group", "g", cmp.Or(n.env.Getenv("SYNOD_GROUP"), defaultGroup), "resource group (SYNOD_GROUP)")
}

// dial makes a client; cancel bounds everything done with it.
func (n *control) dial(ctx context.Context) (context.Context, *armclient.Client, func(), error) {
	c, err := n.connect(withToken)
	if err != nil {
		return nil, nil, nil, err
	}
	ctx, cancel := n.limit(ctx)
	return ctx, c, func() { cancel(); c.Close() }, nil
}

// limit returns a context that ends with the command's time limit.
func (n *control) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if n.timeout == 0 || n.timeoutGiven() {
		return ctxtime.WithTimeout(ctx, n.timeout)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(n.timeout, func() { cancel(context.DeadlineExceeded) })
	return context.WithValue(ctx, limitKey{}, func() { timer.Reset(n.timeout) }), func() { timer.Stop(); cancel(nil) }
}

// advanced lets the time limit begin again, unless the user has set it.
func advanced(ctx context.Context) {
	if again, ok := ctx.Value(limitKey{}).(func()); ok {
		again()
	}
}

// networkName says which network is meant.
type networkName struct {
	*control
	name, id string
}

// path returns the network's path, from its name among the arguments or the
// flags.
func (n *networkName) path(c *cobra.Command, args []string) (string, error) {
	if n.id != "" {
		if !strings.HasPrefix(n.id, "/subscriptions/") {
			return "", command.Usagef(c, "--ids: a resource ID begins with /subscriptions/")
		}
		return n.id, nil
	}
	if len(args) > 0 {
		n.name = args[0]
	} else {
		n.takeFromContext(c)
	}
	if n.name == "" {
		return "", command.Usagef(c, "pass the name of a network")
	}
	return n.resourceID(), nil
}

func (n *networkName) resourceID() string {
	return n.groupPath() + "/providers/Microsoft.ConfidentialLedger/managedCCFs/" + url.PathEscape(n.name)
}

// dialAt is path and dial in one.
func (n *networkName) dialAt(c *cobra.Command, args []string) (context.Context, *armclient.Client, string, func(), error) {
	path, err := n.path(c, args)
	if err != nil {
		return nil, nil, "", nil, err
	}
	ctx, cl, done, err := n.dial(c.Context())
	return ctx, cl, path, done, err
}

// calling makes the run function of a command that begins by dialling.
func (n *control) calling(run func(ctx context.Context, cl *armclient.Client, argv []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, argv []string) error {
		ctx, cl, done, err := n.dial(c.Context())
		if err != nil {
			return err
		}
		defer done()
		return run(ctx, cl, argv)
	}
}

// callingAt is calling for a command about one network.
func (n *networkName) callingAt(run func(ctx context.Context, cl *armclient.Client, path string, argv []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, argv []string) error {
		ctx, cl, path, done, err := n.dialAt(c, argv)
		if err != nil {
			return err
		}
		defer done()
		return run(ctx, cl, path, argv)
	}
}

func (n *control) subscriptionPath() string {
	return "/subscriptions/" + url.PathEscape(n.subscription)
}

func (n *control) groupPath() string {
	return n.subscriptionPath() + "/resourceGroups/" + url.PathEscape(n.group)
}

// networkResource is a network in the files that users write, and in -o json. It has fewer keys than
// api.Network, and leaves out empty ones.
type networkResource struct {
	ID         string            `json:"id,omitempty"`
	Name       string            `json:"name,omitempty"`
	Type       string            `json:"type,omitempty"`
	Location   string            `json:"location,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
	Properties networkProperties `json:"properties"`
}

type networkProperties struct {
	AppName           string           `json:"appName,omitempty"`
	AppURI            string           `json:"appUri,omitempty"`
	IdentityURI       string           `json:"identityServiceUri,omitempty"`
	ProvisioningState string           `json:"provisioningState,omitempty"`
	RunningState      string           `json:"runningState,omitempty"`
	NodeCount         int              `json:"nodeCount,omitempty"`
	Readers           *int             `json:"readers,omitempty"`
	ReadersURI        string           `json:"readersUri,omitempty"`
	Members           []memberResource `json:"memberIdentityCertificates,omitempty"`
	DeploymentType    *deploymentType  `json:"deploymentType,omitempty"`
	EnclavePlatform   string           `json:"enclavePlatform,omitempty"`
	Zones             []string         `json:"zones,omitempty"`
	Release           string           `json:"release,omitempty"`
	Constitution      string           `json:"constitution,omitempty"`
	api.Settings
	AllowOperatorShare bool                `json:"allowOperatorShare,omitempty"` // only in a request
	Conditions         []model.Condition   `json:"conditions,omitempty"`
	Nodes              []model.NodeStatus  `json:"nodes,omitempty"`
	Reboot             *model.Reboot       `json:"reboot,omitempty"`
	Waiting            *model.Waiting      `json:"waiting,omitempty"`
	LastBackup         *model.BackupRecord `json:"lastBackup,omitempty"`
	FinalBackupDays    int                 `json:"finalBackupDays,omitempty"`
	ConstitutionDigest string              `json:"constitutionDigest,omitempty"`
	ServiceCertificate serviceCertificate  `json:"serviceCertificate,omitempty"`
}

// dial connects to the network's nodes. Only the server vouches for the certificate that it pins.
func (p *networkProperties) dial(options ...client.Option) (*client.Client, error) {
	return client.Dial(p.AppURI, append(options, client.WithServiceCertificate([]byte(p.ServiceCertificate)))...)
}

type deploymentType struct {
	LanguageRuntime string `json:"languageRuntime,omitempty"`
	AppSourceURI    string `json:"appSourceUri,omitempty"`
}

type memberResource struct {
	Certificate   string `json:"certificate"`
	EncryptionKey string `json:"encryptionkey,omitempty"`
	Tags          any    `json:"tags,omitempty"`
}

// condition returns the condition of a type, or an unknown one.
func (p *networkProperties) condition(kind string) model.Condition {
	for _, c := range p.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return model.Condition{Type: kind, Status: "Unknown"}
}

// state is a network's state in a word or two.
func (p *networkProperties) state() string {
	switch {
	case p.ProvisioningState != "" && p.ProvisioningState != model.StateSucceeded:
		return p.ProvisioningState
	case p.RunningState != "":
		return p.RunningState
	}
	return p.condition(model.ConditionAvailable).Status
}

// waitsFor says for whom a recovery waits, or returns "".
func (p *networkProperties) waitsFor() string {
	switch {
	case p.Waiting.ForPeople():
		return "waiting for members" + command.Prefixed(": ", p.Waiting.Names())
	case p.Waiting.ForKeepers():
		return "waiting for keepers"
	}
	return ""
}

// healthyReaders counts the healthy read replicas, and those that the network should have.
func (p *networkProperties) healthyReaders() (healthy, wanted int) {
	for _, node := range p.Nodes {
		if node.Health == model.HealthOk && node.Role == model.RoleReader {
			healthy++
		}
	}
	return healthy, api.Value(p.Readers)
}

// healthyNodes counts the healthy nodes, without read replicas.
func (p *networkProperties) healthyNodes() (n int) {
	for _, node := range p.Nodes {
		if node.Health == model.HealthOk && !node.Reader {
			n++
		}
	}
	return n
}

// operate makes a change that continues after the response, waits for its end and
// prints each step on standard error. It returns the operation, nil if there is
// none or it is not to be waited for.
func (n *control) operate(ctx context.Context, c *armclient.Client, call armclient.Call, noWait bool, out any) (*armclient.Operation, error) {
	a, err := c.Do(ctx, call, out)
	if err != nil {
		return nil, err
	}
	return n.follow(ctx, c, a, noWait)
}

// follow is the part of operate after the response.
func (n *control) follow(ctx context.Context, c *armclient.Client, a *armclient.Response, noWait bool) (*armclient.Operation, error) {
	if a.Operation == "" {
		return nil, nil
	}
	if noWait {
		fmt.Fprintf(n.env.Stderr, "continues as operation %s\n", operationName(a.Operation))
		return nil, nil
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	printSteps := stepPrinter(ctx, n.env)
	op, err := c.Wait(ctx, a.Operation, func(op *armclient.Operation) {
		printSteps(op)
		if waitsAtFoundDisks(op) {
			stop(errFoundDisks)
		}
	})
	if err != nil && errors.Is(context.Cause(ctx), errFoundDisks) {
		return nil, errFoundDisks
	}
	if err != nil {
		return nil, operationError(err, op, a.Operation)
	}
	return op, nil
}

// message is operate for work whose result is a message, which it prints.
func (n *control) message(ctx context.Context, c *armclient.Client, call armclient.Call, noWait bool, p *command.Printer) error {
	op, err := n.operate(ctx, c, call, noWait, nil)
	if err != nil || op == nil {
		return err
	}
	var made model.MessageResult
	if err := op.Result(&made); err != nil {
		return err
	}
	return p.Line(made, "%s", made.Message)
}

// write is operate for a PUT or PATCH of a resource, which it reads again at
// the end.
func (n *control) write(ctx context.Context, c *armclient.Client, call armclient.Call, noWait bool, out *networkResource) error {
	op, err := n.operate(ctx, c, call, noWait, out)
	if err != nil || op == nil {
		return err
	}
	*out = networkResource{}
	_, err = c.Do(ctx, armclient.Call{Method: http.MethodGet, Path: call.Path}, out)
	return err
}

// operationName is the name of an operation, from its status address.
func operationName(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return operationID(u.Path[strings.LastIndex(u.Path, "/")+1:])
}

func operationError(err error, op *armclient.Operation, address string) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return hint.Add(err, "the operation continues; follow it with: synod operation show "+hint.Quote(operationName(address)))
	}
	if op != nil {
		for _, s := range op.Steps {
			if s.Status == model.OperationFailed && stepInWords(s) != "" {
				return fmt.Errorf("%s: %w", stepInWords(s), err)
			}
		}
	}
	return err
}

// queryOf makes the query of a path.
func queryOf(pairs ...string) string {
	q := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Set(pairs[i], pairs[i+1])
		}
	}
	if len(q) == 0 {
		return ""
	}
	return "?" + q.Encode()
}
