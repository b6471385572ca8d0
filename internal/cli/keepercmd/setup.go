package keepercmd

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rsa"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/monitorcmd"
	"synod/internal/cli/propose"
	"synod/internal/consortium/delegation"
	"synod/internal/member/keeper"
	"synod/internal/member/pemfile"
	"synod/internal/store/tables"
	"synod/internal/trust"
)

const setupHelp = `Makes a key for your keeper, and tells the service that this key may act for you
in a recovery. That needs no vote, and replaces your earlier keeper. The command
writes all that synod keeper run needs to --dir, including a copy of your
encryption key without a passphrase, but not your signing key. Keep the directory
secret, on a machine that the operator does not control. A key behind a key
helper is not copied: the keeper runs the helper.

On hardware, --policy must list the allowed code. On virtual nodes, --host must
name the member who starts the nodes: in a managed network, pass --host operator.
A service with seats needs no --host: the keeper trusts the hosts of the seats,
and learns their addresses.

To change settings, stop the keeper, and repeat the command with all its flags.
If your key is kept elsewhere, pass --cert and --digest-out, send the request
with synod proposal submit, and repeat the command.

If your key is in a browser, make a keeper's file in the portal, and pass the
file with --from instead of --as. The file identifies the service, and does not
contain your signing key. On hardware, also pass --policy with the allowed code.
Delete the file after the set-up.`

// setupCommand is synod keeper setup.
type setupCommand struct {
	*memberCommand
	options                *keeper.Options
	settings               keeper.Settings
	hosts                  []string
	encryptionKey, webhook string
	from                   string
	handed                 *pemfile.KeeperFile // that of --from, or nil
}

// installed is the result of the set-up.
type installed struct {
	status
	Member  synod.MemberID      `json:"member_id"`
	Dir     string              `json:"dir"`
	Keepers *delegation.Summary `json:"summary"`
}

func newSetup(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "setup --as MEMBER --dir DIR", Short: "Set up your keeper", Long: setupHelp,
		Example: "  synod keeper setup --as keys/member0 --dir keeper --policy trust.json --host operator",
		Args:    command.Args(cobra.NoArgs),
	}
	s := &setupCommand{memberCommand: newMemberCommand(env, c), options: dirFlag(env, c)}
	f := c.Flags()
	several := new(cobra.Command).Flags() // unlike the connection of this command, a keeper takes several addresses
	several.StringSliceVar(&s.settings.URLs, "url", []string{s.conn.URL}, "address of a node, also after a recovery; may be repeated (SYNOD_URL)")
	*f.Lookup("url") = *several.Lookup("url")
	f.Lookup("timeout").Usage = fmt.Sprintf("time limit; if you pass it, also for the requests of the keeper, instead of %s", keeper.DefaultTimeout)
	f.StringArrayVar(&s.hosts, "host", nil, `certificate of a member who may sign the new key of a recovery on virtual nodes, or "operator"; may be repeated`)
	f.DurationVar(&s.settings.Wait, "wait", keeper.DefaultWait, "approve a recovery only after the service has had no quorum for this time")
	// checkFlags judges by the longer default, because only the set-up learns the nodes' platform.
	f.DurationVar(&s.settings.MaxProofAge, "max-proof-age", keeper.VirtualMaxProofAge, "approve a recovery only if the keeper has verified the service within this time")
	f.Lookup("max-proof-age").DefValue = hours(keeper.DefaultMaxProofAge) + "; " + hours(keeper.VirtualMaxProofAge) + " on virtual nodes"
	f.DurationVar(&s.settings.Interval, "interval", keeper.DefaultInterval, "pause between two polls")
	f.StringVar(&s.encryptionKey, "encryption-key", "", "the member's private encryption key (default NAME_enc_privk.pem)")
	f.StringVar(&s.from, "from", "", "a keeper's `file` from the portal, instead of --as")
	monitorcmd.AddAlertFlags(c, &s.settings.Metrics, &s.webhook)
	c.RunE = func(cmd *cobra.Command, _ []string) error { return s.run(cmd) }
	return c
}

func (s *setupCommand) run(cmd *cobra.Command) error {
	err := s.checkFlags(cmd)
	if err != nil {
		return err
	}
	if s.from != "" {
		s.handed, err = s.env.Keys().OpenKeeperFile(s.from)
		if err != nil {
			return err
		}
	}
	s.conn.URL = s.settings.URLs[0]
	ctx, cl, done, err := s.dial(trust.WithRoots(cmd.Context(), s.env.Roots))
	if err != nil {
		return err
	}
	defer done()
	plan, err := s.plan(ctx, cmd, cl)
	if err != nil {
		return err
	}
	out, err := keeper.Setup(ctx, *s.options, plan)
	if err != nil {
		return err
	}
	if out.Unsigned != nil {
		s.say("sign this digest, send the request with synod proposal submit, and then repeat this command")
		return s.writeRequest(ctx, cmd, cl, out.Unsigned)
	}
	err = s.env.State().NoteKeeperAnchors(plan.ID, out.First.Poll.Baseline.Anchor.ServiceKey, filepath.Dir(keeper.AnchorFile(s.options.Dir, out.First)))
	if err != nil {
		command.Warn(s.env, "the path of the keeper's directory was not saved, so pass the keeper's file of the service to synod recovery approve with --anchor: %s", err)
	}
	return s.show(plan, out)
}

