package alerts

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

func TestAlertIsToldOnlyOnceAReceiverHasAcceptedIt(t *testing.T) {
	var status atomic.Int64
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	defer web.Close()
	type attempt struct {
		status int
		lasts  time.Duration
		want   notify.Outcome
	}
	for name, tt := range map[string]struct {
		kind     string // that the receiver wants
		silenced bool
		attempts []attempt
	}{
		"a receiver comes back":  {notify.KindAlert, false, []attempt{{503, time.Minute, notify.Waiting}, {204, time.Hour, notify.Delivered}}},
		"a receiver refuses":     {notify.KindAlert, false, []attempt{{403, time.Minute, notify.Failed}, {204, time.Hour, notify.Failed}}},
		"a receiver stays down":  {notify.KindAlert, false, []attempt{{503, 25 * time.Hour, notify.Failed}}},
		"a receiver wants votes": {notify.KindVote, false, []attempt{{204, time.Minute, notify.NoReceiver}}},
		"a silence":              {notify.KindAlert, true, []attempt{{204, time.Minute, Silenced}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := start(t)
			receiver := notify.Channel{URL: web.URL, Secret: "whsec_" + strings.Repeat("QUJD", 10), Kinds: []string{tt.kind}}
			o := notify.Options{Document: newDocument(t), Channels: []notify.Channel{receiver}, Log: slog.New(slog.DiscardHandler)}
			n := testkit.Must(notify.New(t.Context(), o))
			s.a.o.Notify = n.Send
			if tt.silenced {
				testkit.Must(s.a.Silence(Silence{Until: s.now.Add(time.Hour)}, s.now))
			}
			s.set("False", model.SeverityError)
			s.pass(2 * time.Minute)
			for _, a := range tt.attempts {
				status.Store(int64(a.status))
				ctx, cancel := context.WithTimeout(t.Context(), a.lasts)
				n.Drain(ctx)
				cancel()
				n = testkit.Must(notify.New(t.Context(), o)) // a restart
				s.a.o.OutcomeOf = n.OutcomeOf
				got := s.a.View(s.now, func(string) bool { return true }).Active
				if len(got) != 1 || got[0].Delivery != a.want || got[0].Told != (a.want == notify.Delivered) {
					t.Errorf("%s, after status %d: got %+v, want %s", name, a.status, got, a.want)
				}
			}
		})
	}
}
