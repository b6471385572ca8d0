package seatcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/activate"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/charter"
	"synod/internal/member/changes"
	"synod/internal/member/state"
	"synod/internal/seat/founder"
	"synod/internal/seat/parties"
	"synod/internal/trust/evidence"
)

const foundHelp = `Each founder runs this command with the same party files. It waits for the first
node, which one host starts with synod seat run --start. It compares that service
with the files, and activates your member. When all founders have done so, it
votes for a seat for each host, and for the opening. It then writes the trust file.

On hardware, --policy lists the code that you accept. Otherwise pass --virtual,
by which you agree that each host can read all data.

You can repeat the command. Exit code 3: the service is not as the files say.
Exit code 6: other founders were still missing after --timeout.`

// founding is synod seat found.
type founding struct {
	env             *command.Env
	as, policy, out string
	virtual         bool
	timeout         time.Duration

	service *parties.Service
	code    *evidence.Policy // nil if the founders name none
	signer  client.Signer
	charter []byte
	reached string // the first node's address, as it works from this machine
}

func newFound(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "found --as MEMBER (--policy FILE | --virtual) PARTY_FILE...", Short: "Found a service together with the other parties", Long: foundHelp,
		Example: "  synod seat found --as alice --virtual alice_party.json bob_party.json carol_party.json", Args: command.Args(cobra.MinimumNArgs(1)),
	}
	p, founders := command.NewPrinter(env, c), addFounders(c)
	s := &founding{env: env}
	f := c.Flags()
	f.StringVar(&s.as, "as", "", propose.AsHelp)
	f.StringVar(&s.policy, "policy", "", "`file` with the allowed code; see synod attest policy")
	f.BoolVar(&s.virtual, "virtual", false, "agree to nodes without a TEE, whose hosts can read all data")
	f.StringVar(&s.out, "out", "trust.json", "`file` for the trust file")
	f.DurationVar(&s.timeout, "timeout", time.Hour, "how long to wait for the first node and the other founders")
	c.RunE = func(cmd *cobra.Command, files []string) (err error) {
		if s.as == "" {
			return command.Usagef(cmd, "pass your member with --as")
		}
		if s.policy == "" && !s.virtual {
			return command.Usagef(cmd, "pass the code that you accept with --policy, or --virtual if each host may read all data")
		}
		s.service, err = founders.service(files)
		if err != nil {
			return err
		}
		key, err := s.run(cmd.Context())
		if err != nil {
			return err
		}
		return p.Line(map[string]string{"service_key": key, "trust_file": s.out}, `the service %s is open, with %s; wrote %s
next: each host runs synod seat run, and each member sets up a keeper, as in
  %s`, key, command.Counted(len(s.service.Hosts()), "seat"), s.out, s.keeperSetup())
	}
	return c
}

func (s *founding) keeperSetup() string {
	return fmt.Sprintf("synod keeper setup --as %s --dir keeper --policy %s --url %s", hint.Quote(s.as), hint.Quote(s.out), hint.Quote(s.reached))
}

// run returns the fingerprint of the open service.
func (s *founding) run(ctx context.Context) (key string, err error) {
	s.charter, err = s.prepare()
	if err != nil {
		return "", err
	}
	ctx, cancel := command.WithTimeout(ctx, s.timeout)
	defer cancel()
	f := &founder.Founder{
		Service: s.service, Signer: s.signer, Virtual: s.virtual, Check: s.checkCharter,
		HostSigner: func() (client.Signer, error) { return s.env.Keys().Signer(s.as + hostSuffix) },
		Waiting:    func(what string) { command.Note(s.env, "waiting for %s", what) },
	}
	cl, err := f.Found(ctx)
	if errors.As(err, new(*founder.WaitingError)) {
		return "", hint.Add(fmt.Errorf("%w: %w", err, command.ErrUndecided), "run this command again later")
	}
	if err != nil {
		return "", err
	}
	defer cl.Close()
	s.reached = cl.URL()
	err = changes.Refresh(ctx, s.env.State(), cl)
	if err != nil {
		command.Warn(s.env, "%s", state.NotSaved(err))
	}
	return s.writeTrustFile(ctx, f)
}

// prepare reads the member's files, and returns the charter.
func (s *founding) prepare() (_ []byte, err error) {
	s.signer, err = s.env.Keys().Signer(s.as)
	if err != nil {
		return nil, err
	}
	meant := s.service.Charter()
	if !slices.Contains(s.service.MemberIDs(), s.signer.ID()) {
		return nil, hint.Add(fmt.Errorf("no party file has the member %s", s.as), "pass your own party file too, and its member with --as")
	}
	s.code, err = command.ReadPolicy(s.env, s.policy)
	if err != nil {
		return nil, err
	}
	err = meant.SetCode(s.code)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.policy, err)
	}
	if !s.virtual && s.code.Virtual != nil {
		return nil, fmt.Errorf("%s allows virtual nodes, whose hosts can read all data: agree to that with --virtual", s.policy)
	}
	return meant.Encode()
}

// checkCharter makes the check of synod member activate.
func (s *founding) checkCharter(ctx context.Context, cl *client.Client) (activated func(), _ error) {
	own := activate.Own(s.env, s.as, s.signer.ID())
	checked, err := activate.Check(ctx, s.env, cl, cl.URL(), activate.Expected{Members: []charter.Own{own}, Charter: s.charter})
	if err != nil {
		return nil, err
	}
	return func() { activate.Finish(ctx, s.env, cl, checked) }, nil
}

func (s *founding) writeTrustFile(ctx context.Context, f *founder.Founder) (key string, err error) {
	file, err := f.TrustFile(ctx, s.code)
	if err != nil {
		return "", err
	}
	text, err := file.Policy.Encode()
	if err != nil {
		return "", err
	}
	for _, warning := range file.Warnings {
		command.Warn(s.env, "%s", warning)
	}
	key = file.Policy.Service[0].Value
	err = command.RefuseOtherService(s.env, s.out, key)
	if err != nil {
		return "", hint.Add(fmt.Errorf("the service is open, but has no trust file yet: %w", err), "run this command again, with another file as --out")
	}
	return key, command.Save(s.env.Stderr, s.out, text)
}
