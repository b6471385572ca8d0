package node

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/tls"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"unsafe"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/filesync"
	"synod/internal/node/join"
	"synod/internal/node/nodeapi"
	"synod/internal/node/retention"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

// OnlyHere is a part of joining that tests try by itself.
var OnlyHere = join.LocalOnly

// Tests look at these parts of a node, which no other package can reach.

func (n *Node) ID() *core.Identity       { return n.id }
func (n *Node) Gate() *custody.Gate      { return n.gate }
func (n *Node) Origin() *core.Origin     { return n.origin }
func (n *Node) Platform() *core.Platform { return n.platform }
func (n *Node) Store() *kv.Store         { return n.store }
func (n *Node) Machine() *apply.Machine  { return n.machine }
func (n *Node) Ledger() *ledger.Log      { return n.ledger }

// Mover and Backfill let a test replace what these parts use. It must do so while they are idle.
func (n *Node) Mover() *retention.Mover {
	return (*retention.Mover)(reflect.ValueOf(n.retention).Elem().FieldByName("mover").UnsafePointer())
}

func (n *Node) Backfill() *filesync.Backfill { return n.backfill }

// FetchSnapshot makes the node look for a new snapshot of the primary.
func (n *Node) FetchSnapshot() { n.copier.OnEvidence(synod.TxID{}, kv.MapWrites{}) }

// SigningCert is this node's endorsed certificate in the tables.
func (n *Node) SigningCert() string {
	return string(n.PublicRow(tables.NodeEndorsedCertificates, []byte(n.id.Node)))
}

// Certificate is the one that this node shows to the other nodes' interfaces for clients.
func (n *Node) Certificate() tls.Certificate { return *n.id.Self.Load().TLS }

// BreakLinks ends the connections with all other nodes; new ones are made as
// they are needed.
func (n *Node) BreakLinks() {
	for _, s := range n.peers.Links.Stats() {
		n.peers.Links.Forget(s.Peer)
	}
}

// Secrets are what this node must not show to anybody, by name. It reads them from memory, as the
// host of a virtual node can: the gate has no method that returns them.
func (n *Node) Secrets() map[string][]byte {
	field := func(name string) unsafe.Pointer {
		return reflect.ValueOf(n.gate).Elem().FieldByName(name).UnsafePointer()
	}
	decryption := (*rsa.PrivateKey)(field("decryptionKey"))
	all := map[string][]byte{"decryption key": decryption.D.Bytes(), "prime of the decryption key": decryption.Primes[0].Bytes()}
	all["node key"], _ = (*ecdsa.PrivateKey)(field("nodeKey")).Bytes()
	ledgerSecrets := n.gate.LedgerSecrets().All()
	if n.life.Startup() != core.StatePending {
		all["service key"], _ = (*ecdsa.PrivateKey)(field("serviceKey")).Bytes()
	}
	for _, e := range ledgerSecrets {
		raw := e.Secret.Bytes()
		all[fmt.Sprintf("ledger secret %d", e.From)] = raw[:]
	}
	return all
}

// HiddenEndpoints are those under /node that /node/api leaves out and that have a text.
func HiddenEndpoints() []*app.Endpoint {
	return slices.DeleteFunc(new(nodeapi.API).Endpoints().Endpoints(), func(e *app.Endpoint) bool { return !e.Hidden || e.OpenAPI == nil })
}

// NilFields returns the pointers, functions, interfaces and channels of the node's parts that are nil, sorted.
func (n *Node) NilFields() []string {
	kinds := []reflect.Kind{reflect.Pointer, reflect.Func, reflect.Interface, reflect.Chan}
	var names []string
	for part, pointer := range reflect.ValueOf(n.parts).Fields() {
		for _, field := range reflect.VisibleFields(part.Type.Elem()) {
			if slices.Contains(kinds, field.Type.Kind()) && pointer.Elem().FieldByIndex(field.Index).IsNil() {
				names = append(names, part.Name+"."+field.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// Unrecorded returns for each index with segments the number of transactions that none of them has.
func (n *Node) Unrecorded() []synod.SeqNo {
	tx := n.store.Begin()
	defer tx.Release()
	left := map[string]synod.SeqNo{}
	for _, table := range []string{tables.IndexSegments, tables.ListSegments} {
		tx.ForEach(table, func(key, value []byte) bool {
			ref, err := segment.DecodeRef(value)
			if err == nil {
				index := string(key[:len(key)-8])
				left[index] = cmp.Or(left[index], tx.ReadVersion().SeqNo) - ref.Len()
			}
			return true
		})
	}
	return slices.Collect(maps.Values(left))
}

// KeepRoot takes the step that a primary takes regularly.
func (n *Node) KeepRoot(ctx context.Context) { n.opener.TryKeepRoot(ctx) }

// RootSecret returns the committed key of the lasting root, or "".
func (n *Node) RootSecret() string {
	tx := n.store.BeginCompacted()
	defer tx.Release()
	keys, _, _ := tables.GetJSON[tables.RootKeys](tx, tables.LastingRootKeys, tables.UnitKey())
	return keys.Secret
}
