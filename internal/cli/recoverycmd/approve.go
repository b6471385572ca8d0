package recoverycmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/member/candidate"
	"synod/internal/member/pemfile"
)

const approveHelp = `Does all that a recovery needs from a member. The command checks the recovering
service, votes to open it, sends your recovery share, and signs the new key.
Between these steps, it says for whom it waits. Members can run the command in any
order or at the same time, also while keepers run. You can stop and repeat it.

Name the LOST service as you always do, with --policy or --service-cert. Without
either, the command uses the service that this machine has saved for --url.

On hardware, the node's evidence must satisfy --policy. Virtual nodes prove
nothing, so their host must sign the new key: the operator member in your saved
state, or the member of --host. If no such host signs, get the new certificate or
its fingerprint from the operator, and pass --next-identity or --fingerprint.

The command lists what has changed since your last visit. On hardware, it warns of
each change, and of a machine that you have never allowed. It sends nothing until
you confirm each warning, by an answer or with the flag that it prints. Lost
transactions always need --accept-loss. No flag accepts a banned machine. If the
recovered service would admit one, the command first proposes to repeat the ban.

With seats, the command waits until more than half of the seats have offered their
ledgers, and refuses the recovery if another seat's ledger is longer.
--without-seat leaves a seat out of both checks. With --replace-original, the
command waits while the original service still runs at --url, and at the end
until the restored service takes writes.

At the end, the command replaces the file of --service-cert with the new
certificate, and keeps the old file beside it. A trust file needs no change.

Exit code 3: a check failed. 6: you have done all that you can do so far, and
other members or hosts are missing; run the command again later.`

const (
	approvePoll    = 250 * time.Millisecond
	approveTimeout = time.Hour
	proofTime      = 20 * time.Second
	keeperTime     = 15 * time.Second
)

// approveCommand is synod recovery approve. This file has its flags and its loop, approve_check.go and
// approve_offers.go what comes before the member acts, and approve_steps.go the acts.
type approveCommand struct {
	successionSigner
	printer *command.Printer
	conn    *command.Conn

	as, hostFiles, withoutSeats []string
	nextFile, fingerprint       string
	keyFile, out                string
	noWait, replaceOriginal     bool

	signers []client.Signer
	pins    trusted.List   // of --service-cert
	lost    string         // the key of --previous-identity, or else of the pin; may be empty
	next    []trusted.List // what the member has named as the new key; each must match
	hosts   []string       // the keys of --host

	client  *client.Client // nil while no node is reached
	attempt *attempt       // nil until one was reached
	said    string         // the last line about a wait

	warnedOfAnchor bool // see keeperSeen
}

// approval is the result.
type approval struct {
	ServiceKey      string             `json:"service_key"`
	Open            bool               `json:"open"`
	Signed          bool               `json:"signed"`
	CertificateFile string             `json:"certificate_file,omitempty"`
	Waiting         *candidate.Waiting `json:"waiting,omitempty"`
}

// waitsForMembers ends a round in which this member has nothing left to do.
type waitsForMembers struct{ *candidate.Waiting }

func (e waitsForMembers) Error() string { return e.String() }
func (waitsForMembers) Unwrap() error   { return command.ErrUndecided }
func (waitsForMembers) Hint() string {
	return "ask these members to run synod recovery approve. Then repeat your command until it exits with code 0"
}

// These end a round in which no member has to act.
var (
	errNodesWork = errors.New("waiting for the nodes to open the service")
	errNoHostYet = errors.New("waiting for the host to sign the new key. To continue without that signature, pass --next-identity or --fingerprint")
)

