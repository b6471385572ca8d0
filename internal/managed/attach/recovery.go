package attach

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/base/words"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/provision/plan"
	"synod/internal/member/candidate"
	"synod/internal/net/transport"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// networkMax bounds a response to /node/network, in bytes.
const networkMax = 1 << 20

// offer is a node that says that it recovers the service. Nothing has proven that, so it only leads to a notification.
type offer struct{ url, key string }

// findRecovery looks for hosts that offer their ledgers during an outage. It sets Status.Waiting, and corrects available.
func (f *follower) findRecovery(ctx context.Context, available *model.Condition) {
	status := &f.net.Status
	offers := f.offers(ctx)
	if len(offers) == 0 {
		status.Waiting = nil
		return
	}
	// Each host offers under its own key, but people must hear of one recovery.
	waiting := model.Waiting{For: model.WaitingForVotes, Candidate: offers[0].key, Since: time.Now().UTC()}
	if status.Waiting != nil {
		waiting = *status.Waiting
	}
	waiting.People = !f.keepersReady || time.Since(waiting.Since) >= model.KeepersTime
	// Of equal offers, keepers take that with the lowest key. If another one is longer, the command names it.
	lowest := slices.MinFunc(offers, func(a, b offer) int { return strings.Compare(a.key, b.key) })
	waiting.Command = "synod recovery approve --as MEMBER --policy trust.json --url " + lowest.url
	waiting.Message = "hosts offer their ledgers, and the members' keepers approve the longest"
	if waiting.People {
		waiting.Message = "hosts offer their ledgers, and the members have to approve the longest"
	}
	status.Waiting = &waiting
	available.Reason = model.ReasonNotOpen(tables.ServiceRecovering)
	available.Message = "the service has lost its quorum: " + waiting.Message
}

func (f *follower) offers(ctx context.Context) []offer {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	urls, lost := f.contacts.urls(), model.ServiceKey(f.net.Status.ServiceCertificate)
	found := make([]offer, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		// Goroutines: one for each address, with a timeout. offers waits.
		asking.Go(func() { found[i] = offerAt(ctx, notify.Guard{Allowed: f.contacts.named}, url, lost) })
	}
	asking.Wait()
	return slices.DeleteFunc(found, func(o offer) bool { return o.key == "" })
}

// offerAt returns zero unless the node at an address recovers the service with a key.
func offerAt(ctx context.Context, guard notify.Guard, url, lost string) offer {
	shown, err := networkAt(ctx, guard, url)
	if err != nil || !plan.IsRecovering(shown.ServiceStatus) {
		return offer{}
	}
	cl, err := client.Dial(url, client.WithServiceCertificate([]byte(shown.ServiceCertificate)), client.WithExpiredCertificates(),
		client.WithDialer(guard.Dial), client.WithRetries(0))
	if err != nil {
		return offer{}
	}
	defer cl.Close()
	previous, err := candidate.Previous(ctx, cl)
	if err != nil || previous.Fingerprint() != lost {
		return offer{}
	}
	return offer{url, model.ServiceKey(shown.ServiceCertificate)}
}

// networkAt asks whichever service responds at an address. candidate.Reach would follow a host's redirect to any
// other address, and send its request there.
func networkAt(ctx context.Context, guard notify.Guard, url string) (shown nodewire.Network, err error) {
	web := transport.Direct(transport.Unverified())
	web.DialContext, web.DisableKeepAlives = guard.Dial, true
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/node/network", http.NoBody)
	if err != nil {
		return shown, err
	}
	resp, err := web.RoundTrip(req)
	if err != nil {
		return shown, err
	}
	defer resp.Body.Close()
	body, err := textfile.ReadAll(resp.Body, networkMax)
	if err != nil {
		return shown, err
	}
	err = json.Unmarshal(body, &shown)
	return shown, err
}

// tellOfRecovery tells people that the service has a new key. Keepers may have been faster than any alert.
func (f *follower) tellOfRecovery(ctx context.Context, certificate string) {
	key, name := model.ServiceKey(certificate), f.net.ID.Name
	err := f.Notify(notify.Notification{
		ID: "recovered-" + strings.ToLower(name) + "-" + key, State: notify.Began, Kind: notify.KindVote, At: time.Now().UTC(), Network: name,
		Title: "Recovery: the service has a new key",
		Text:  "Members have signed the key " + words.ShortID(key) + ", and the service has kept all transactions that this server had seen. Nobody has to act.",
	})
	if err != nil && !errors.Is(err, notify.ErrNotStored) {
		f.Log.WarnContext(ctx, "failed to notify of a recovery", "network", name, "err", err.Error())
	}
}
