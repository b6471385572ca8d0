package statuscmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/cli/command"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/todo"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/govwire"
)

const help = `Shows whether the service can commit writes, which nodes respond, when the
certificates expire, which keepers run, how many member keys can be lost, and who
can read the data. Then the command lists the proposals that have passed since
your last call, your tasks with their commands, and what it could not find out.

Where they apply, the command also shows:
  - nodes whose release has a security advisory, or is too old for the application
  - users and token issuers whose credentials expire within 30 days
  - a managed network's backups, and what happens after a reboot, as reported by
    the server and not verified
  - that no node has the ledger's earlier entries
  - the migrations of tables, and how far they have come
  - after a vote for retention, the date before which deleted rows are on no node
  - the seats, whether one party alone can stop the service, and whether the
    hosts can read the data

The tasks are those of the context's members, or of the members in --as. The
command signs nothing, and needs no passphrase. Only with --as may it ask for one,
after a ledger's users have changed: nodes show them only to a member's key.

Exit code 0: the service is open, and a majority of its nodes has just confirmed
the primary. 1: that is not so, or not known. 3: the service is not the one that
you trust, as during a recovery. 5: no node responds.
While writes wait for more nodes to vote, the health is degraded, and the exit
code is 0, because these nodes can join.`

// survey is one run of the command.
type survey struct {
	env  *command.Env
	cmd  *cobra.Command
	conn *command.Conn
	as   []string

	acceptsChanges bool

	showsNews bool              // else they stay for the next call
	own       *x509.Certificate // of the user's first key, or nil
	isLocked  bool              // that key needs a passphrase or a key helper

	client *client.Client
	known  *todo.Input  // what the list of tasks is made from
	tdx    *tdx.Outlook // of the node that responds; nil on other platforms
	rules  rules.Rules  // empty until the margins are read
	tokens govwire.Tokens
	report report

	remedies []todo.Remedy
}

// New makes the command synod status.
func New(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "status", Short: "Show the service's health, and what waits for you", Long: help,
		Example: "  synod status\n  synod status --context bank -o json", Args: command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	s := &survey{env: env, cmd: c, conn: command.NewConn(env, c)}
	s.conn.SignsNothing = true
	s.conn.ReportsConflict = true
	s.conn.NeedsPresentNode = true
	f := c.Flags()
	f.Lookup("timeout").Usage = "time limit"
	f.StringArrayVar(&s.as, "as", nil, "show what waits for the member with this key; may be repeated")
	f.BoolVar(&s.acceptsChanges, "accept-changes", false, "show the changes that no vote explains for the last time")
	quiet := f.BoolP("quiet", "q", false, "print only the IDs of the proposals that wait for your vote")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if !s.conn.Given() {
			return hint.Add(errors.New("no service is named, and none is saved on this machine"),
				"ask a member for the address and the trust file, and run: synod context create NAME --url ADDRESS --policy FILE. To try Synod, run: synod sandbox")
		}
		_, err := s.conn.Pins() // a file that cannot be read says nothing about the service
		if err != nil {
			return err
		}
		s.showsNews = !*quiet || p.WantsJSON()
		err = s.run(cmd.Context())
		switch {
		case p.WantsJSON():
			return cmp.Or(p.JSON(s.report), err)
		case *quiet:
			return cmp.Or(err, s.report.printProposals(p.Out))
		}
		return cmp.Or(p.Line(s.report, "%s", s.report.text()), err)
	}
	return c
}

// run fills the report. Its error says why the service can commit nothing.
func (s *survey) run(ctx context.Context) error {
	s.report = report{URL: cmp.Or(s.conn.URL, command.DefaultURL), Health: unknown, You: []person{}, Waiting: []task{}, Warnings: []string{}, Unknown: []gap{}}
	s.known = &todo.Input{}
	s.readKeys()
	s.conn.HandlesOldTrustFile = len(s.report.You) > 0 && s.showsNews // see checkRecords
	err := s.askService(ctx)
	s.addTasks()
	s.warnOfUnsigned()
	if err != nil {
		s.report.Reason = err.Error()
	}
	saved := s.env.Context()
	if saved != nil {
		s.report.Context = saved.Name
	}
	if saved != nil && saved.Managed != nil {
		s.note("backups", s.askServer(ctx, saved))
	}
	return err
}

