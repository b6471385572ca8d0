package entries

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"synod/client"
	"synod/internal/ledgerapp/wire"
)

// ResetTime sets the time of new entries back, at most to now, and waits for the commit.
func (l *Ledger) ResetTime(ctx context.Context, now time.Time) (reset wire.TimeReset, _ error) {
	query := url.Values{"time": {wire.FormatTime(now)}}
	res, err := l.Call(ctx, client.Request{Method: http.MethodPost, Path: path("timeResets", query)})
	if err != nil {
		return reset, err
	}
	err = json.Unmarshal(res.Body, &reset)
	if err != nil {
		return reset, fmt.Errorf("transaction %s is committed, but its response cannot be read: %w", res.TxID, err)
	}
	return reset, nil
}
