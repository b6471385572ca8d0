package keeper

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/base/redact"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/trusted"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
	"synod/internal/store/keyfile"
	"synod/internal/trust/evidence"
)

const (
	// lostInterval is the longest pause while the service is lost, because each step of a recovery takes a round.
	lostInterval = 500 * time.Millisecond
	// overdueAfter is the time after the wait from which an outage raises an alert.
	overdueAfter = 5 * time.Minute
)

// Keeper acts for one member in one service. It belongs to one goroutine.
type Keeper struct {
	redact.Struct

	options       Options
	settings      *stored
	signer        client.Signer
	credential    state.Credential
	encryptionKey crypto.Decrypter // nil for a member without a share
	hosts         []string         // the fingerprints of Settings.Hosts
	trust, code   *evidence.Policy
	monitor       *monitor.Monitor

	mandate      mandate
	helperTested time.Time // see testHelper
	hostsSeenAt  string    // the digest of the members when noteHosts last asked
	votesSeenAt  string    // the digest of the votes when noteBans last read them
	// The voteDigests of the saved proposals with the member's yes: those that are open, and the last that have passed, newest first.
	open, passed []string

	signed *delegation.Succession // the result of lastSigned, or nil if the record may have changed since

	clock  clock
	upkeep upkeep
	nodes  []*node // that have responded to this round's survey
}

// Outcome is the result of a round.
type Outcome struct {
	State delegation.State
	// Reason says why the keeper is blocked, or what it waits for. It is public.
	Reason string
	Remedy delegation.Remedy // only if it is blocked
	Alerts []monitor.Alert
	// Address is that of the candidate, if there is one.
	Address string
	Poll    monitor.Outcome
	Pause   time.Duration // until the next round
}

// refusal is a reason to call the member. Its text is public.
type refusal struct {
	text   string
	remedy delegation.Remedy
}

func (r *refusal) Error() string { return r.text }

func refuse(remedy delegation.Remedy, format string, a ...any) error {
	return &refusal{text: printable.OneLine(fmt.Sprintf(format, a...)), remedy: remedy}
}

// take sorts an error: a refusal or a failure of the disk blocks the keeper, and all others may pass by themselves.
func (out *Outcome) take(err error) {
	if err == nil {
		return
	}
	refused, ok := errors.AsType[*refusal](err)
	if !ok {
		out.Poll.Warnings = append(out.Poll.Warnings, err.Error())
	}
	if !ok && errors.As(err, new(*fs.PathError)) {
		refused = errDisk
	}
	if refused != nil && out.State != delegation.Blocked {
		out.State, out.Reason, out.Remedy = delegation.Blocked, refused.text, refused.remedy
	}
}

var errDisk = &refusal{"the keeper cannot save its state", delegation.RemedyDisk}

// Open takes the directory of Setup, until Close.
func Open(o Options) (*Keeper, error) {
	settings, err := o.load()
	if err != nil {
		return nil, err
	}
	// A first poll believes any rules and code. Only the set-up compares these with the member's policy.
	key, err := monitor.Directory(o.Dir).PolledKey()
	if err != nil {
		return nil, hint.Add(err, "run synod keeper setup with a new --dir")
	}
	// A keeper that was upgraded during an outage completes no poll, but AnchorFile must exist.
	_ = o.ownState().Migrate(context.Background(), key) //nolint:errcheck // each round reports a file that is damaged or cannot be written
	return open(o, settings)
}

func open(o Options, settings *stored) (*Keeper, error) {
	k, err := load(o, settings)
	if err != nil {
		return nil, err
	}
	k.encryptionKey, err = o.readEncryptionKey()
	if err != nil {
		return nil, err
	}
	k.monitor, err = monitor.Open(k.monitorConfig(), monitor.Directory(o.Dir), k.settings.Wait+overdueAfter)
	if err != nil {
		return nil, err
	}
	return k, nil
}

func (k *Keeper) monitorConfig() monitor.Config {
	cfg := k.options.monitorConfig(k.settings)
	cfg.Keeper.Nodes = k.survey
	cfg.Keeper.CheckRecovery = k.checkFollowed
	return cfg
}