func (s *survey) askService(parent context.Context) error {
	ctx, cancel := command.WithTimeout(parent, s.conn.Timeout)
	defer cancel()
	// A client with a trust file would try a dead address until its time limit.
	node, err := command.DialUnknown(ctx, s.report.URL)
	if err != nil {
		s.report.Health = unreachable
		s.note(aboutTasks, errors.New("no node of a service has responded"))
		return err
	}
	defer node.Close()
	var network *client.Network
	_, cl, done, err := s.conn.Dial(ctx)
	if err == nil {
		defer done()
		network, err = cl.Network(ctx)
	}
	if errors.As(err, new(*oldest.Error)) {
		s.note(aboutTasks, errors.New("the node is too old"))
		return err
	}
	if err != nil {
		s.note(aboutTasks, errors.New("the service could not be verified"))
		return s.explainRefusal(ctx, node, err)
	}
	s.client = cl
	conflict := s.conn.Conflict()
	if conflict != nil {
		s.warn("%s: %s", conflict, conflict.Advice())
		s.note(aboutTasks, errors.New("the service contradicts what you have seen"))
	}
	s.report.State = network.ServiceStatus
	err = s.checkHealth(ctx)
	if err == nil {
		s.report.checkVoters()
	}
	if errors.Is(err, errNoQuorum) { // a request that needs the primary would be retried until the time limit
		var stop context.CancelFunc
		ctx, stop = command.WithTimeout(ctx, s.conn.Timeout/10)
		defer stop()
		cl.Close() // a node that has lost its primary fails the next request of each open session
	}
	s.read(ctx, "lost keys", s.readMargins)
	s.read(ctx, "seats", s.readSeats)
	s.readTasks(ctx)
	s.read(ctx, "expiry", func(ctx context.Context) error { return s.readExpiry(ctx, network) })
	s.read(ctx, "users and token issuers", s.readEnding)
	s.read(ctx, "firmware", s.readFirmware)
	s.checkAudiences()
	s.askNodes(ctx)
	s.read(ctx, "keepers", s.readKeepers)
	if err == nil && s.showsNews && s.report.Seats == nil { // the lines on seats say who can read
		s.readReaders(ctx)
	}
	s.read(ctx, "history", s.readHistory)
	s.read(ctx, "retention", s.readRetention)
	if err == nil && s.showsNews {
		s.read(ctx, "migrations", s.readMigrations)
	}
	s.note("changes", s.readNews(ctx)) // late, because after months the node has much ledger to read
	// The news may have used up the time.
	last, stopLast := command.WithTimeout(parent, s.conn.Timeout/10)
	defer stopLast()
	s.note(aboutUndone, s.readUndone(last))
	s.note("bans", s.readBans())
	s.note("the ledger's users", s.checkUsersSeen())
	return err
}

// explainRefusal is for a node that the user's files do not accept. Its word only suggests synod recovery approve,
// which makes its own checks.
func (s *survey) explainRefusal(ctx context.Context, node *client.Client, err error) error {
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		err = command.Unverified(fmt.Errorf("the service at %s has another key than the one that you trust", s.report.URL))
	case errors.As(err, new(*tls.CertificateVerificationError)):
		err = command.Unverified(fmt.Errorf("the certificate of the service at %s is refused: %w", s.report.URL, err))
	case command.Unreachable(err):
		return err
	}
	s.report.Health = unverified
	if !command.NeedsNewTrustFile(err) { // else members have signed already, and only a new trust file helps
		s.note(aboutTasks, s.readRecovery(ctx, node))
	}
	return err
}

// read runs one check. A node that loses its primary in the middle of the survey fails the next request of each open
// session. The check then runs once more, in a new session.
func (s *survey) read(ctx context.Context, what string, check func(context.Context) error) {
	report, remedies := s.report, s.remedies
	err := check(ctx)
	refused, ok := errors.AsType[*synod.Error](err)
	if ok && refused.Code == synod.CodeSessionConsistencyLost {
		s.report, s.remedies = report, remedies
		s.client.Close()
		err = check(ctx)
	}
	s.note(what, err)
}

// note records a check that has failed.
func (s *survey) note(what string, err error) {
	if err != nil {
		s.report.Unknown = append(s.report.Unknown, gap{What: what, Why: causeOf(err)})
	}
}

func (s *survey) warn(format string, a ...any) {
	s.report.Warnings = append(s.report.Warnings, fmt.Sprintf(format, a...))
}
