package activation

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"time"

	"synod/client"
	"synod/internal/verify/charter"
	"synod/internal/verify/evidence"
)

// Check runs charter.Check on the service of a client. It fills in the service's certificate and the nonce,
// and the time unless in has one. A member may activate if the result's Err is nil.
func Check(ctx context.Context, c *client.Client, in charter.Input) (*charter.Result, error) {
	in.ServiceCertificate = string(c.ServiceCertificate())
	in.Nonce = hex.EncodeToString([]byte(rand.Text()))
	if in.Time.IsZero() {
		in.Time = time.Now()
	}
	return charter.Run(in, func(path string) (evidence.Response, error) {
		response, err := c.Do(ctx, client.Request{Method: http.MethodGet, Path: path})
		if response == nil {
			return evidence.Response{}, err
		}
		return evidence.Response{Status: response.Status, Body: response.Body}, nil // the check judges a refusal
	})
}
