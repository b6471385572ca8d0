package portal

import (
	"context"
	"strings"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/model"
)

// eraseEvery is the time between two looks for indexes with transactions that the nodes have pruned.
const eraseEvery = 5 * time.Second

// Erase removes the index of a network's tables whenever its nodes have pruned further, until the context ends. The
// next visitor would replace it too, but may never come.
func (p *Portal) Erase(ctx context.Context) error {
	for ctxtime.Sleep(ctx, eraseEvery) == nil {
		err := p.eraseTables(ctx)
		if err != nil && ctx.Err() == nil {
			p.c.Logger.WarnContext(ctx, "failed to remove an outdated index of tables; retrying", "err", err.Error())
		}
	}
	return nil
}

func (p *Portal) eraseTables(ctx context.Context) error {
	if p.c.Tables == nil {
		return nil
	}
	services := p.c.Tables.Services()
	if len(services) == 0 {
		return nil
	}
	networks, err := p.c.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	for _, n := range networks {
		for _, service := range services {
			isOutdated := n.Status.Retention != nil && strings.HasPrefix(service, n.ID.Key()+" ") && service != serviceOf(n)
			if isOutdated {
				err = p.c.Tables.Discard(ctx, service)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
