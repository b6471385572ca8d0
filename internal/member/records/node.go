package records

import (
	"context"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/member/state"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

const (
	pause = 50 * time.Millisecond
	// attemptsMax bounds the wait for a commit, which usually takes one interval between signatures.
	attemptsMax = 400
	// originalTimeout bounds the request to a service that is probably lost.
	originalTimeout = 3 * time.Second
)

// Ask runs a function of package signing, and gets it the responses that it needs.
func Ask[T any](ctx context.Context, cl *client.Client, decide func(*evidence.Gatherer) (T, error)) (T, error) {
	for attempt := 1; ; attempt++ {
		result, err := askOnce(ctx, cl, decide)
		if signing.ReasonOf(err) != signing.ReasonAgain || attempt == attemptsMax {
			return result, err
		}
		ended := ctxtime.Sleep(ctx, pause)
		if ended != nil {
			return result, err
		}
	}
}

// askOnce returns no decision that has missed a response, even if the function has gone on without it.
func askOnce[T any](ctx context.Context, cl *client.Client, decide func(*evidence.Gatherer) (T, error)) (T, error) {
	var failure error
	node := &evidence.Gatherer{Responses: map[string]evidence.Response{}}
	node.Fetch = func(path string) {
		if failure != nil {
			return
		}
		response, err := state.Get(ctx, cl, path)
		if response == nil {
			failure = err
			return
		}
		node.Responses[path] = evidence.Response{Status: response.Status, Body: response.Body}
	}
	result, err := decide(node)
	if failure != nil {
		var none T
		return none, failure
	}
	return result, err
}

// TrustFile is signing.TrustFile for the service that a client trusts.
func TrustFile(ctx context.Context, cl *client.Client, base *evidence.Policy) (*signing.File, error) {
	return Ask(ctx, cl, func(node *evidence.Gatherer) (*signing.File, error) {
		return signing.TrustFile(node, string(cl.ServiceCertificate()), base)
	})
}

// TrustFileAfterLoss makes a trust file that names no code, for a recovery that has lost the floor of an old file. The caller
// has checked that the old file's members have signed the client's key. The members are then the word of that service.
func TrustFileAfterLoss(ctx context.Context, cl *client.Client, old *evidence.Policy) (*evidence.Policy, error) {
	file, err := TrustFile(ctx, cl, nil)
	if err != nil {
		return nil, err
	}
	file.Policy.Consortium.Threshold = old.Consortium.Needed(len(file.Policy.Consortium.Members))
	return file.Policy, nil
}

// Offer is signing.ReadOffer.
func Offer(ctx context.Context, cl *client.Client, certificate string) (*recovery.Offer, error) {
	return Ask(ctx, cl, func(node *evidence.Gatherer) (*recovery.Offer, error) { return signing.ReadOffer(node, certificate) })
}

// Judge is signing.Judge.
func Judge(ctx context.Context, cl *client.Client, offer *recovery.Offer, facts signing.Facts) (*recovery.Verdict, error) {
	return Ask(ctx, cl, func(node *evidence.Gatherer) (*recovery.Verdict, error) { return signing.Judge(node, offer, facts) })
}

// Status is signing.ReadStatus for the service that a client trusts.
func Status(ctx context.Context, cl *client.Client, policy *evidence.Policy) (*signing.Status, error) {
	return Ask(ctx, cl, func(node *evidence.Gatherer) (*signing.Status, error) {
		return signing.ReadStatus(node, string(cl.ServiceCertificate()), policy, trust.RootsIn(ctx))
	})
}

// isRunning reports whether a service still has a majority of its nodes. A node that has outlived its
// service responds too, but not to a linearizable read. This prevents a mistake: a host can hide a service.
func isRunning(ctx context.Context, service signing.Original) bool {
	cl, err := client.Dial(service.Address, client.WithServiceCertificate([]byte(service.Certificate)), client.WithExpiredCertificates())
	if err != nil {
		return false
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(ctx, originalTimeout)
	defer cancel()
	_, err = state.AskMajority(ctx, cl)
	return err == nil
}