func (s *setupCommand) checkFlags(cmd *cobra.Command) error {
	if s.options.Dir == "" {
		return needsDir(cmd)
	}
	s.settings.Timeout = keeper.DefaultTimeout
	if cmd.Flags().Changed("timeout") {
		s.settings.Timeout = s.conn.Timeout
	}
	err := s.settings.Check()
	if err != nil {
		return command.Usagef(cmd, "%w", err)
	}
	_, _, err = net.SplitHostPort(s.settings.Metrics)
	if err != nil && s.settings.Metrics != "" {
		return command.Usagef(cmd, "--metrics is %q, want host:port", s.settings.Metrics)
	}
	if s.from == "" {
		return s.checkMember(cmd)
	}
	if s.as != "" || s.offline.Wanted() || s.encryptionKey != "" {
		return command.Usagef(cmd, "the file of --from has the member and its keys: remove --as, --cert, --digest-out and --encryption-key")
	}
	return nil
}

// dial trusts the trust file of --from, unless the user names files of its own. The set-up then demands both.
func (s *setupCommand) dial(ctx context.Context) (context.Context, *client.Client, func(), error) {
	if s.handed != nil && !s.conn.Given() {
		s.conn.UsePolicy(s.from, s.handed.Trust, s.handed.TrustText)
	}
	return s.conn.Dial(ctx)
}

func (s *setupCommand) plan(ctx context.Context, cmd *cobra.Command, cl *client.Client) (plan keeper.Plan, err error) {
	plan = keeper.Plan{Client: cl, Settings: s.settings}
	if !cmd.Flags().Changed("max-proof-age") {
		plan.Settings.MaxProofAge = 0 // the set-up chooses by the nodes' platform
	}
	plan.Policy, err = s.conn.ReadPolicy()
	if err != nil {
		return plan, err
	}
	err = s.addMember(cmd, &plan)
	if err != nil {
		return plan, err
	}
	for _, host := range s.hosts {
		certs, err := s.certificatesOf(ctx, cl, host)
		if err != nil {
			return plan, fmt.Errorf("--host: %w", err)
		}
		plan.Settings.Hosts = append(plan.Settings.Hosts, certs...)
	}
	if s.webhook == "" {
		return plan, nil
	}
	plan.Webhook, err = monitorcmd.CheckWebhook(ctx, s.env, s.webhook)
	return plan, err
}

func (s *setupCommand) addMember(cmd *cobra.Command, plan *keeper.Plan) (err error) {
	if s.handed != nil {
		plan.ID, plan.Key, plan.EncryptionKey = s.handed.Member, s.handed.Key, s.handed.EncryptionKey
		policy := *cmp.Or(plan.Policy, s.handed.Trust)
		policy.Service, policy.Consortium = s.handed.Trust.Service, s.handed.Trust.Consortium
		plan.Policy = &policy
		return nil
	}
	plan.ID, plan.Member, err = s.member(cmd, plan.Client)
	if err != nil {
		return err
	}
	plan.EncryptionKey, err = s.decrypter(cmd)
	if errors.Is(err, pemfile.ErrNoEncryptionKey) {
		return nil
	}
	return err
}

func (s *setupCommand) decrypter(cmd *cobra.Command) (crypto.Decrypter, error) {
	key, err := s.env.Keys().Open(cmp.Or(s.as, cmd.Flag("cert").Value.String()))
	if err != nil {
		return nil, err
	}
	return key.Decrypter(s.encryptionKey)
}

func (s *setupCommand) certificatesOf(ctx context.Context, cl *client.Client, host string) ([]string, error) {
	if host != "operator" {
		cert, err := pemfile.Read(host, pemfile.MemberLeaf)
		return []string{cert}, err
	}
	members, err := cl.Members(ctx)
	if err != nil {
		return nil, err
	}
	var certs []string
	for _, m := range members {
		if tables.IsOperator(m.Data) {
			certs = append(certs, m.Certificate)
		}
	}
	if len(certs) == 0 {
		return nil, hint.Add(errors.New("the service has no operator"), "pass the certificate of the member who starts the nodes, as in --host member0_cert.pem")
	}
	return certs, nil
}

func (s *setupCommand) show(plan keeper.Plan, out *keeper.Installed) error {
	if !command.IsTrustFile(plan.Policy) || s.handed != nil { // the host may have served the page that wrote the file
		s.say("the keeper trusts what a majority of these members signs; ask each member to confirm the ID:")
		for _, m := range out.Trust.Consortium.Members {
			s.say("  %s", propose.MemberLine(m))
		}
	}
	for _, warning := range append(out.Warnings, out.First.Poll.Warnings...) {
		command.Warn(s.env, "%s", warning)
	}
	dir := s.options.Dir
	_, copied := plan.EncryptionKey.(*rsa.PrivateKey)
	if copied && s.env.Keys().UsedPassphrase() {
		command.Warn(s.env, "the keeper acts without you, so its copy of your encryption key in %s has no passphrase", dir)
	}
	result := installed{status: statusOf(out.First), Member: plan.ID, Dir: dir, Keepers: out.Summary}
	err := s.printer.Line(result, `set up the keeper of member %s in %s; keep that directory secret
%s
%s
%s
next: keep the keeper running, for example with the systemd unit synod-keeper@.service, or with
  synod keeper run --dir %s`, command.ShortID(string(plan.ID)), dir, result.text(), out.Summary, explainLimit(out.MaxProofAge), hint.Quote(dir))
	return cmp.Or(err, failureOf(out.First, dir, s.conn.URL))
}

// explainLimit names the longest outage that needs no person.
func explainLimit(limit time.Duration) string {
	return fmt.Sprintf("the keeper approves a recovery for up to %s after it last verified the service (--max-proof-age).\n"+
		"After a longer outage, you must approve: a host could have blocked the keeper, and dropped newer transactions", hours(limit))
}

// hours writes whole hours without their minutes and seconds.
func hours(d time.Duration) string {
	if d%time.Hour != 0 {
		return d.String()
	}
	return strings.TrimSuffix(d.String(), "0m0s")
}