func newRecoveryApprove(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "approve --as MEMBER",
		Short: "Check a recovery, vote for it, send your share, and sign the new key",
		Long:  approveHelp,
		Example: `  synod recovery approve --as keys/member0 --url https://127.0.0.1:8000 --policy trust.json
  synod recovery approve --as keys/member0 --service-cert service_cert.pem --next-identity new_cert.pem`,
		Args: command.Args(cobra.NoArgs),
	}
	a := &approveCommand{printer: command.NewPrinter(env, c), conn: command.NewConn(env, c)}
	a.recoveryCheck.addFlags(env, c)
	f := c.Flags()
	f.StringArrayVar(&a.as, "as", nil, propose.AsHelp+"; may be repeated")
	f.StringVar(&a.keyFile, "encryption-key", "", "the member's private encryption key (default NAME_enc_privk.pem)")
	f.StringArrayVar(&a.hostFiles, "host", nil, "certificate `file` of the member who signs the new key of virtual nodes; may be repeated (default: the operator members in your saved state)")
	f.StringArrayVar(&a.withoutSeats, "without-seat", nil, "continue without the ledger of the seat with this `name`, and lose the transactions that only its host has; may be repeated")
	f.StringVar(&a.nextFile, "next-identity", "", "PEM file with the certificate that the recovering service must have")
	f.StringVar(&a.fingerprint, "fingerprint", "", "fingerprint that the recovering service must have, in hex")
	f.BoolVar(&a.isCopy, "copy", false, copyHelp)
	f.BoolVar(&a.replaceOriginal, "replace-original", false, "make a copy the successor of the original service")
	f.BoolVar(&a.noWait, "no-wait", false, "exit with code 6 instead of waiting for other members")
	f.StringVar(&a.out, "out", "", "file to write the new certificate to, instead of the file of --service-cert")
	f.Lookup("service-cert").Usage = "your saved certificate of the lost service, PEM (SYNOD_SERVICE_CERT)"
	f.Lookup("policy").Usage = "your trust file, or a file with the code that may recover the service (SYNOD_POLICY)"
	f.Lookup("anchor").Usage = "file with the last transaction that you have seen (default: the newest that your commands or your keeper have saved on this machine)"
	f.Lookup("timeout").Usage = "give up after this time; 0: never"
	f.Lookup("timeout").DefValue = approveTimeout.String()
	a.conn.Timeout = approveTimeout
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		err := a.readFlags(cmd)
		if err != nil {
			return err
		}
		return a.finish(a.repeatRounds(cmd))
	}
	return c
}

func (a *approveCommand) readFlags(cmd *cobra.Command) error {
	switch {
	case len(a.as) == 0:
		return command.Usagef(cmd, "pass a member with --as")
	case len(a.as) > 1 && a.keyFile != "":
		return command.Usagef(cmd, "--encryption-key is of one member: pass --as once")
	case a.isCopy && a.replaceOriginal:
		return command.Usagef(cmd, "--copy and --replace-original exclude each other")
	}
	for _, name := range a.as {
		signer, err := a.env.Keys().Signer(name)
		if err != nil {
			return err
		}
		a.signers = append(a.signers, signer)
	}
	err := a.readLost(cmd)
	if err != nil {
		return err
	}
	return a.readNext(cmd)
}

// readLost reads the files that name the lost service. As in other commands, a flag that names it replaces both variables.
func (a *approveCommand) readLost(cmd *cobra.Command) error {
	byCert := cmd.Flags().Changed("service-cert")
	if !byCert {
		a.policyFile = cmp.Or(a.policyFile, a.env.Getenv("SYNOD_POLICY"))
	}
	err := a.readPolicy()
	if err != nil {
		return err
	}
	if !byCert && cmd.Flags().Changed("policy") && command.IsTrustFile(a.policy) {
		a.conn.ServiceCert = ""
	}
	a.pins, err = a.conn.Pins()
	if err != nil {
		return err
	}
	a.lost, err = a.previousKey()
	switch {
	case a.lost != "":
	case len(a.pins) > 0:
		a.lost = a.pins[0].Fingerprint()
	case a.policy.NamesService():
		a.lost = a.policy.Service[0].Value
	}
	return err
}

// readNext reads the flags that say which new key to believe.
func (a *approveCommand) readNext(cmd *cobra.Command) error {
	for _, file := range a.hostFiles {
		key, err := trusted.FirstFingerprint(file)
		if err != nil {
			return fmt.Errorf("--host: %w", err)
		}
		a.hosts = append(a.hosts, key)
	}
	if a.fingerprint != "" {
		id, err := trusted.ParseFingerprint(a.fingerprint)
		if err != nil {
			return command.Usagef(cmd, "--fingerprint: %w", err)
		}
		a.next = append(a.next, trusted.List{id})
	}
	if a.nextFile == "" {
		return nil
	}
	text, err := pemfile.Read(a.nextFile, pemfile.Certificates)
	if err != nil {
		return err
	}
	// A file from synod identity history also has the earlier certificates.
	listed, err := trusted.ParseList([]byte(text))
	a.next = append(a.next, listed)
	return textfile.Named(a.nextFile, err)
}

