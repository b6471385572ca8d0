package managedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
)

// refuseOldServer returns an error if the server is older than 0.6.0. Such a server would ignore parts of a request.
//
// A server does not report its version. But 0.6.0 has added a path that needs no token. An older server does not
// know that path, and asks a caller without a token to authenticate.
func refuseOldServer(ctx context.Context, cl *armclient.Client, use tokenUse) error {
	_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: "/metadata/login"}, nil)
	refused, responded := errors.AsType[*armclient.Error](err)
	if !responded {
		return err
	}
	wantsToken := use == withoutToken && refused.Code == azure.CodeAuthenticationFailed
	if refused.Code != azure.CodeNoSuchPath && !wantsToken {
		return nil // the request itself gets any other refusal again
	}
	return hint.Add(fmt.Errorf("the server is older than %s, and this release does not work with it, so nothing was changed", oldest.Release),
		"upgrade the server and its networks to "+oldest.Release+" first, or use the synod of the server's own release (docs/operate/upgrade.md)")
}
