package forward

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"synod"
)

// refusalKey finds the result of CheckAccount in the context of a connection.
type refusalKey struct{}

// KeepToOwnAccount makes a server refuse the machine's other accounts. The refusal names the program, and ends with advice.
func KeepToOwnAccount(server *http.Server, program, advice string) {
	next := server.Handler
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, refusalKey{}, CheckAccount(conn))
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		refusal := r.Context().Value(refusalKey{})
		if refusal != nil {
			Refuse(w, http.StatusForbidden, synod.CodeAuthorizationFailed,
				fmt.Sprintf("The %s serves only the account that runs it: %v. %s", program, refusal, advice))
			return
		}
		next.ServeHTTP(w, r)
	})
}
