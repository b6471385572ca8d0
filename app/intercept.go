package app

// Interceptor surrounds the requests of an application. next routes a request, authenticates it, runs or
// forwards it, and waits for its commit. An Interceptor can pass a changed copy of req to next, change
// the response, or respond itself. It must not change method, path or certificate.
//
// It can call next several times, but only one call after the other. Each call is a request of the client's
// session, with its own transaction: a later one does not undo it. If such calls change Query, each must also
// set URL, which a follower forwards.
type Interceptor func(req *Request, next func(*Request) *Response) *Response

// Intercept sets the application's Interceptor. It runs once for a request, on the node to which the client is
// connected, and has no transaction. Use it to adapt the application to a given API, and leave access to policies
// and handlers. It does not see a request that the node refuses before it has read the body.
func (a *App) Intercept(i Interceptor) *App { a.interceptor = i; return a }

// Interceptor returns the function set with Intercept, or nil. It is for front ends.
func (a *App) Interceptor() Interceptor { return a.interceptor }

// BatchFilter reports whether a response with this status, which is 400 or more, makes a client drop data for good, as
// a log shipper does with a refused batch. req may have only its method and path. Several goroutines call it.
//
// mayCall reports whether the sender passes the policies and the authorization of an endpoint, by this node's state.
type BatchFilter func(req *Request, status int, mayCall func(*Endpoint) bool) bool

// CountRefusedBatches sets the application's BatchFilter. The node to which a client is connected asks it about each
// refusal, also one that no Interceptor sees. The number and the last status are public, and raise an alert.
func (a *App) CountRefusedBatches(f BatchFilter) *App { a.batchFilter = f; return a }

// BatchFilter returns the function set with CountRefusedBatches, or nil. It is for front ends.
func (a *App) BatchFilter() BatchFilter { return a.batchFilter }
