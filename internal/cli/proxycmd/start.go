package proxycmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/trust"
)

// startPause is the time after which a user learns that the start waits, and the pause between attempts.
const startPause = time.Second

// awaitService is for a proxy that starts while the nodes are down or are being recovered, as after a power cut. It would
// exit, and so stay down when the service is back. Instead it calls serve, and refuses requests until connect succeeds.
func (h *handler) awaitService(ctx context.Context, connect func(context.Context) (*client.Service, error), serve func()) (*client.Service, error) {
	brief, cancel := context.WithTimeout(ctx, startPause)
	defer cancel()
	service, err := connect(brief)
	if err != nil && brief.Err() != nil && !waitsForMembers(err) {
		service, err = connect(ctx) // the service may only be slow
	}
	for ctx.Err() == nil {
		reason := reasonToWait(err)
		if reason == nil {
			break
		}
		h.starting.Store(&reason)
		h.warn(reason.Error())
		serve()
		err = ctxtime.Sleep(ctx, startPause)
		if err == nil {
			service, err = connect(ctx)
		}
	}
	return service, err
}

// reasonToWait returns nil unless err is a failure that can pass by itself.
func reasonToWait(err error) error {
	switch {
	case waitsForMembers(err):
		return fmt.Errorf("the proxy waits until members have finished the recovery: %w", err)
	case client.StageOf(err) == client.StageConnection && !errors.Is(err, client.ErrNoRoots):
		return fmt.Errorf("the proxy waits until a node serves: %w", err)
	}
	return nil
}

func waitsForMembers(err error) bool {
	refused, ok := errors.AsType[*client.IdentityError](err)
	return ok && (refused.Reason == trust.ReasonNotOpen || refused.Reason == trust.ReasonNoSuccession)
}
