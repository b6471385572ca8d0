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

	"synod"
	"synod/internal/node/config"
	"synod/internal/node/httpd"
	"synod/internal/store/tables"
)

// listeners are the addresses at which this node accepts connections. Start binds them, and
// any goroutine reads.
type listeners struct {
	*Base
	Clients    map[string]*httpd.Listener // by the interface's name
	Sessions   httpd.Gauge                // over all client interfaces
	Budget     *httpd.Budget              // of memory for requests, over all client interfaces
	NodeToNode net.Listener
	n2nAddr    string // the bound address of n2n
}

// Bind opens every listener; requests wait until Run. appBodyMax is the application's own limit, or 0.
func (l *listeners) Bind(appBodyMax int64) error {
	if err := l.bindPeers(); err != nil {
		return err
	}
	l.Clients = map[string]*httpd.Listener{}
	l.Budget = httpd.NewBudget(l.Config.ClientMemoryLimit)
	for name, itf := range l.Config.Network.RPCInterfaces {
		listener, err := httpd.Listen(httpd.Interface{
			Name: name, BindAddress: itf.BindAddress, AppProtocol: itf.AppProtocol,
			MaxBody: itf.HTTP.BodySizeMax, MaxProposal: itf.HTTP.ProposalSizeMax(), MaxHeader: itf.HTTP.HeaderSizeMax, MaxHeaders: int(itf.HTTP.HeadersCountMax),
			MaxTarget: int(itf.HTTP.TargetSizeMax), MaxAppBody: appBodyMax,
			SoftCap: int(itf.SessionsSoft), HardCap: int(itf.SessionsHard),
			Unsecured: itf.Authority == config.AuthorityUnsecured,
			HTTP2: httpd.HTTP2{
				MaxStreams: uint32(itf.HTTP.StreamsMax), InitialWindow: int32(itf.HTTP.InitialWindowSize), MaxFrame: uint32(itf.HTTP.FrameSizeMax),
			},
			IdleTimeout:    l.Config.IdleConnectionTimeout,
			GetCertificate: l.certificateFor(itf.Authority),
			Total:          &l.Sessions,
			Budget:         l.Budget,
			Log:            l.Log,
		})
		if err != nil {
			return fmt.Errorf("bind interface %s: %w", name, err)
		}
		l.Clients[name] = listener
	}
	return nil
}

// Drain makes clients connect again, so that a load balancer can lead them to another node.
func (l *listeners) Drain() {
	for _, listener := range l.Clients {
		listener.Drain()
	}
}