// load reads all files at once, so that a damaged one shows before a recovery needs it.
func load(o Options, settings *stored) (*Keeper, error) {
	k := &Keeper{options: o, settings: settings}
	key, err := keyfile.ReadKey(o.path(keyFile))
	if err != nil {
		return nil, err
	}
	k.signer, err = client.NewKeeperSigner(settings.Delegation, key)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: run synod keeper setup again", o.Dir, err)
	}
	k.credential = func() ([]client.Option, error) { return certificateFor(key) }
	for _, cert := range settings.Hosts {
		host, err := trusted.Parse([]byte(cert))
		if err != nil {
			return nil, fmt.Errorf("%s: hosts: %w", o.path(settingsFile), err)
		}
		k.hosts = append(k.hosts, host.Fingerprint())
	}
	k.mandate, err = o.readMandate()
	if err != nil {
		return nil, err
	}
	k.trust, err = o.readPolicy(trustFile)
	if err != nil {
		return nil, err
	}
	k.code, err = o.readPolicy(policyFile)
	return k, err
}

// Close ends the connections, and releases the directory.
func (k *Keeper) Close() { k.monitor.Close() }

// Settings returns those in use.
func (k *Keeper) Settings() Settings { return k.settings.Settings }

// SetURLs replaces the addresses of the nodes until Close.
func (k *Keeper) SetURLs(urls []string) { k.settings.URLs = urls }

// Round polls the service, takes the next step of a recovery if it is lost, and reports. An error ends the keeper.
func (k *Keeper) Round(ctx context.Context) (Outcome, error) {
	defer k.closeNodes()
	ctx = state.WithCredential(ctx, k.credential)
	began := k.options.now()
	poll, unsaved := k.monitor.Poll(ctx)
	if poll.State == nil {
		return Outcome{}, unsaved
	}
	if poll.Baseline == nil {
		return Outcome{}, fmt.Errorf("the keeper has never completed a poll: %w", poll.Failure)
	}
	k.clock.note(began, poll, k.hasQuorum())
	out := Outcome{State: delegation.Ready, Alerts: poll.Alerts, Poll: poll, Pause: k.settings.Interval}
	out.Poll.Warnings = slices.DeleteFunc(slices.Clone(poll.Warnings), isOfTrustFile) // keepUp renews that file
	if unsaved != nil {
		out.take(unsaved)
		out.take(errDisk)
	} else {
		k.passed = slices.Concat(voteDigests(poll.Supported), k.passed[:min(len(k.passed), delegation.VotesMax/4)])
	}
	out.take(k.rereadTrustFile(poll.State))
	alerts := poll.Blocking()
	if len(alerts) > 0 {
		out.take(refuse(delegation.RemedyAccept, "the keeper has raised an alert of the kind %s, which the member has not accepted", alerts[0].Kind))
	}
	if poll.Failure != nil {
		k.whileLost(ctx, &out)
		return out, ctx.Err()
	}
	k.whileRunning(ctx, &out, poll)
	k.reportToRestores(ctx, k.monitor.Client(), &out)
	return out, ctx.Err()
}

// whileRunning is the rest of a round in which a node has proven the history.
func (k *Keeper) whileRunning(ctx context.Context, out *Outcome, poll monitor.Outcome) {
	cl := k.monitor.Client()
	err := k.noteHosts(ctx, cl, &poll.Baseline.Anchor)
	if err != nil {
		out.take(err)
		return // a report would tell the members that the keeper holds the removal of a host
	}
	out.take(k.saveMandate())
	out.take(k.checkHosts(poll.State))
	out.take(k.noteBans(ctx, cl, poll.State))
	if out.State == delegation.Ready {
		out.take(k.keepUp(ctx, cl, poll))
	}
	out.take(k.checkRemovals(ctx, cl, poll.State))
	err = k.report(ctx, cl, out)
	if err != nil && !synod.HasStatus(err, http.StatusUnauthorized) {
		out.take(err)
		return
	}
	k.mandate.Revoked = err != nil
	if k.mandate.Revoked {
		// The replacement of its member's key also raises an alert, but accepting that would not help.
		out.State, out.Reason, out.Remedy = delegation.Blocked, errRevoked.text, errRevoked.remedy
	}
	out.take(k.saveMandate())
}

// report tells the members, by way of a node, what the keeper would do.
func (k *Keeper) report(ctx context.Context, cl *client.Client, out *Outcome) error {
	ctx, cancel := context.WithTimeout(ctx, k.settings.Timeout)
	defer cancel()
	payload, err := delegation.Report{
		State: out.State, Reason: out.Reason, Holds: out.Poll.Verified.Root.TxID, Tables: out.Poll.Baseline.Anchor.Tables,
		Remedy:          out.Remedy,
		Votes:           slices.Concat(k.passed, k.open),
		Signed:          k.lastSigned(),
		IntervalSeconds: uint32(math.Ceil(k.settings.Interval.Seconds())),
	}.Encode()
	if err != nil {
		return err
	}
	return client.NewMember(cl, k.signer).SubmitKeeperReport(ctx, payload)
}
