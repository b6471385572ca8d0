package contextcmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/contexts"
	"synod/internal/cli/managedcmd"
	"synod/internal/crypto/trusted"
	"synod/internal/member/pemfile"
)

const createHelp = `Saves the address of a service, how you recognise it, and where your keys are.
The new context becomes the current one. It holds paths, and no secrets.

Name the service with --url and one of these:
  --policy        a trust file, which accepts the recoveries that members sign
  --service-cert  its certificate, which synod recovery approve replaces
  --fingerprint   its fingerprint, from a member; the certificate is fetched

With --network, the managed server supplies the address. Unless you pass one of
the three flags, the server also supplies the certificate, which is not verified.
Without any of these flags, the command saves SYNOD_URL, SYNOD_POLICY and
SYNOD_SERVICE_CERT.

With one --as, commands sign as that member. With several, each command chooses
by the last part of a key's path, as in --as alice.`

// editor has the flags of create and update.
type editor struct {
	env         *command.Env
	cmd         *cobra.Command
	network     *managedcmd.NetworkFinder
	given       contexts.Context
	fingerprint string

	fetched []byte // the certificate to save with the context, or nil
}

func newEditor(env *command.Env, c *cobra.Command) *editor {
	e := &editor{env: env, cmd: c, network: managedcmd.NewNetworkFinder(env, c)}
	f := c.Flags()
	f.StringVar(&e.given.URL, "url", "", "address of a node")
	f.StringVar(&e.given.Policy, "policy", "", "the service's trust `file`")
	f.StringVar(&e.given.ServiceCert, "service-cert", "", command.CertUsage)
	f.StringVar(&e.fingerprint, "fingerprint", "", "fetch the service's certificate, which must have this fingerprint")
	f.StringArrayVar(&e.given.Members, "as", nil, "your key as a member, as other commands take it; may be repeated")
	f.StringVar(&e.given.User, "user", "", "your key as a user, for synod entry, synod proxy and synod receipt get")
	return e
}

func newCreate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "create NAME", Short: "Create a context, and make it the current one", Long: createHelp,
		Example: `  synod context create bank --url https://127.0.0.1:8000 --policy trust.json --as keys/member0
  synod context create dev --network dev --as alice --as bob --user dana`,
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p, e := command.NewPrinter(env, c), newEditor(env, c)
	noSwitch := c.Flags().Bool("no-switch", false, "leave the current context as it is")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		err := contexts.CheckName(a[0])
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		made := e.fromVariables(a[0])
		err = contexts.Open(env.State()).Change(cmd.Context(), func(f *contexts.File) error {
			if f.Find(made.Name) != nil {
				return hint.Add(fmt.Errorf("the context %s exists already", made.Name), "change it with synod context update, or run: synod context remove "+made.Name)
			}
			if !*noSwitch {
				f.Current = made.Name
			}
			return e.save(f, made)
		})
		if err != nil {
			return err
		}
		if !*noSwitch {
			command.Note(env, "the current context is now %s", made.Name)
			command.NoteKeys(env, made)
		}
		return p.Line(shown{made, !*noSwitch}, "%s", describe(made))
	}
	return c
}

// fromVariables ignores them if a flag names the service, because they may be left from another one.
func (e *editor) fromVariables(name string) *contexts.Context {
	if e.network.Wanted() || e.given.URL != "" {
		return &contexts.Context{Name: name}
	}
	getenv := e.env.Getenv
	return &contexts.Context{Name: name, URL: getenv("SYNOD_URL"), Policy: getenv("SYNOD_POLICY"), ServiceCert: getenv("SYNOD_SERVICE_CERT")}
}

func newUpdate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "update NAME", Short: "Change a context",
		Long: `Changes what you pass, and keeps the rest. --policy, --service-cert and
--fingerprint replace all that the context has trusted. --as replaces all members'
keys. An empty --as or --user removes the keys.`,
		Example: "  synod context update bank --policy trust.json", Args: command.Args(cobra.ExactArgs(1)),
	}
	p, e := command.NewPrinter(env, c), newEditor(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		var result shown
		err := contexts.Open(env.State()).Change(cmd.Context(), func(f *contexts.File) error {
			found, err := f.Get(a[0])
			if err != nil {
				return err
			}
			found.SavedBy = "" // it is now the user's own, which --save-context must not replace
			result = shown{found, found.Name == inUse(env, f)}
			return e.save(f, found)
		})
		if err != nil {
			return err
		}
		return p.Line(result, "%s", describe(result.Context))
	}
	return c
}

