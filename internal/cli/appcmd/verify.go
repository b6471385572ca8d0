package appcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/appdiff"
	"synod/internal/script/appsource"
	"synod/internal/script/bundle"
	"synod/internal/script/webapi"
	"synod/internal/trust/evidence"
	"synod/serve"
)

// verdict is the result of synod app verify.
type verdict struct {
	Verified    bool              `json:"verified"`
	Differences []string          `json:"differences"`
	Digest      string            `json:"source_digest"` // of the checkout
	Checkout    appsource.Origin  `json:"checkout"`
	Stated      *appsource.Origin `json:"stated"` // nil if the application states no source
	Code        string            `json:"code,omitempty"`
	// OtherActions is the number of the proposal's actions that were not checked.
	OtherActions int `json:"other_actions"`
	// Trusted is the key of the service from which the application was read; nil for a proposal in a file.
	Trusted *string `json:"trusted"`
	// Published says that the service has committed a signed statement of this result.
	Published bool `json:"published,omitempty"`
}

func newAppVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify DIR",
		Short: "Check that a checkout builds to the proposed or deployed application",
		Long: `Builds the application in a directory, and compares it with a proposal or with
the deployed application: modules, endpoints, and the source that members are
shown. Runs no code of the checkout, and contacts only the service. Install the
packages first, with npm ci --ignore-scripts. Exit code 3: they differ.

With --as, it signs the result, "matches" or "differs", and publishes it with
your checkout's repository and commit. The other members see this statement on
the proposal. It is no vote, and replaces that key's earlier statement. A
context's key is never used for it. For a CI job, see synod app ci-key add.`,
		Example: "  synod app verify . --proposal 5f3c…\n  synod app verify . --proposal 5f3c… --as keys/member1\n  synod app verify .",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	proposal := c.Flags().String("proposal", "", "ID or file of a proposal (default: the deployed application)")
	challenge := c.Flags().String("challenge", "", "value from the portal's page; prints the verification code for that page")
	c.Flags().String("as", "", "sign the result with this key of a member or of its CI, and publish it on the proposal")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if *proposal == "" && c.Flags().Changed("proposal") {
			return command.Usagef(cmd, "--proposal is empty: name an ID or a file")
		}
		idOrFile, err := completeID(cmd, *proposal)
		if err != nil {
			return err
		}
		signer, err := statementSigner(cmd, idOrFile)
		if err != nil {
			return err
		}
		n.SignsNothing = signer == nil // a mere check keeps its time limit, and saves no anchor
		built, source, err := rebuild(cmd.Context(), a[0])
		if err != nil {
			return err
		}
		found, err := readSubject(cmd.Context(), env, n, idOrFile)
		if err != nil {
			return err
		}
		theirs, body, what := found.app, found.proposal, "deployed"
		if *proposal != "" {
			what = "proposed"
		}
		differences, err := differencesFrom(theirs, built, source)
		if err != nil {
			return err
		}
		v := verdict{
			Differences: differences, Digest: source.Digest, Checkout: source.Origin,
			OtherActions: found.others, Trusted: found.trusted,
		}
		stated := appsource.Parse(theirs.Modules[appsource.Module])
		if stated != nil {
			v.Stated = &stated.Origin
		}
		switch v.Verified = len(v.Differences) == 0; {
		case !v.Verified || *challenge == "":
		case body != nil:
			v.Code = appdiff.ProposalCode(*challenge, body)
		default:
			v.Code = appdiff.ModulesCode(*challenge, theirs.Modules)
		}
		var unpublished error
		if signer != nil {
			unpublished = v.publish(cmd.Context(), n, signer, idOrFile, body)
			v.Published = unpublished == nil
		}
		err = v.print(p, what)
		if err != nil || v.Verified {
			return cmp.Or(err, unpublished)
		}
		if unpublished != nil {
			command.Warn(env, "the other members do not see this result: %v", unpublished) // the exit code stays 3
		}
		return hint.Add(command.Unverified(fmt.Errorf("%s does not build to the %s application", a[0], what)), advice(stated, source))
	}
	return c
}

var shortID = regexp.MustCompile(`^[0-9a-f]{4,63}$`)

func isProposalID(text string) bool {
	return len(text) == 64 && strings.Trim(text, "0123456789abcdef") == ""
}

// completeID looks up a shortened ID, unless a file has that name. It returns any other text as it is.
func completeID(cmd *cobra.Command, idOrFile string) (string, error) {
	_, err := os.Stat(idOrFile)
	if err == nil || !shortID.MatchString(command.BareID(idOrFile)) {
		return idOrFile, nil
	}
	return command.Lookup(cmd, command.ResolveProposal, idOrFile)
}