// bindPeers opens the node-to-node interface. A host that has no address leaves
// the node unheard by its peers, as in CCF, whose clients it may serve all the
// same.
func (l *listeners) bindPeers() error {
	bind := l.Config.Network.NodeToNode.BindAddress
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", bind)
	if _, unknown := errors.AsType[*net.DNSError](err); unknown {
		l.Log.LogAttrs(context.Background(), slog.LevelWarn, "no other node can connect to this one: the host name of the node-to-node interface has no address",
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

// certificateFor chooses what an interface presents: nil means that there is
// none yet.
func (l *listeners) certificateFor(authority config.Authority) func() *tls.Certificate {
	return func() *tls.Certificate {
		c := l.ID.Endorsed.Load()
		if authority == config.AuthorityNode {
			c = l.ID.Self.Load()
		}
		if c == nil {
			return nil
		}
		return c.TLS
	}
}

func (l *listeners) ClientInterfaces() (map[string]tables.NetInterface, error) {
	interfaces := map[string]tables.NetInterface{}
	for name, itf := range l.Config.Network.RPCInterfaces {
		ni, err := netInterface(itf.Raw, itf.BindAddress, itf.PublishedAddress, l.Clients[name].Addr().String())
		if err != nil {
			return nil, err
		}
		interfaces[name] = ni
	}
	return interfaces, nil
}

func (l *listeners) PublishedPeerAddress() string {
	n2n := l.Config.Network.NodeToNode
	address := n2n.PublishedAddress
	if address == "" {
		address = n2n.BindAddress
	}
	return withPort(address, l.n2nAddr)
}

// PublishedAddresses are where this node listens for nodes and for clients. Of the interfaces for
// clients it is the one that helps a node that was away, which has no other address of
// this node: see resumeFrom.
func (l *listeners) PublishedAddresses(accepts func(name, path string) bool) (node, client string) {
	n2n := l.Config.Network.NodeToNode
	itf, err := netInterface(nil, n2n.BindAddress, n2n.PublishedAddress, l.n2nAddr)
	if err != nil {
		return "", ""
	}
	interfaces, err := l.ClientInterfaces()
	if err != nil {
		return "", ""
	}
	for _, name := range slices.Sorted(maps.Keys(interfaces)) {
		if l.Config.Network.RPCInterfaces[name].Authority != config.AuthorityService {
			continue
		}
		helps := l.ServesSnapshots(name) == nil && accepts(name, "/node/snapshot") && accepts(name, "/node/join")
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
func (l *listeners) NodeInfo() (tables.NodeInfo, error) {
	data, err := l.Config.ReadNodeData()
	if err != nil {
		return tables.NodeInfo{}, err
	}
	n2n := l.Config.Network.NodeToNode
	peer, err := netInterface(nil, n2n.BindAddress, n2n.PublishedAddress, l.n2nAddr)
	if err != nil {
		return tables.NodeInfo{}, err
	}
	interfaces, err := l.ClientInterfaces()
	if err != nil {
		return tables.NodeInfo{}, err
	}
	return tables.NodeInfo{
		CertificateSigningRequest: l.ID.CSR,
		CodeDigest:                hex.EncodeToString(l.Platform.Evidence.Claims.Measurement),
		EncryptionPubKey:          l.Gate.EncryptionKey(),
		NodeData:                  data,
		NodeToNodeInterface:       peer,
		PublicKey:                 l.ID.publicKey,
		QuoteInfo:                 l.Platform.Evidence.Quote,
		RPCInterfaces:             interfaces,

		WillLocallySealLedgerSecrets: l.Config.OutputFiles.SealedLedgerSecretLocation != "" && l.Platform.CanSeal(),
	}, nil
}

// WriteAddresses tells which ports were chosen.
func (l *listeners) WriteAddresses() error {
	if name := l.Config.OutputFiles.NodeToNodeAddressFile; name != "" {
		if err := writeJSON(name, map[string]string{"node_to_node_interface": l.n2nAddr}); err != nil {
			return err
		}
	}
	name := l.Config.OutputFiles.RPCAddressesFile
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
func (l *listeners) Enables(name, feature string) bool {
	return slices.Contains(l.Config.Network.RPCInterfaces[name].OperatorFeatures, feature)
}

// Operator features of an interface (CCF: include/ccf/endpoints/operator_feature.h).
const (
	// ReadChunks lets anybody who reaches the interface fetch ledger chunks.
	// Elsewhere members may.
	ReadChunks = "LedgerChunkRead"
	// ReadSnapshots makes an interface one of those that serve snapshots. If none
	// has it, all do: nodes that join show no credentials.
	ReadSnapshots = "SnapshotRead"
	// CreateSnapshots lets anybody who reaches the interface trigger snapshots.
	CreateSnapshots = "SnapshotCreate"
)

// ServesSnapshots refuses snapshots where other interfaces are there for them: public
// maps are in the clear in them, also an application's.
func (l *listeners) ServesSnapshots(name string) error {
	if l.Enables(name, ReadSnapshots) {
		return nil
	}
	for other := range l.Config.Network.RPCInterfaces {
		if l.Enables(other, ReadSnapshots) {
			return synod.Errorf(404, synod.CodeResourceNotFound,
				"This interface serves no snapshots: use an interface with %s in its enabled_operator_features.", ReadSnapshots)
		}
	}
	return nil
}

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
