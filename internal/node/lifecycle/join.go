package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/net/transport"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/filesync"
	"synod/internal/node/host"
	"synod/internal/node/join"
	"synod/internal/store/tables"
)

// Joiner makes this node a replica of an existing service. It runs before the replica, and
// has no state.
type Joiner struct {
	JoinerDeps
	initial *filesync.SnapshotLoader
	client  *join.Client
}

// JoinerDeps has what the Joiner uses of its node. All fields are required.
type JoinerDeps struct {
	Config   *config.Config
	Log      core.Logger
	Progress *core.Progress
	ID       *core.Identity
	Origin   *core.Origin
	Life     *core.LifeCycle
	Machine  *apply.Machine
	Replica  *consensus.Replica
	Roster   *core.Roster
	Host     *host.Host

	// AcceptKeys is the key gate's Accept.
	AcceptKeys func(k *custody.Keys, origin synod.SeqNo, recovering bool) error
}

// NewJoiner returns the part that joins a service.
func NewJoiner(initial *filesync.SnapshotLoader, client *join.Client, deps JoinerDeps) *Joiner {
	return &Joiner{JoinerDeps: deps, initial: initial, client: client}
}

// Join sends requests until the service trusts this node, and then makes it a replica.
func (j *Joiner) Join(ctx context.Context) error {
	web := transport.Direct(j.client.TLSConfig())
	web.DisableKeepAlives = true // the same address can lead to another node each time
	client := &http.Client{
		Transport:     web,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       join.TryTimeout,
	}
	target := j.Config.Command.Join.TargetRPCAddress
	var pause time.Duration
	j.client.KeyProof = j.client.ProveKey(ctx)
	proof, err := join.ProveUser(j.ID.Node)
	if err != nil {
		j.Log.WarnIfFailed(ctx, "cannot prove this node's user; members have to trust this node, also before the service is open", err)
	} else {
		defer proof.Close()
	}
	waiting := false
	for {
		err := j.client.Releases.Run(ctx) // the target may have been away at the start
		if err != nil {
			return err
		}
		response, next, err := j.client.AskToJoin(ctx, client, target, j.initial.From())
		isTrusted := err == nil && response != nil && response.NetworkInfo != nil
		if isTrusted {
			err = j.fetchSnapshot(ctx, target)
		}
		if errors.Is(err, join.ErrSnapshotTooOld) {
			hasNewer := j.initial.ChooseNewer(ctx, target)
			if hasNewer {
				continue
			}
		}
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the node was told to stop
		case errors.Is(err, join.ErrRefused), isTrusted && err != nil && !errors.Is(err, filesync.ErrAskAgain):
			return err
		case err != nil:
			j.Log.LogAttrs(ctx, slog.LevelWarn, "join request failed; retrying", slog.String("target", target), slog.String("err", err.Error()))
			pause = j.Config.Command.Join.RetryTimeout
			// After a redirect, the primary may have changed. The first node knows the new
			// one.
			target = j.Config.Command.Join.TargetRPCAddress
		case next != "":
			j.Log.Info(ctx, "Target node redirected to "+next)
			target = next
		case isTrusted:
			return j.becomeReplica(ctx, response)
		case !waiting:
			waiting = true
			j.Log.Info(ctx, fmt.Sprintf("Node %s is waiting for votes of members to be trusted", j.ID.Node))
		}
		pause = backoff.Next(pause, join.FirstRetry, j.Config.Command.Join.RetryTimeout)
		if ctxtime.Sleep(ctx, pause) != nil {
			return nil //nolint:nilerr // the node was told to stop
		}
	}
}

func (j *Joiner) fetchSnapshot(ctx context.Context, target string) error {
	ctx, done := j.Progress.Show(ctx)
	defer done()
	return j.initial.FetchWithheld(ctx, target)
}

// becomeReplica uses the service's response to make this node a replica, after the node was
// trusted.
func (j *Joiner) becomeReplica(ctx context.Context, response *join.Response) error {
	ctx, done := j.Progress.Show(ctx)
	defer done()
	network, start := response.NetworkInfo, response.Synod
	if start == nil || start.Origin == 0 {
		return fmt.Errorf("%w: the service does not run Synod", join.ErrRefused)
	}
	if _, ok := join.SpokenJoins.Agree(join.Versions{Oldest: start.Version, Newest: start.Version}); !ok {
		return fmt.Errorf("%w: the service uses version %d of the join protocol, this node supports %d to %d: upgrade one release at a time",
			join.ErrRefused, start.Version, join.SpokenJoins.Oldest, join.SpokenJoins.Newest)
	}
	if err := j.AcceptKeys(&network.Keys, start.Origin, network.PublicOnly); err != nil {
		return fmt.Errorf("%w: %w", join.ErrRefused, err)
	}
	j.Host.Issuer, j.Host.Subject = network.COSESignaturesConfig.Issuer, network.COSESignaturesConfig.Subject
	if err := j.ID.UsePeerCertificate(network.EndorsedCertificate); err != nil {
		return err
	}
	j.Roster.AddPeers(start.Peers)
	if network.PublicOnly {
		j.Life.HidePrivate()
	}
	j.Origin.Store(uint64(start.Origin))
	j.Machine.After(start.Origin)
	if start.Origin > 1 && network.ServiceStatus != string(tables.ServiceOpen) {
		j.Life.AwaitOpening(start.Origin - 1)
	}
	begin, err := j.initial.Load(ctx, start)
	if err != nil {
		return err
	}
	if err := j.Replica.Join(begin); err != nil {
		return err
	}
	j.Life.EnterService()
	j.Log.Info(ctx, "Node has now joined the network as node "+string(j.ID.Node))
	return nil
}
