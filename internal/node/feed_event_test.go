package node_test

import (
	"cmp"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"synod/app"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// bankEvents has rows such as "north 1". Each event function gives a bank only its own.
const bankEvents = `
const rowOf = (change) => ccf.bufToStr(change.writes[0].value);
export const broken = (request, change) => { throw new RangeError("PRIVATE " + rowOf(change)); };
export const own = async (request, change) => rowOf(change).startsWith(request.caller.data.bank) ? rowOf(change) : undefined;
export const upper = async (request, change) => (await own(request, change))?.toUpperCase();
export const endless = () => { for (;;); };
export const allow = () => ({});
export function put(request) { ccf.kv.invoices.set(ccf.strToBuf("k"), request.body.arrayBuffer()); return {}; }`

const eventFailed = "InternalError: The feed's event function has failed. Resume when the application is corrected."

// deployBankFeed deploys bankEvents with an event function, or with none for "".
func (s *service) deployBankFeed(event string, more ...client.Action) {
	s.t.Helper()
	feed := object{"maps": []string{"invoices"}, "every_row": event == ""}
	if event != "" {
		feed["event"] = event
	}
	s.pass(append(more, client.Action{Name: "set_js_app", Args: object{"bundle": object{
		"modules": []any{object{"name": "main.js", "module": bankEvents}},
		"metadata": object{"endpoints": object{
			"/put": object{"post": object{
				"js_module": "main.js", "js_function": "put", "mode": "readwrite", "forwarding_required": "always", "authn_policies": []string{},
			}},
			"/feed": object{"get": object{
				"js_module": "main.js", "js_function": "allow", "mode": "readonly", "forwarding_required": "never", "authn_policies": []string{"user_cert"},
				"openapi": object{"x-synod-feed": feed},
			}},
		}},
	}}})...)
}

// wantNext compares the next events of a feed, or the reason of its end. It returns the last ID.
func (s *service) wantNext(lines <-chan string, want ...string) (id string) {
	s.t.Helper()
	deadline := time.After(time.Minute)
	for len(want) > 0 {
		select {
		case line := <-lines:
			if text, ok := strings.CutPrefix(line, "id: "); ok {
				id = text
				continue
			}
			if line == "" || line == ": feed" {
				continue
			}
			if !strings.HasSuffix(line, want[0]) {
				s.t.Fatalf("got %s, want %s", line, want[0])
			}
			want = want[1:]
		case <-deadline:
			s.t.Fatalf("got nothing, want %s", want[0])
		}
	}
	return id
}

func TestNoBankGetsAnotherBanksEvent(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, nil)
	s.open()
	other := testkit.Must(identity.NewUser("other", identity.Secp256r1, time.Now()))
	worksFor := func(p *identity.Participant, bank string) client.Action {
		return client.Action{Name: "set_user", Args: object{"cert": p.CertPEM, "user_data": object{"bank": bank}}}
	}
	limit := func(ms int) client.Action {
		return client.Action{Name: "set_js_runtime_options", Args: object{
			"max_heap_bytes": 100 << 20, "max_stack_bytes": 1 << 20, "max_execution_time_ms": ms, "return_exception_details": true,
		}}
	}
	put := func(rows ...string) {
		for _, row := range rows {
			s.request(s.nodes[0], "POST", "/app/put", row)
		}
	}

	// A feed of all rows ends when members deploy a function.
	s.deployBankFeed("", worksFor(s.user, "north"), worksFor(other, "south"), limit(5000))
	raw := s.follow(s.user, "/app/feed")
	s.deployBankFeed("own")
	north, south := s.follow(s.user, "/app/feed"), s.follow(other, "/app/feed")
	put("south 1", "north 1", "south 2", "north 2")
	s.wantNext(raw, "other events: open the feed again.")
	first := s.wantNext(north, `"north 1"`)
	s.wantNext(north, `"north 2"`)
	s.wantNext(south, `"south 1"`, `"south 2"`)
	s.wantNext(s.follow(s.user, "/app/feed?since="+first), `"north 2"`)
	s.wantNext(s.follow(other, "/app/feed?since=start"), `"south 1"`, `"south 2"`)

	// An open feed has the present function, and the caller's present data.
	s.deployBankFeed("upper", worksFor(s.user, "west"))
	put("north 3", "west 1")
	last := s.wantNext(north, `"WEST 1"`)

	// A failure tells nothing, and loses nothing.
	s.deployBankFeed("broken")
	put("west 2")
	last = cmp.Or(s.wantNext(north, eventFailed), last)
	log := s.nodes[0].said.String()
	if !strings.Contains(log, "RangeError") || !strings.Contains(log, "main.js:3") || strings.Contains(log, "PRIVATE") {
		t.Error("the log must have the exception's type and line, and not its message")
	}
	s.deployBankFeed("own")
	s.wantNext(s.follow(s.user, "/app/feed?since="+last), `"west 2"`)

	s.deployBankFeed("endless", limit(1000))
	s.wantNext(s.follow(s.user, "/app/feed?since="+last), eventFailed)
}

// Without that last line, synod app forward would take the end for a lost connection, and try for ever.
func TestFeedInGoSaysThatItsEventHasFailed(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	a := app.New("failing events")
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("invoices", []byte("k"), c.Request.Body)
		return nil
	})
	events := map[string]func(*app.Context, *app.State) (any, error){
		"/error":   func(*app.Context, *app.State) (any, error) { return nil, errors.New("PRIVATE") },
		"/no-json": func(*app.Context, *app.State) (any, error) { return math.NaN(), nil },
	}
	for path, event := range events {
		a.Get(path, app.ChangeFeed(app.Feed{Maps: []string{"invoices"}, Event: event}), app.UserCert).Historical()
	}
	s := start(t, a)
	s.open()
	s.request(s.nodes[0], "POST", "/app/put", "north 1")
	for path := range events {
		s.wantNext(s.follow(s.user, "/app"+path+"?since=start"), eventFailed)
	}
	log := s.nodes[0].said.String()
	if !strings.Contains(log, "GET /app/error has failed") || strings.Contains(log, "PRIVATE") {
		t.Error("the log must name the feed, and not quote the error")
	}
}