// save applies the flags to c, and puts it into f.
func (e *editor) save(f *contexts.File, c *contexts.Context) error {
	err := e.setKeys(c)
	if err != nil {
		return err
	}
	err = e.setService(c)
	if err != nil {
		return err
	}
	if e.fetched == nil {
		err = cmp.Or(checkTrust(e.env, c), f.Put(c))
		if err != nil || e.given.Policy == "" {
			return err
		}
		return command.ForgetRenewal(e.env, c.Name)
	}
	c.ServiceCert = filepath.Join(contexts.Open(e.env.State()).Dir(c.Name), "service_cert.pem")
	err = f.Put(c)
	if err != nil {
		return err
	}
	err = command.KeepTrusted(e.env.Stderr, c.ServiceCert, e.fetched)
	if err != nil {
		return err
	}
	return contexts.SaveFile(c.ServiceCert, e.fetched)
}

func (e *editor) setKeys(c *contexts.Context) error {
	e.given.Members = slices.DeleteFunc(e.given.Members, func(path string) bool { return path == "" })
	if e.cmd.Flags().Changed("as") {
		c.Members = e.given.Members
	}
	if e.cmd.Flags().Changed("user") {
		c.User = e.given.User
	}
	return checkKeys(e.env, e.given.Keys()...)
}

func (e *editor) setService(c *contexts.Context) error {
	byFile := e.given.Policy != "" || e.given.ServiceCert != ""
	if byFile && e.fingerprint != "" {
		return command.Usagef(e.cmd, "--fingerprint excludes --policy and --service-cert")
	}
	if byFile || e.fingerprint != "" {
		c.Policy, c.ServiceCert = e.given.Policy, e.given.ServiceCert
	}
	var found managedcmd.FoundNetwork
	if e.network.Wanted() {
		var err error
		found, err = e.network.Find(e.cmd)
		if err != nil {
			return err
		}
		c.Managed = found.Managed
	}
	c.URL = cmp.Or(e.given.URL, found.URL, c.URL)
	if c.URL == "" {
		return command.Usagef(e.cmd, "pass the service's address with --url, or a managed network with --network")
	}
	err := contexts.CheckAddress(c.URL)
	switch {
	case err != nil:
		return command.Usagef(e.cmd, "%w", err)
	case e.fingerprint != "":
		return e.fetch(c.URL)
	case c.Policy != "" || c.ServiceCert != "": // the server never replaces what a context trusts
		return nil
	case found.Managed == nil:
		return command.Usagef(e.cmd, "nothing says which service to trust: pass --policy, --service-cert or --fingerprint")
	case found.Recovering:
		return hint.Add(errors.New("the network is being recovered, and members have not approved the key that the server names"),
			"pass your trust file with --policy, or the lost service's certificate with --service-cert")
	}
	command.Note(e.env, "the certificate is reported by the server, and not verified. Unless you run that server, compare this fingerprint with a member: %s", found.Service.Fingerprint())
	e.fetched = found.Service.PEM()
	return nil
}

// fetch gets the certificate that has the user's fingerprint.
func (e *editor) fetch(address string) error {
	wanted, err := trusted.ParseFingerprint(e.fingerprint)
	if err != nil {
		return command.Usagef(e.cmd, "--fingerprint: %w", err)
	}
	ctx, cancel := command.WithTimeout(e.cmd.Context(), e.network.Timeout())
	defer cancel()
	node, err := command.DialUnknown(ctx, address)
	if err != nil {
		return err
	}
	defer node.Close()
	service, err := trusted.Parse(node.ServiceCertificate())
	if err != nil {
		return err
	}
	_, ok := wanted.Match(service.Certificate())
	if !ok {
		return command.Unverified(fmt.Errorf("wrong service at %s: its fingerprint is %s, want %s", address, service.Fingerprint(), e.fingerprint))
	}
	e.fetched = service.PEM()
	return nil
}

// checkKeys reads only what is public, so it needs no passphrase.
func checkKeys(env *command.Env, paths ...string) error {
	for _, path := range paths {
		_, err := env.Keys().Open(path)
		if err != nil {
			return fmt.Errorf("the key %s: %w", contexts.KeyName(path), err)
		}
	}
	return nil
}

func checkTrust(env *command.Env, c *contexts.Context) error {
	for _, file := range []string{c.Policy, c.ServiceCert} {
		if file != "" && !command.IsRegularFile(file) {
			return fmt.Errorf("%s is missing, or is not a regular file", file)
		}
	}
	policy, err := command.ReadPolicy(env, c.Policy)
	switch {
	case err != nil:
		return err
	case c.ServiceCert != "":
		_, err = pemfile.ReadTrusted(c.ServiceCert)
		return err
	case !policy.NamesService():
		return fmt.Errorf("%s names no service: pass a trust file, or also --service-cert", c.Policy)
	}
	return nil
}
