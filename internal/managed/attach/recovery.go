package attach

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/words"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/provision/plan"
	"synod/internal/member/candidate"
	"synod/internal/store/tables"
)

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
	waiting.Command = "synod recovery approve --as MEMBER --policy trust.json --url " + offers[0].url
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
		asking.Go(func() { found[i] = offerAt(ctx, url, lost) })
	}
	asking.Wait()
	return slices.DeleteFunc(found, func(o offer) bool { return o.key == "" })
}

// offerAt returns zero unless the node at an address recovers the service with a key.
func offerAt(ctx context.Context, url, lost string) offer {
	cl, shown, err := candidate.ReachWithin(ctx, url, contactTimeout, client.WithoutProxy(), client.WithRetries(0))
	if err != nil {
		return offer{}
	}
	defer cl.Close()
	if !plan.IsRecovering(shown.Status) {
		return offer{}
	}
	previous, err := candidate.Previous(ctx, cl)
	if err != nil || previous.Fingerprint() != lost {
		return offer{}
	}
	return offer{url, shown.Key}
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