// repeatRounds ends when the member is done, at a refusal, or at the time limit.
func (a *approveCommand) repeatRounds(cmd *cobra.Command) error {
	parent := cmd.Context()
	ctx, cancel := command.WithTimeout(parent, a.conn.Timeout)
	defer cancel()
	defer a.disconnect()
	var last error
	for {
		err := a.round(ctx)
		switch {
		case err == nil:
			return nil
		case parent.Err() != nil:
			return parent.Err()
		case ctx.Err() != nil:
			return fmt.Errorf("the time limit of %s is over: %w", a.conn.Timeout, cmp.Or(last, err))
		case a.waitsAfter(err):
			last = err
		default:
			err = a.ask(cmd, err)
			if err != nil {
				return err
			}
		}
		_ = ctxtime.Sleep(ctx, approvePoll) // the next round ends with the context
	}
}

// waitsAfter reports whether another round follows an error. If so, it says what the command waits for.
func (a *approveCommand) waitsAfter(err error) bool {
	line := err.Error()
	switch {
	case errors.Is(err, errNodesWork), errors.Is(err, errNoHostYet), errors.Is(err, errMayOffer):
	case errors.Is(err, command.ErrUndecided):
		if a.noWait {
			return false
		}
	case signing.ReasonOf(err) == signing.ReasonNoProof && a.waitsForProof():
		a.disconnect()
		line = "waiting for a node that has the old ledger files"
	case a.waitsForKeeper(err):
		line = "waiting for your keeper to report to this service"
	case isPassing(err):
		if a.noWait && command.Unreachable(err) {
			return false
		}
		// The next round may meet another key, if the recovery has begun again.
		a.disconnect()
		line = "waiting for a node at " + a.conn.URL + ", which is not ready or does not respond"
	default:
		return false
	}
	if line != a.said {
		a.said = line
		a.say("%s", line)
	}
	return true
}

// waitsForProof gives new nodes the time to fetch old ledger files, and the address the chance to lead to another node.
func (a *approveCommand) waitsForProof() bool {
	a.attempt.noProofSince = cmp.Or(a.attempt.noProofSince, time.Now())
	return a.mayWait(a.attempt.noProofSince, proofTime)
}

// waitsForKeeper is for a command that has met a new node before the member's keeper has.
func (a *approveCommand) waitsForKeeper(err error) bool {
	refusal, ok := errors.AsType[*signing.Error](err)
	limit := keeperTime
	if a.replaceOriginal { // while the original runs, a keeper reports to a restore only once its host has signed the key
		limit = hostTime
	}
	return ok && refusal.SilentKeeper && !a.noWait && a.mayWait(a.attempt.reached, limit)
}

// mayWait gives one wait at most a quarter of --timeout, so that the command ends with its reason.
func (a *approveCommand) mayWait(since time.Time, limit time.Duration) bool {
	return time.Since(since) < min(limit, cmp.Or(a.conn.Timeout/4, limit))
}

// isPassing reports whether an error is one of nodes that start, end or elect a primary.
func isPassing(err error) bool {
	reason := signing.ReasonOf(err)
	refused, isRefusal := errors.AsType[*synod.Error](err)
	switch {
	case errors.As(err, new(*command.UnverifiedError)):
		return false
	case reason != "":
		return reason == signing.ReasonAgain || reason == signing.ReasonNotOpen
	case errors.Is(err, errNoService), errors.Is(err, client.ErrInvalid):
		return true
	case isRefusal:
		return refused.Status > http.StatusInternalServerError || refused.Code == synod.CodeFrontendNotOpen || refused.Code == synod.CodeSessionConsistencyLost
	}
	return command.Unreachable(err) || errors.Is(err, context.DeadlineExceeded) || errors.As(err, new(*tls.CertificateVerificationError))
}

func (a *approveCommand) disconnect() {
	if a.client != nil {
		a.client.Close()
		a.client = nil
	}
}

// finish prints the result of the last round.
func (a *approveCommand) finish(err error) error {
	waits, isWait := errors.AsType[waitsForMembers](err)
	if err != nil && !isWait {
		if errors.Is(err, errNodesWork) || errors.Is(err, errNoHostYet) {
			return hint.Add(err, "run the command again, or wait longer with --timeout")
		}
		return withRemedy(err)
	}
	result := a.attempt.result
	result.Waiting = waits.Waiting
	line := "the service " + result.ServiceKey
	switch {
	case !result.Open:
		line += " is not open yet"
	case isWait:
		line += " is open, but clients with a trust file do not accept its new key yet"
	case a.attempt.noQuorum:
		line += " has no recovery to approve, but no majority of its nodes confirms that it still runs"
		command.Note(a.env, "%s", command.NoQuorumHint)
	case a.attempt.isCopy:
		line += " is open as a copy, so trust files do not accept its key"
	default:
		line += " is open, and needs nothing more from you"
	}
	return cmp.Or(a.printer.Brief().Line(result, "%s", line), err)
}
