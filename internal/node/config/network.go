package config

import (
	"encoding/json"
	"strings"
	"time"
)

// The application protocols of an interface.
const (
	AppHTTP1 = "HTTP1"
	AppHTTP2 = "HTTP2"
	AppQUIC  = "QUIC" // only with protocol udp; an echo service, as in CCF
)

// Authority defines who signs the certificate of an interface.
type Authority string

// The authorities (CCF: include/ccf/service/node_info_network.h).
const (
	AuthorityNode      Authority = "Node"      // self-signed, available from the start
	AuthorityService   Authority = "Service"   // no sessions until the service has endorsed the node
	AuthorityACME      Authority = "ACME"      // in old files; read as AuthorityService
	AuthorityUnsecured Authority = "Unsecured" // plain HTTP
)

// Interface is an interface for clients. Choose any NAME.
type Interface struct {
	// Address to listen on, host:port. Port 0: any free port.
	BindAddress string
	// Address that clients are told, if it differs from bind_address. Without this key, or
	// with the host `0.0.0.0` or `::`, the option --published-host sets the host.
	PublishedAddress string
	// Transport protocol, `tcp` or `udp`.
	Protocol string
	// Application protocol: `HTTP1`, `HTTP2`, or `QUIC` with protocol udp (an echo service
	// for tests).
	AppProtocol string
	// Number of open sessions above which new sessions get status 503. Without this key and
	// max_open_sessions_hard, the node sets the limits by its memory, closes idle sessions for
	// new ones, and keeps some for members, probes and other callers.
	SessionsSoft int64
	// Number of open sessions above which new connections are closed at once.
	SessionsHard int64
	HTTP         HTTP
	// Signer of the TLS certificate that clients see. Node: self-signed. Service: the
	// service. Unsecured: no TLS. ACME: taken as Service. Danger:
	// with Unsecured, anyone on the network path can read and change requests.
	Authority Authority
	// Regular expressions of the paths that the interface serves. Each must match the
	// whole path. Without this key it serves all paths, with an empty list none.
	AcceptedEndpoints []string
	// AcceptAll reports that the configuration has no list of accepted endpoints.
	AcceptAll bool
	// How long a follower waits for the primary's response to a forwarded request, in
	// milliseconds.
	ForwardingTimeout time.Duration
	Redirections      *Redirections // nil: forward instead of redirecting
	// Features for operators that need no authentication on this interface:
	// `SnapshotCreate` creates snapshots on request,
	// `LedgerChunkRead` serves ledger files and snapshots, `SnapshotRead` serves snapshots.
	// Danger: only enable them on interfaces that only operators can reach.
	OperatorFeatures []string
	// Raw is the JSON object of the interface as written, with unknown keys, for endpoints
	// that show it. It is nil for an Interface made in code.
	Raw json.RawMessage
}

// HasSessionCaps reports whether somebody has set a cap on sessions, even if to its default.
func (i *Interface) HasSessionCaps() bool {
	var keys map[string]json.RawMessage
	_ = json.Unmarshal(i.Raw, &keys) // fails only for an Interface made in code
	written := keys["max_open_sessions_soft"] != nil || keys["max_open_sessions_hard"] != nil
	return written || i.SessionsSoft != DefaultSessionsSoft || i.SessionsHard != DefaultSessionsHard
}

// HTTP limits the requests of one interface.
type HTTP struct {
	// Largest request body. Larger ones get status 413. With the default, a proposal may have 16MB.
	BodySizeMax int64
	// Largest request header. Larger ones get status 431.
	HeaderSizeMax int64
	// Largest number of header fields.
	HeadersCountMax int64
	// Concurrent streams of a session. HTTP/2 only.
	StreamsMax int64
	// Initial flow-control window. HTTP/2 only.
	InitialWindowSize int64
	// Largest frame, 16 KB to 16 MB. HTTP/2 only.
	FrameSizeMax int64
	// Largest path with its query. Larger ones get status 414. Without this key: 64 KB, or
	// max_header_size if that is more.
	TargetSizeMax int64
}

