package managedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/base/reboot"
	"synod/internal/cli/activate"
	"synod/internal/cli/command"
	"synod/internal/consortium/charter"
	"synod/internal/crypto/identity"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/member/activation"
	"synod/internal/member/changes"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/store/keyfile"
	"synod/internal/store/wholefile"
)

func newNetworkUp(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "up [NAME]",
		Short: "Create a network for development, with a member of your own, and open it",
		Long: `Makes a member's keys in the directory NAME, creates a network with that member,
compares the network with its charter, activates the member, and waits until the
network is open. The service's certificate, the charter and a trust file are
written to the same directory. Run the command again to resume after a failure.
An existing network keeps its tags, and each setting that you do not pass.
If a recovery waits for votes or shares, the command replaces no file, and tells
you how to approve the recovery. After a recovery, the command takes the new key
only if the trust file accepts that key. If the directory has the certificate of
a network that is gone, the command founds no new one in its place.

With --kind ledger, the member is also the ledger's administrator.

Without --after-reboot, the network stays down after a reboot of this machine
until you approve its recovery. With sealed-resume, the network comes back by
itself, but anyone who has the server's directory can read the data, or bring
back an older copy. With keepers, the command prints how to set up your keeper.`,
		Example: "  synod network up dev\n  synod network up audit --kind ledger --after-reboot keepers",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	nodes := c.Flags().Int("node-count", 1, "number of nodes: 1, 3, 5, 7 or 9")
	app := c.Flags().String("app-type", model.AppSample, appTypeHelp)
	kind := newKindFlags(c)
	var afterReboot reboot.Choice
	c.Flags().Var(&afterReboot, "after-reboot", reboot.FlagHelp)
	founder := newFounder(n, c)
	saver := command.NewContextSaver(env, c)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		if len(argv) == 0 && name.name == "" {
			argv = []string{"dev"}
		}
		path, err := name.path(cmd, argv)
		if err != nil {
			return err
		}
		err = azure.CheckName(filepath.Base(path)) // before the keys' directory is made
		if err != nil {
			return command.Usagef(cmd, "%s", err)
		}
		if dir := filepath.Base(path); !filepath.IsLocal(dir) {
			return command.Usagef(cmd, "%q: this system does not allow a directory of that name, which the keys need", dir)
		}
		props := networkProperties{NodeCount: *nodes}
		props.AfterReboot = afterReboot
		if err := kind.apply(cmd, &props); err != nil {
			return err
		}
		if props.Kind == "" {
			warnOfUnknownApp(cmd, *app)
			props.DeploymentType = &deploymentType{LanguageRuntime: "JS", AppSourceURI: *app}
		} else if cmd.Flags().Changed("app-type") {
			return command.Usagef(cmd, "--kind and --app-type exclude each other")
		}
		err = saver.Check(cmd.Context())
		if err != nil {
			return err
		}
		up := &networkUp{founder: founder, saver: saver, path: path, dir: filepath.Base(path), passed: cmd.Flags().Changed}
		return up.run(cmd.Context(), p, props)
	}
	return c
}

// networkUp is one run of the command.
type networkUp struct {
	*founder
	saver      *command.ContextSaver
	path, dir  string
	passed     func(flag string) bool
	trustFile  string            // "" until it is written
	onHardware bool              // the check of the charter has proven it
	activated  *activation.Saved // the charter of an earlier run, if the server now shows another key
}

// upWait bounds the wait for a network to open after its member is active.
const upWait = time.Minute

