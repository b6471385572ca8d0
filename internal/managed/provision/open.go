package provision

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"synod/client"
	"synod/internal/base/reboot"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/attest"
	"synod/internal/govwire"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
	nodeneeds "synod/internal/script/needs"
)

// open opens a new service, with its first application or its ledger's settings.
func (w *worker) open(ctx context.Context, c *client.Client) error {
	d := w.net.Desired
	if d.HasFirstApp() {
		if err := servesSample(ctx, c); err != nil {
			return err
		}
	}
	if d.AfterReboot == reboot.SealedResume {
		if err := canSeal(ctx, c); err != nil {
			return err
		}
	}
	var actions []client.Action
	if d.HasFirstApp() || d.Kind == model.KindLedger {
		// Members may have replaced the constitution already. An action that it lacks would keep the service closed.
		constitution, err := c.Get(ctx, govwire.PathConstitution, nil)
		if err != nil {
			return fmt.Errorf("read the constitution: %w", err)
		}
		if bytes.Contains(constitution.Body, fmt.Appendf(nil, "actions.set(%q", genesis.SetupAction)) {
			if err := meetsNeeds(ctx, c, constitution.Body); err != nil {
				return err
			}
			actions = append(actions, client.Action{Name: genesis.SetupAction})
		}
	}
	actions = append(actions, client.Action{Name: "transition_service_to_open", Args: map[string]any{"next_service_identity": w.seen.Service.Certificate}})
	return w.m.o.Operator.Act(ctx, c, actions...)
}

// servesSample returns an error if the nodes cannot serve the sample because they run a native
// application.
func servesSample(ctx context.Context, c *client.Client) error {
	application, err := c.Application(ctx)
	if err == nil && application == client.ApplicationNative {
		err = &model.Error{
			Code: model.CodeNativeApplication, Target: model.TargetApplication,
			Message: "This server's nodes run a native application, which cannot serve JavaScript. Create the network with the application " + model.AppCustom + ".",
		}
	}
	return err
}

// meetsNeeds returns an error if the nodes are too old for the bundle that a constitution installs. The management API
// knows only the name of a chosen release, and a Kubernetes resource does not pass through it.
func meetsNeeds(ctx context.Context, c *client.Client, constitution []byte) error {
	list := nodeneeds.In(constitution)
	if len(list) == 0 {
		return nil
	}
	var version nodewire.Version
	_, err := c.Get(ctx, "/node/version", &version)
	if err == nil && list.IsLackedBy(version.CCFVersion) {
		err = &model.Error{
			Code: model.CodeInvalidContent, Target: model.TargetApplication,
			Message: "The nodes run " + version.CCFVersion + ", which is too old for this application. Delete the network, and create it with a later release or another application.",
		}
	}
	return err
}

// canSeal returns an error if the nodes' platform has no sealing keys. Founders would otherwise learn at the
// first reboot that their choice has no effect.
func canSeal(ctx context.Context, c *client.Client) error {
	var sealing nodewire.Sealing
	_, err := c.Get(ctx, "/node/sealing", &sealing)
	if err == nil && strings.Contains(sealing.SealingKey, attest.ErrNoSealingKey.Error()) {
		err = &model.Error{
			Code: model.CodeInvalidContent, Target: model.TargetAfterReboot,
			Message: "This server's nodes cannot seal, because they run on Intel TDX or on Azure's confidential virtual machines. Delete the network, and create it with Keepers or People.",
		}
	}
	return err
}