// ProposalSizeMax returns the largest body of a proposal. An application is deployed in one request, and a
// few npm packages exceed the default of other requests. Raising that limit means replacing the nodes.
func (h HTTP) ProposalSizeMax() int64 {
	if h.BodySizeMax == DefaultBodySizeMax {
		return DefaultProposalSizeMax
	}
	return h.BodySizeMax
}

// Redirections redirects requests that another node must serve. Without it, the node
// forwards them.
type Redirections struct {
	ToPrimary, ToBackup *Resolver // nil: not set
}

// Kinds of Resolver.
const (
	KindNodeByRole    = "NodeByRole"
	KindStaticAddress = "StaticAddress"
)

// Resolver selects the target of redirects. Without redirections, the node forwards
// requests that another node must serve.
type Resolver struct {
	// NodeByRole: the published address of a node. StaticAddress: a fixed address, for
	// example of a load balancer.
	Kind string
	// With NodeByRole: role of the node. Without this key: primary in to_primary, backup in
	// to_backup.
	Role string
	// With StaticAddress: host:port.
	Address string
}

func readNetwork(f *fields, c *Config) {
	if n, ok := f.object("node_to_node_interface", required); ok {
		n.str("bind_address", &c.Network.NodeToNode.BindAddress, required)
		n.str("published_address", &c.Network.NodeToNode.PublishedAddress, optional)
		n.close()
	}
	if all, ok := f.object("rpc_interfaces", required); ok {
		for _, name := range all.names() {
			if i, ok := all.object(name, required); ok {
				c.Network.RPCInterfaces[name] = readInterface(i)
			}
		}
		all.close()
	}
	f.close()
}

func readInterface(f *fields) Interface {
	i := DefaultInterface()
	f.str("bind_address", &i.BindAddress, required)
	f.str("published_address", &i.PublishedAddress, optional)
	f.str("protocol", &i.Protocol, optional)
	f.str("app_protocol", &i.AppProtocol, optional)
	f.integer("max_open_sessions_soft", &i.SessionsSoft, 0)
	f.integer("max_open_sessions_hard", &i.SessionsHard, 0)
	if h, ok := f.object("http_configuration", optional); ok {
		h.size("max_body_size", &i.HTTP.BodySizeMax)
		h.size("max_header_size", &i.HTTP.HeaderSizeMax)
		h.size("max_request_target_size", &i.HTTP.TargetSizeMax)
		h.integer("max_headers_count", &i.HTTP.HeadersCountMax, 0)
		h.integer("max_concurrent_streams_count", &i.HTTP.StreamsMax, 1)
		h.size("initial_window_size", &i.HTTP.InitialWindowSize)
		h.size("max_frame_size", &i.HTTP.FrameSizeMax)
		h.close()
	}
	if e, ok := f.object("endorsement", optional); ok {
		e.enum("authority", (*string)(&i.Authority), required, "Node", "Service", "ACME", "Unsecured")
		e.close()
	}
	i.AcceptAll = !f.has("accepted_endpoints")
	f.strs("accepted_endpoints", &i.AcceptedEndpoints, optional)
	f.strs("enabled_operator_features", &i.OperatorFeatures, optional)
	f.milliseconds("forwarding_timeout_ms", &i.ForwardingTimeout)
	if r, ok := f.object("redirections", optional); ok {
		i.Redirections = &Redirections{ToPrimary: readResolver(r, "to_primary"), ToBackup: readResolver(r, "to_backup")}
		r.close()
	}
	f.closeTolerant()
	i.Raw = f.v.appendJSON(nil)
	return i
}

func readResolver(parent *fields, name string) *Resolver {
	f, ok := parent.object(name, optional)
	if !ok {
		return nil
	}
	r := &Resolver{}
	f.enum("kind", &r.Kind, required, KindNodeByRole, KindStaticAddress)
	switch r.Kind {
	case KindNodeByRole:
		r.Role = strings.TrimPrefix(name, "to_")
		if t, ok := f.object("target", optional); ok {
			t.enum("role", &r.Role, optional, "primary", "backup")
			t.close()
		}
	case KindStaticAddress:
		if t, ok := f.object("target", required); ok {
			t.str("address", &r.Address, required)
			t.close()
		}
	default:
		return nil
	}
	f.close()
	return r
}
