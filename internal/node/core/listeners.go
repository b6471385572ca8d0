package core

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"

	"synod/internal/base/shortage"
	"synod/internal/net/socket"
	"synod/internal/node/config"
	"synod/internal/node/httpd"
	"synod/internal/store/tables"
)

// Listeners are the addresses at which this node accepts connections. Start binds them, and
// any goroutine reads.
type Listeners struct {
	cfg *config.Config
	log *slog.Logger

	Clients    map[string]*httpd.Listener // by the interface's name
	Sessions   httpd.Gauge                // over all client interfaces
	Budget     *httpd.Budget              // of memory for requests, over all client interfaces
	NodeToNode net.Listener
	n2nAddr    string // the bound address of n2n
}

// NewListeners returns the configured listeners, which are not bound yet.
func NewListeners(cfg *config.Config, log *slog.Logger) *Listeners {
	return &Listeners{cfg: cfg, log: log}
}

// Bind opens every listener; requests wait until Run. appBodyMax is the application's own limit, or 0.
// clientMemory is in bytes. Each TLS handshake calls certificate, which returns nil while the node has none.
func (l *Listeners) Bind(appBodyMax, clientMemory int64, pauses *shortage.Pauses, certificate func(config.Authority) *tls.Certificate) error {
	if err := l.bindPeers(); err != nil {
		return err
	}
	l.Clients = map[string]*httpd.Listener{}
	l.Budget = httpd.NewBudget(clientMemory)
	for name, itf := range l.cfg.Network.RPCInterfaces {
		sessions := 0
		if !itf.HasSessionCaps() {
			sessions = httpd.SessionsFor(clientMemory, socket.FilesMax(), len(l.cfg.Network.RPCInterfaces))
		}
		listener, err := httpd.Listen(httpd.Interface{
			Name: name, BindAddress: itf.BindAddress, AppProtocol: itf.AppProtocol,
			MaxBody: itf.HTTP.BodySizeMax, MaxProposal: itf.HTTP.ProposalSizeMax(), MaxHeader: itf.HTTP.HeaderSizeMax, MaxHeaders: int(itf.HTTP.HeadersCountMax),
			MaxTarget: int(itf.HTTP.TargetSizeMax), MaxAppBody: appBodyMax,
			SoftCap: int(itf.SessionsSoft), HardCap: int(itf.SessionsHard), Sessions: sessions,
			Unsecured: itf.Authority == config.AuthorityUnsecured,
			HTTP2: httpd.HTTP2{
				MaxStreams: uint32(itf.HTTP.StreamsMax), InitialWindow: int32(itf.HTTP.InitialWindowSize), MaxFrame: uint32(itf.HTTP.FrameSizeMax), //nolint:gosec // the configuration bounds all three
			},
			IdleTimeout:    l.cfg.IdleConnectionTimeout,
			GetCertificate: func() *tls.Certificate { return certificate(itf.Authority) },
			Total:          &l.Sessions,
			Budget:         l.Budget,
			Pauses:         pauses,
			Log:            l.log,
		})
		if err != nil {
			return fmt.Errorf("bind interface %s: %w", name, err)
		}
		l.Clients[name] = listener
	}
	return nil
}

// Drain makes clients connect again, so that a load balancer can lead them to another node.
func (l *Listeners) Drain() {
	for _, listener := range l.Clients {
		listener.Drain()
	}
}

// bindPeers opens the node-to-node interface. A host that has no address leaves
// the node unheard by its peers, as in CCF, whose clients it may serve all the
// same.
func (l *Listeners) bindPeers() error {
	bind := l.cfg.Network.NodeToNode.BindAddress
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", bind)
	if _, unknown := errors.AsType[*net.DNSError](err); unknown {
		l.log.LogAttrs(context.Background(), slog.LevelWarn, "no other node can connect to this one: the host name of the node-to-node interface has no address",
			slog.String("bind_address", bind), slog.String("err", err.Error()))
		l.NodeToNode, l.n2nAddr = &idleListener{closed: make(chan struct{})}, bind
		return nil
	}
	if err != nil {
		return fmt.Errorf("bind the node-to-node interface: %w", err)
	}
	l.NodeToNode, l.n2nAddr = listener, listener.Addr().String()
	return nil
}

// idleListener is a listener to which nobody connects.
type idleListener struct {
	closed chan struct{}
	once   sync.Once
}

func (u *idleListener) Accept() (net.Conn, error) {
	<-u.closed
	return nil, net.ErrClosed
}

func (u *idleListener) Close() error {
	u.once.Do(func() { close(u.closed) })
	return nil
}

func (u *idleListener) Addr() net.Addr { return &net.TCPAddr{} }

// ClientInterfaces returns the interfaces for clients as in this node's row, with their bound ports.
func (l *Listeners) ClientInterfaces() (map[string]tables.NetInterface, error) {
	interfaces := map[string]tables.NetInterface{}
	for name, itf := range l.cfg.Network.RPCInterfaces {
		ni, err := netInterface(itf.Raw, itf.BindAddress, itf.PublishedAddress, l.Clients[name].Addr().String())
		if err != nil {
			return nil, err
		}
		interfaces[name] = ni
	}
	return interfaces, nil
}

