package proxycmd

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"synod"
	"synod/internal/net/forward"
)

// refusalKey finds the result of forward.CheckAccount in the context of a connection.
type refusalKey struct{}

// keepToOwnAccount makes a server refuse the machine's other accounts, which cannot read the key that the proxy uses.
func keepToOwnAccount(server *http.Server) {
	next := server.Handler
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, refusalKey{}, forward.CheckAccount(conn))
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		refusal := r.Context().Value(refusalKey{})
		if refusal != nil {
			forward.Refuse(w, http.StatusForbidden, synod.CodeAuthorizationFailed,
				fmt.Sprintf("The proxy serves only the account that runs it: %v. To serve all accounts, start it with --any-account.", refusal))
			return
		}
		next.ServeHTTP(w, r)
	})
}
