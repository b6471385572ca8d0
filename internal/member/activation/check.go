package activation

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"time"

	"synod/client"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/readers"
	"synod/internal/member/ask"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/trust/evidence"
)

// historyTime bounds the reading of who could ever open the data. After it, the answer says what is unknown.
const historyTime = 10 * time.Second

// Check runs charter.Check on the service of a client. It fills in the service's certificate and the nonce,
// and the time unless in has one. A member may activate if the result's Err is nil.
func Check(ctx context.Context, c *client.Client, in charter.Input) (*charter.Result, error) {
	in.ServiceCertificate = string(c.ServiceCertificate())
	in.Nonce = hex.EncodeToString([]byte(rand.Text()))
	if in.Time.IsZero() {
		in.Time = time.Now()
	}
	in.History = func() *readers.Answer { return Readers(ctx, c, readers.Unknown) }
	return charter.Run(in, func(path string) (evidence.Response, error) {
		response, err := c.Do(ctx, client.Request{Method: http.MethodGet, Path: path})
		if response == nil {
			return evidence.Response{}, err
		}
		return evidence.Response{Status: response.Status, Body: response.Body}, nil // the check judges a refusal
	})
}

// ClaimsHardware reports whether a node says that hardware has founded its service. It verifies nothing,
// and is false if the node does not say.
func ClaimsHardware(ctx context.Context, c *client.Client) bool {
	ctx, cancel := context.WithTimeout(ctx, historyLimit(ctx))
	defer cancel()
	var answer founding.Answer
	_, err := c.Get(ctx, state.FoundingPath, &answer)
	return err == nil && answer.Current != nil && answer.Current.Evidence.OnHardware()
}

// Readers asks a node who can open the data, and who ever could. sealing is charter.Result.Sealing.
func Readers(ctx context.Context, c *client.Client, sealing readers.Verdict) *readers.Answer {
	ctx, cancel := context.WithTimeout(ctx, historyLimit(ctx))
	defer cancel()
	record, err := ask.Record(ctx, c)
	if err != nil {
		return readers.Unread(readers.FromNode, "the node does not show who can open the data: "+err.Error())
	}
	record.ExpectSealing(sealing)
	return record.Answer(readers.FromNode)
}

func historyLimit(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(historyTime, time.Until(deadline)/3) // the activation needs the rest
	}
	return historyTime
}