// PublishedPeerAddress returns the address at which other nodes reach this one.
func (l *Listeners) PublishedPeerAddress() string {
	n2n := l.cfg.Network.NodeToNode
	address := n2n.PublishedAddress
	if address == "" {
		address = n2n.BindAddress
	}
	return withPort(address, l.n2nAddr)
}

// PublishedAddresses are where this node listens for nodes and for clients. Of the interfaces for
// clients it is the one that helps a node that was away, which has no other address of
// this node: see resumeFrom.
func (l *Listeners) PublishedAddresses(accepts func(name, path string) bool) (node, client string) {
	n2n := l.cfg.Network.NodeToNode
	itf, err := netInterface(nil, n2n.BindAddress, n2n.PublishedAddress, l.n2nAddr)
	if err != nil {
		return "", ""
	}
	interfaces, err := l.ClientInterfaces()
	if err != nil {
		return "", ""
	}
	for _, name := range slices.Sorted(maps.Keys(interfaces)) {
		if l.cfg.Network.RPCInterfaces[name].Authority != config.AuthorityService {
			continue
		}
		helps := accepts(name, "/node/snapshot") && accepts(name, "/node/join")
		if client == "" || helps {
			client = interfaces[name].PublishedAddress
		}
		if helps {
			break
		}
	}
	return itf.PublishedAddress, client
}

// NodeInfo is this node's row, without a status.
func (l *Listeners) NodeInfo(id *Identity, platform *Platform) (tables.NodeInfo, error) {
	data, err := l.cfg.ReadNodeData()
	if err != nil {
		return tables.NodeInfo{}, err
	}
	n2n := l.cfg.Network.NodeToNode
	peer, err := netInterface(nil, n2n.BindAddress, n2n.PublishedAddress, l.n2nAddr)
	if err != nil {
		return tables.NodeInfo{}, err
	}
	interfaces, err := l.ClientInterfaces()
	if err != nil {
		return tables.NodeInfo{}, err
	}
	return tables.NodeInfo{
		CertificateSigningRequest: id.CSR,
		CodeDigest:                hex.EncodeToString(platform.Evidence.Claims.Measurement),
		EncryptionPubKey:          id.gate.EncryptionKey(),
		NodeData:                  data,
		NodeToNodeInterface:       peer,
		PublicKey:                 id.publicKey,
		QuoteInfo:                 platform.Evidence.Quote,
		RPCInterfaces:             interfaces,

		WillLocallySealLedgerSecrets: l.cfg.OutputFiles.SealedLedgerSecretLocation != "" && platform.CanSeal(),
	}, nil
}

// WriteAddresses tells which ports were chosen.
func (l *Listeners) WriteAddresses() error {
	if name := l.cfg.OutputFiles.NodeToNodeAddressFile; name != "" {
		if err := writeJSON(name, map[string]string{"node_to_node_interface": l.n2nAddr}); err != nil {
			return err
		}
	}
	name := l.cfg.OutputFiles.RPCAddressesFile
	if name == "" {
		return nil
	}
	addresses := map[string]string{}
	for itf, listener := range l.Clients {
		addresses[itf] = listener.Addr().String()
	}
	return writeJSON(name, addresses)
}

// Enables says whether a client interface has an operator feature.
func (l *Listeners) Enables(name, feature string) bool {
	return slices.Contains(l.cfg.Network.RPCInterfaces[name].OperatorFeatures, feature)
}

// Operator features of an interface (CCF: include/ccf/endpoints/operator_feature.h).
const (
	// ReadChunks lets anybody who reaches the interface fetch ledger chunks, and snapshots,
	// without which a pruned ledger is incomplete. Elsewhere members may.
	ReadChunks = "LedgerChunkRead"
	// ReadSnapshots lets anybody who reaches the interface fetch snapshots.
	ReadSnapshots = "SnapshotRead"
	// CreateSnapshots lets anybody who reaches the interface trigger snapshots.
	CreateSnapshots = "SnapshotCreate"
)

// netInterface is an interface as the configuration says it, with the ports
// that were bound.
func netInterface(raw json.RawMessage, bind, published, bound string) (tables.NetInterface, error) {
	var itf tables.NetInterface
	if len(raw) > 0 {
		if err := json.Unmarshal(raw, &itf); err != nil {
			return itf, fmt.Errorf("interface %s: %w", bind, err)
		}
	}
	itf.BindAddress = withPort(bind, bound)
	if published == "" {
		published = itf.BindAddress
	}
	itf.PublishedAddress = withPort(published, bound)
	return itf, nil
}

// withPort replaces a port of 0 by that of the bound address.
func withPort(address, bound string) string {
	host, port := tables.SplitAddress(address)
	if port == "" || port == "0" {
		_, port = tables.SplitAddress(bound)
	}
	return host + ":" + port
}