func rebuild(ctx context.Context, dir string) (*bundle.Result, *appsource.Source, error) {
	res, err := bundle.Build(dir)
	if err != nil {
		return nil, nil, err
	}
	source, _, err := res.Source(ctx)
	if err != nil {
		return nil, nil, err
	}
	source.Synod = serve.Version
	return res, source, nil
}

// differencesFrom compares an application with a build. Plain JavaScript also matches as it is saved.
func differencesFrom(theirs *evidence.Application, res *bundle.Result, source *appsource.Source) ([]string, error) {
	own := *res.Bundle
	_, hasParser := theirs.Modules[webapi.DateParserModule]
	if res.AsSaved != nil && !hasParser {
		own.Modules = res.AsSaved
	}
	built, err := appdiff.FromBundle(&own)
	if err != nil {
		return nil, err
	}
	return appdiff.Verify(theirs, built, source), nil
}

// subject is the application with which a checkout is compared.
type subject struct {
	app      *evidence.Application
	proposal []byte  // nil for the deployed application
	others   int     // the proposal's other actions
	trusted  *string // nil for a file
}

// readSubject reads a proposal, or the deployed application if idOrFile is empty.
func readSubject(ctx context.Context, env *command.Env, n *command.Conn, idOrFile string) (s subject, err error) {
	if isProposalID(idOrFile) || idOrFile == "" {
		s, err = fetchSubject(ctx, n, idOrFile)
	} else {
		s.proposal, err = command.ReadText(env, idOrFile)
	}
	if err != nil || idOrFile == "" {
		return s, err
	}
	if s.app, s.others, err = appdiff.FromProposal(s.proposal); err != nil {
		return s, command.Unverified(err)
	}
	if s.others > 0 {
		fmt.Fprintf(env.Stderr, "warning: the proposal has %s, which this does not check: see synod proposal diff\n", command.Counted(s.others, "other action"))
	}
	return s, nil
}

// fetchSubject fetches the text of a proposal, or the application that the nodes run if id is empty.
func fetchSubject(ctx context.Context, n *command.Conn, id string) (s subject, err error) {
	ctx, service, done, err := n.Dial(ctx)
	if err != nil {
		return s, err
	}
	defer done()
	if s.trusted, err = command.TrustedKey(ctx, service); err != nil {
		return s, err
	}
	if id != "" {
		s.proposal, err = service.ProposalActions(ctx, id)
		return s, err
	}
	if native, err := runsNative(ctx, service); err != nil {
		return s, err
	} else if native {
		return s, command.Unverified(errors.New("the nodes run a native application and ignore deployed JavaScript"))
	}
	s.app, err = appdiff.FromService(ctx, service.Governance)
	return s, err
}

func (v verdict) print(p *command.Printer, what string) error {
	if p.WantsJSON() {
		return p.JSON(v)
	}
	stated := "no source"
	if v.Stated != nil {
		stated = v.Stated.Describe()
	}
	lines := append([]string{"checkout: " + v.Checkout.Describe(), what + ": " + stated}, v.Differences...)
	if v.Verified {
		lines = append(lines, fmt.Sprintf("verified: the checkout builds to the %s application; source digest %.16s", what, v.Digest))
		if s := v.Stated; s != nil && s.Commit != "" && (s.Commit != v.Checkout.Commit || v.Checkout.Modified) {
			lines = append(lines, "the stated commit is not confirmed: your files are not a clean checkout of it")
		}
	}
	if v.Trusted != nil {
		lines = append(lines, "read from the service with the trusted key "+*v.Trusted)
	}
	if v.Published {
		lines = append(lines, fmt.Sprintf("published the signed statement %q on the proposal; this is no vote", v.result()))
	}
	if v.Code != "" {
		lines = append(lines, "verification code: "+v.Code)
	}
	_, err := fmt.Fprintln(p.Out, strings.Join(lines, "\n"))
	return err
}

// advice names the likeliest cause of a difference.
func advice(stated, own *appsource.Source) string {
	switch {
	case stated == nil:
		return "ask the proposer for the commit, and for the tool and version that built it"
	case stated.Synod != own.Synod: // the digest then differs too, if the source has a module of Synod
		return fmt.Sprintf("the bundle states that Synod %.40q built it, and this is %q: verify with that release. "+
			"If there is no such release, or they still differ, do not rely on the bundle", stated.Synod, own.Synod)
	case stated.Digest == own.Digest:
		return "the bundle states your source, but is not what that builds to: do not rely on the source that it shows"
	case stated.Modified || stated.Commit == "":
		return "the bundle was built from files that no commit has: ask the proposer to commit them and propose again"
	case stated.Commit != own.Commit || own.Modified:
		return "make a clean checkout of the stated commit"
	}
	return "run npm ci --ignore-scripts. If they still differ, the bundle is not from the commit that it states"
}
