package client

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/consortium/charter"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

// Activate makes a founder active, if the service is as the founders' charter says. charterFile has the content
// of the file that synod charter write has written. Whoever has started the service could have changed its members,
// their encryption keys, its rules or its code, and an active member's recovery share goes to the key that the service has.
//
// Activate refuses whatever a person has to judge, such as a change since the founding. For that, and for a member who
// is admitted later, use the command synod member activate.
func (m *Member) Activate(ctx context.Context, charterFile []byte) (synod.TxID, error) {
	err := m.checkCharter(ctx, charterFile)
	if err != nil {
		return synod.TxID{}, fmt.Errorf("the member was not activated: %w", err)
	}
	return m.ActivateUnchecked(ctx)
}

// ActivateUnchecked makes an accepted member active, whatever the service is: UpdateStateDigest, then Ack.
// It is for a program that has started the service itself, or has checked it already.
func (m *Member) ActivateUnchecked(ctx context.Context) (synod.TxID, error) {
	digest, err := m.UpdateStateDigest(ctx)
	if err != nil {
		return synod.TxID{}, err
	}
	return m.Ack(ctx, digest)
}

func (m *Member) checkCharter(ctx context.Context, file []byte) error {
	if len(file) == 0 {
		return errors.New("the charter is empty: write one with synod charter write")
	}
	in := charter.Input{
		ServiceCertificate: string(m.client.serviceCert), Charter: file,
		Time: time.Now(), Nonce: hex.EncodeToString([]byte(rand.Text())), Roots: trust.RootsIn(ctx),
	}
	result, err := charter.Run(in, func(path string) (evidence.Response, error) {
		resp, err := m.client.Do(ctx, Request{Method: http.MethodGet, Path: path})
		if resp == nil {
			return evidence.Response{}, err
		}
		return evidence.Response{Status: resp.Status, Body: resp.Body}, nil // the check judges a refusal
	})
	switch {
	case err != nil:
		return err
	case !result.Accepted:
		return result.Err()
	case !slices.Contains(result.Founders, m.ID()):
		return fmt.Errorf("the charter does not name the member %s, so its keys were not compared: use synod member activate", string(m.ID()))
	case result.FoundedOnHardware && !result.CodeCompared:
		return errors.New("the service runs on hardware, but the charter does not list the allowed code: write the charter with --policy")
	case len(result.Warnings) > 0:
		return fmt.Errorf("%s. To accept that, use synod member activate", strings.Join(result.Warnings, ". "))
	}
	return nil
}