func (u *networkUp) run(ctx context.Context, p *command.Printer, props networkProperties) error {
	member := filepath.Join(u.dir, "member0")
	if err := u.keys(member); err != nil {
		return err
	}
	certFile, _ := keyfile.Names(member)
	m, err := readMember(map[string]any{"certificate": certFile, "encryption-key": member + "_enc_pubk.pem", "identifier": "member0"})
	if err != nil {
		return err
	}
	_, err = u.env.Keys().Signer(member) // without its passphrase, the network could not be opened
	if err != nil {
		return err
	}
	ctx, cl, done, err := u.dial(ctx)
	if err != nil {
		return err
	}
	defer done()
	if err := u.ensureGroup(ctx, cl, defaultLocation); err != nil {
		return err
	}
	serviceCert := filepath.Join(u.dir, "service_cert.pem")
	props.Members = []memberResource{m}
	wanted := networkResource{Location: defaultLocation, Properties: props}
	body, err := u.requestFor(ctx, cl, wanted, member, serviceCert)
	if err != nil {
		return err
	}
	var net networkResource
	if err := u.create(ctx, cl, u.path, wanted, body, false, &net); err != nil {
		return u.failed(err)
	}
	if err := u.open(ctx, cl, &net, member, serviceCert); err != nil {
		return u.failed(err)
	}
	err = u.saveContext(ctx, &net.Properties, member, serviceCert)
	if err != nil {
		return err
	}
	return u.printResult(p, &net, member, serviceCert)
}

// printResult says where the open network is, and what to do next.
func (u *networkUp) printResult(p *command.Printer, net *networkResource, member, serviceCert string) error {
	result := struct {
		Name        string `json:"name"`
		URL         string `json:"url"`
		ServiceCert string `json:"service_cert"`
		Member      string `json:"member"`
		TrustFile   string `json:"trust_file,omitempty"`
		AfterReboot string `json:"after_reboot"`
		KeeperSetup string `json:"keeper_setup,omitempty"`
		KeeperRun   string `json:"keeper_run,omitempty"`
	}{
		Name: net.Name, URL: net.Properties.AppURI, ServiceCert: serviceCert, Member: member, TrustFile: u.trustFile,
		AfterReboot: net.Properties.AfterReboot.Words().Name,
	}
	// Scripts evaluate the line with export, so its paths must stay as they are, and the server's text must begin no line.
	p.Out = p.Raw()
	name := hint.Quote(printable.OneLine(result.Name)) // a valid name gets no quotes
	url := printable.OneLine(result.URL)
	choice := explainChoice(net.Properties)
	if net.Properties.AfterReboot == reboot.Keepers {
		result.KeeperSetup, result.KeeperRun = u.keeperCommands(url, member, serviceCert)
		choice += fmt.Sprintf("Until your keeper runs, you must approve the recovery after a reboot. Set the keeper up, and keep it running:\n  %s\n  %s\n", result.KeeperSetup, result.KeeperRun)
	}
	next := fmt.Sprintf("To call it:\n  curl --cacert %s %s", hint.Quote(serviceCert), hint.Quote(url+"/node/network"))
	isLedger := net.Properties.Kind == model.KindLedger
	if isLedger && u.saver.Wanted() {
		next = "To append an entry:\n  synod entry append hello"
	} else if isLedger {
		here, err := os.Getwd()
		if err != nil {
			return err
		}
		trust := "SYNOD_SERVICE_CERT=" + hint.Quote(filepath.Join(here, serviceCert))
		if net.Properties.AfterReboot == reboot.Keepers && u.trustFile != "" {
			// After a recovery by keepers, nobody replaces the saved certificate. Only the trust file
			// follows the new key, and a pin that is left in the shell would prevent that.
			trust = "SYNOD_SERVICE_CERT= SYNOD_POLICY=" + hint.Quote(filepath.Join(here, u.trustFile))
		}
		next = fmt.Sprintf("To append an entry:\n  export SYNOD_URL=%s %s SYNOD_USER=%s\n  synod entry append hello",
			hint.Quote(url), trust, hint.Quote(filepath.Join(here, member)))
	}
	return p.Line(result, "%s is open at %s\n  service certificate %s, member %s\n%s%s", name, url, serviceCert, member, choice, next)
}

func (u *networkUp) trustFileName() string { return filepath.Join(u.dir, "trust.json") }

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// keys makes the member's keys unless they are there.
func (u *networkUp) keys(member string) error {
	certFile, _ := keyfile.Names(member)
	if fileExists(certFile) {
		return nil
	}
	if err := wholefile.MkdirAll(u.dir, 0o755); err != nil { // others may read the public files; each key has its own mode
		return err
	}
	_, err := keyfile.Write(u.dir, filepath.Base(member), identity.Secp384r1, true)
	return err
}

// check writes the charter beside the member's keys, and compares the service with it.
func (u *networkUp) check(ctx context.Context, c *client.Client, net *networkResource, own charter.Own) (*activation.Checked, error) {
	want := activate.Expected{Members: []charter.Own{own}, Policy: u.policy}
	file := filepath.Join(u.dir, "charter.json")
	text := u.charter
	if u.saved == nil {
		want.Charter = text
	} else {
		text = u.saved.Charter
	}
	// Only a run that has activated the member writes a trust file. Its charter stays, whatever the flags are now.
	isKept := fileExists(file) && fileExists(u.trustFileName())
	if text != nil && !isKept {
		err := command.WriteFile(file, text)
		if err != nil {
			return nil, err
		}
	}
	in := charter.Input{Members: want.Members, Charter: text, Policy: u.policy, Roots: u.env.Roots}
	want.AcceptChanges = u.changesSinceEarlierRun(ctx, c, in)
	return activate.Check(ctx, u.env, c, net.Properties.AppURI, want)
}

// open checks the service, saves its certificate, activates the member, and waits until the service is open.
func (u *networkUp) open(ctx context.Context, cl *armclient.Client, net *networkResource, member, serviceCert string) error {
	signer, err := u.env.Keys().Signer(member)
	if err != nil {
		return err
	}
	c, err := net.Properties.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	if err := u.refuseRecoveringNode(ctx, c, net, member, serviceCert); err != nil {
		return err
	}
	err = u.refuseUnsignedKey(ctx, c, net.Name, serviceCert)
	if err != nil {
		return err
	}
	m := client.NewMember(c, signer)
	checked, err := u.check(ctx, c, net, activate.Own(u.env, member, m.ID()))
	if err != nil {
		return err
	}
	if err := command.Save(u.env.Stderr, serviceCert, []byte(net.Properties.ServiceCertificate)); err != nil {
		return err
	}
	tx, err := m.ActivateUnchecked(ctx)
	if err != nil {
		return fmt.Errorf("activate the member: %w", err)
	}
	if err := c.WaitCommitted(ctx, tx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, upWait)
	defer cancel()
	for net.Properties.condition(model.ConditionAvailable).Status != "True" {
		if ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return errors.New("the network has not opened: " + net.Properties.condition(model.ConditionWaitingForMembers).Message)
		}
		*net = networkResource{}
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: u.path}, net); err != nil {
			return err
		}
	}
	err = u.writeTrustFile(ctx, c)
	if err != nil && ctx.Err() != nil {
		return err
	}
	if err != nil { // the network works without one
		command.Warn(u.env, "no trust file was written: %s", err)
	}
	activate.Finish(ctx, u.env, c, checked)
	u.onHardware = checked.Hardware
	if err := u.settleChoice(ctx, c, &net.Properties); err != nil {
		return err
	}
	if err := changes.Refresh(ctx, u.env.State(), c); err != nil {
		command.Warn(u.env, "%s", state.NotSaved(err))
	}
	return nil
}

// writeTrustFile writes the file with which clients follow the network through recoveries. It replaces none.
func (u *networkUp) writeTrustFile(ctx context.Context, c *client.Client) error {
	name := u.trustFileName()
	base := u.policy
	if fileExists(name) {
		earlier, err := command.ReadPolicy(u.env, name)
		if err != nil {
			return err
		}
		base = earlier
	}
	file, err := records.TrustFile(ctx, c, base)
	if err != nil {
		return err
	}
	text, err := file.Policy.Encode()
	if err != nil {
		return err
	}
	if base == u.policy { // otherwise the file is still good
		err = command.Save(u.env.Stderr, name, text)
	}
	if err == nil {
		u.trustFile = name
	}
	return err
}
